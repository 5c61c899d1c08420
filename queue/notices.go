package queue

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Notices writes notices as RFC 3464 has them.
type Notices struct {
	// Hostname is this node's, which reports.
	Hostname string
	// From is whom a reader can answer where the message has to do with no domain of this site; else it is that domain's postmaster.
	From func() smtp.Address
	// Languages are those of the text, in their order, for readers here and elsewhere; nil: Vietnamese first, and English first elsewhere.
	Languages func(elsewhere bool) []dsn.Language
	// Zone returns the time zone of the times in the text; nil: the machine's.
	Zone func() *time.Location
}

var noticeKinds = map[store.Notice]dsn.Kind{store.NoticeFailed: dsn.Failed, store.NoticeDelayed: dsn.Delayed, store.NoticeDelivered: dsn.Delivered,
	store.NoticeRelayed: dsn.Relayed, store.NoticeExpanded: dsn.Expanded}

// Write implements NoticeWriter.
func (s Notices) Write(ctx context.Context, w io.Writer, n Notice) error {
	to, err := smtp.ParseAddress(n.To)
	if err != nil {
		return fmt.Errorf("parse the DSN recipient: %w", err)
	}
	zone := time.Local
	if s.Zone != nil {
		zone = s.Zone()
		n.Now, n.RetryUntil = n.Now.In(zone), n.RetryUntil.In(zone)
	}
	e := n.Message.GetEnvelope()
	r := dsn.Report{Kind: noticeKinds[n.Kind], ReportingMTA: s.Hostname, From: s.from(n), To: to, Languages: s.languages(n), EnvID: e.GetEnvid(), Ret: retOf(e),
		Arrival: time.UnixMilli(n.Message.ReceivedUnixMs).In(zone), MessageID: n.Message.MessageId, Subject: subject(n.Message.Summary), Now: n.Now, ID: n.ID}
	if !n.BodyLost {
		r.Original = func() (io.ReadCloser, error) { return n.Message.Open(ctx) }
	}
	if n.Postmaster {
		r.Kind = dsn.DoubleBounce
	}
	for _, x := range n.Recipients {
		rcpt, err := told(x, n)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(r.Recipients, func(other dsn.Recipient) bool {
			other.LastAttempt = rcpt.LastAttempt
			return other == rcpt
		}) { // else it is another member of the same group, of whom there is the same to tell
			r.Recipients = append(r.Recipients, rcpt)
		}
	}
	return dsn.Build(w, r)
}

func (s Notices) from(n Notice) smtp.Address {
	if n.Domain == "" {
		return s.From()
	}
	return smtp.Address{Local: "postmaster", Domain: n.Domain}
}

func (s Notices) languages(n Notice) []dsn.Language {
	switch {
	case s.Languages != nil:
		return s.Languages(n.Elsewhere)
	case n.Elsewhere:
		return []dsn.Language{dsn.English, dsn.Vietnamese}
	}
	return nil
}

var rets = map[string]dsn.Ret{"FULL": dsn.RetFull, "HDRS": dsn.RetHeaders}

// retOf: RFC 8689 §5. What asked for TLS does not come back whole, whatever RET said.
func retOf(e *storepb.Envelope) dsn.Ret {
	if e.GetRequireTls() {
		return dsn.RetHeaders
	}
	return rets[e.GetRet()]
}

// told is what is said of one recipient. Who wrote to an address here hears of that one, not of where it leads to.
func told(e *storepb.QueueEntry, n Notice) (dsn.Recipient, error) {
	address := e.Address
	if e.Original != "" {
		address = e.Original
	}
	final, err := smtp.ParseAddress(address)
	if err != nil {
		return dsn.Recipient{}, fmt.Errorf("parse a recipient address: %w", err)
	}
	r := dsn.Recipient{Final: final, Behind: passesOn(e), Original: e.Orcpt, Status: e.Status, RemoteMTA: host(e.Peer), Diagnostic: diagnostic(e), LastAttempt: time.UnixMilli(e.LastUnixMs)}
	if n.Kind == store.NoticeDelayed {
		r.WillRetryUntil = n.RetryUntil
	}
	if e.LastUnixMs == 0 {
		r.LastAttempt = time.Time{}
	}
	return r, nil
}

// passesOn tells whether an address here led to the entry's recipient that is not one of his own with a detail, as an+news@ is.
func passesOn(e *storepb.QueueEntry) bool {
	user, domain, _ := strings.Cut(e.Address, "@")
	return passedBy(e) != "" && !(strings.HasPrefix(e.Original, user) && smtp.DomainOf(e.Original) == domain)
}

func diagnostic(e *storepb.QueueEntry) string {
	if e.Code == 0 {
		return e.Reason
	}
	return fmt.Sprintf("%d %s %s", e.Code, e.Status, e.Reason)
}

// host is a peer's name without its address.
func host(peer string) string {
	for i := range len(peer) {
		if peer[i] == ' ' {
			return peer[:i]
		}
	}
	return peer
}

// subject is that of a message; "" where it cannot be read.
func subject(summary []byte) string {
	s, err := mime.UnmarshalSummary(summary)
	if err != nil {
		return ""
	}
	e, known := s.Envelope()
	if !known {
		return ""
	}
	return mime.DecodeHeader(e.Subject.Text)
}
