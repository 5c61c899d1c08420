package imip

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"mime"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/letter"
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
	if _, err := io.WriteString(w, m.header(from, to, subject)); err != nil {
		return err
	}
	if m.Purpose == calstore.Approval {
		return letter.WriteText(w, text)
	}
	// Mail clients show their invitation controls for the last alternative, if it is no attachment.
	boundary := "=_" + rand.Text()
	if _, err := fmt.Fprintf(w, "Content-Type: multipart/alternative; boundary=\"%s\"\r\n\r\n--%[1]s\r\n", boundary); err != nil {
		return err
	}
	if err := letter.WriteText(w, text); err != nil {
		return err
	}
	// RFC 6047 §2.4: method must repeat METHOD. Base64 also preserves a line that is folded within a character.
	_, err := fmt.Fprintf(w, "\r\n--%s\r\nContent-Type: text/calendar; charset=utf-8; method=%s\r\nContent-Transfer-Encoding: base64\r\n\r\n%s--%[1]s--\r\n",
		boundary, m.object.Root.Keyword("METHOD"), base64Lines(m.calendarData()))
	return err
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
		recipients = append(recipients, "<"+a.Wire(false)+">")
	}
	name := m.account.DisplayName
	owner, err := smtp.ParseAddress(m.From)
	isOwn := m.From == m.account.Address
	if !isOwn && from.Canonical() != m.account.Address {
		name = m.speaker().Param("CN")
	}
	fields := []string{"From: " + mailbox(name, from), "To: " + strings.Join(recipients, ",\r\n "), "Subject: " + letter.EncodeField(subject),
		"Date: " + m.cfg.Now().In(m.cfg.Zone()).Format(time.RFC1123Z), "MIME-Version: 1.0"}
	if !isOwn && err == nil && from.Canonical() == m.account.Address {
		fields = append(fields, "Reply-To: "+mailbox("", owner))
	}
	switch { // RFC 3834 §5
	case m.Automatic && m.Purpose == calstore.Reply:
		fields = append(fields, "Auto-Submitted: auto-replied")
	case m.Automatic:
		fields = append(fields, "Auto-Submitted: auto-generated")
	}
	if m.Applied {
		fields = append(fields, appliedField+": yes")
	}
	return strings.Join(fields, "\r\n") + "\r\n"
}

// mailbox returns an address with its display name, which may be empty.
func mailbox(name string, a smtp.Address) string {
	address := "<" + a.Wire(false) + ">"
	switch name = oneLine(name); {
	case name == "":
		return address
	case plaintext.IsASCII(name):
		return plaintext.Quote(name) + " " + address
	}
	// The Q encoding would leave commas and quotes, which a phrase must not have (RFC 2047 §5).
	return strings.ReplaceAll(mime.BEncoding.Encode("utf-8", name), "?= =?", "?=\r\n =?") + "\r\n " + address
}

func base64Lines(data []byte) (text []byte) {
	const lineBytes = 57 // 76 characters (RFC 2045 §6.8)
	for line := range slices.Chunk(data, lineBytes) {
		text = append(base64.StdEncoding.AppendEncode(text, line), "\r\n"...)
	}
	return text
}
