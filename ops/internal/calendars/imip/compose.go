package imip

import (
	"context"
	"io"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/calstore"
)

// appliedField marks mail about a change that the recipients' calendars have already. It needs no
// protection: a sender who forges it only keeps their own message from being applied.
const appliedField = "X-Quorumail-Calendar-Applied"

// speaker returns the ORGANIZER or ATTENDEE for whom the message speaks, or nil.
func (m *outgoing) speaker() *calendar.Property {
	if m.Purpose == calstore.Reply || m.Purpose == calstore.Approval {
		return m.object.Main().Prop("ATTENDEE")
	}
	return m.object.Main().Prop("ORGANIZER")
}

// author returns the address for From. Receivers compare it with the calendar data (RFC 6047 §3), so
// an alias that is written there comes first.
func (m *outgoing) author(ctx context.Context) (smtp.Address, error) {
	for _, text := range []string{m.speaker().Email(), m.From} {
		if address, err := smtp.ParseAddress(text); err == nil && address.Domain != "" {
			if ok, err := m.cfg.MaySendAs(ctx, m.Account, address); ok || err != nil {
				return address, err
			}
		}
	}
	return smtp.ParseAddress(m.account.Address)
}

// compose writes the mail. The submission adds its Message-ID.
func (m *outgoing) compose(w io.Writer, from smtp.Address, to []smtp.Address) error {
	subject, text := m.wording()
	body := compose.PlainText(text)
	if m.Purpose != calstore.Approval {
		// Mail clients show their invitation controls for the last alternative, if it is no attachment.
		// RFC 6047 §2.4: method must repeat METHOD. Base64 also preserves a line that is folded within a character.
		body = compose.Multipart("alternative", body, compose.Part{Encoding: compose.Base64, Open: compose.String(string(m.calendarData())),
			Type: "text/calendar; charset=utf-8" + compose.Param("method", m.object.Root.Keyword("METHOD"))})
	}
	return compose.Write(w, m.header(from, to, subject), body)
}

// calendarData has a VTIMEZONE for each TZID. CalDAV clients may omit them, but Outlook needs them.
func (m *outgoing) calendarData() []byte {
	o := m.object.Clone()
	o.AddZones()
	return o.Encode()
}

func (m *outgoing) header(from smtp.Address, to []smtp.Address, subject string) string {
	var recipients []string
	for _, a := range to {
		recipients = append(recipients, a.Wire(false))
	}
	name := m.account.DisplayName
	owner, err := smtp.ParseAddress(m.From)
	isOwn := m.From == m.account.Address
	if !isOwn && from.Canonical() != m.account.Address {
		name = m.speaker().Param("CN")
	}
	fields := compose.Field("From", compose.Mailbox(oneLine(name), from.Wire(false))) + compose.Addresses("To", recipients...) +
		compose.Text("Subject", subject) + compose.Date("Date", m.cfg.Now().In(m.cfg.Zone()))
	if !isOwn && err == nil && from.Canonical() == m.account.Address {
		fields += compose.Addresses("Reply-To", owner.Wire(false))
	}
	switch { // RFC 3834 §5
	case m.Automatic && m.Purpose == calstore.Reply:
		fields += compose.Field("Auto-Submitted", "auto-replied")
	case m.Automatic:
		fields += compose.Field("Auto-Submitted", "auto-generated")
	}
	if m.Applied {
		fields += compose.Field(appliedField, "yes")
	}
	return fields
}
