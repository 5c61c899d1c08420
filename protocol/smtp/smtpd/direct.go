package smtpd

import (
	"context"
	"crypto/tls"
	"io"
	"net/netip"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Request is a user's message that comes whole, by another protocol.
type Request struct {
	User    Identity
	Local   *LocalUser // replaces User in mode Sendmail
	Remote  netip.Addr
	TLS     *tls.ConnectionState
	From    smtp.Address
	Options gosmtp.MailOptions
	To      []Recipient // at least one
	Content io.Reader
	// Source, if set, replaces the source of the server's mode.
	Source *pipeline.Source
	// RateAccount, if set, replaces User for Config.AccountRate.
	RateAccount store.AccountID
	// Counted says that Server.Charge has counted the recipients.
	Counted bool
	// Hold is for how long the message waits for all of its recipients, and can be recalled (RFC 4865).
	Hold time.Duration
	// Record is asked right before the message is proposed. Its memos are written in the same command, and they alone keep a repeated request from
	// sending twice: the store's memory of messages that are sent again is not used.
	Record func(Receipt) ([]*storepb.MemoChange, error)
}

// LocalUser is a user of the operating system, who has no account.
type LocalUser struct {
	// Name stands where a client's EHLO name would. Config.AccountRate counts by it.
	Name string
	// Trusted grants the rights of Config.TrustedNetworks. Otherwise the user is an external sender.
	Trusted bool
}

// Recipient is what RCPT would say.
type Recipient struct {
	Address smtp.Address
	Options gosmtp.RcptOptions
}

// Receipt says how a message is taken.
type Receipt struct {
	QueueID  string
	Unrouted int     // its entries in the queue "in", while all of which it can be recalled
	To       []Route // for each of Request.To
}

// Route is how the queues and the trace know a recipient.
type Route struct {
	Named string
	Boxes []state.Recipient
}

// Refusal is why a Request was not taken, with the errors that MAIL, RCPT or DATA would have answered. One of its fields is set.
type Refusal struct {
	Sender     error
	Recipients map[int]error // by their places in Request.To
	Content    error
}

// Reply is the answer that an SMTP client gets for an error.
func Reply(err error) *gosmtp.SMTPError { return replyTo(err) }

// Counts are the limits that hold now.
func (s *Server) Counts() Counts { return s.cfg.counts() }

func (s *Server) newIntake(ctx context.Context, r *Request) (*intake, *transaction) {
	t := newTransaction(smtp.NewQueueID(s.cfg.Now()), &r.Options)
	t.direct, t.utf8 = r, true // whether it needs SMTPUTF8 is found out from the message
	log := s.cfg.Logger.With("pkg", "smtpd", "mode", s.cfg.Mode.String())
	in := &intake{srv: s, peer: &peer{base: ctx, log: log, remote: r.Remote, tls: r.TLS, counts: s.cfg.counts()},
		helo: literal(r.Remote), who: r.User, rateAccount: r.RateAccount, isCounted: r.Counted, authed: true}
	if u := r.Local; u != nil {
		in.helo, in.authed, in.trusted = u.Name, false, u.Trusted
	}
	return in, t
}

// Submit takes a message through the steps of an SMTP submission, for all of its recipients or for none. Nil: it is durable.
func (s *Server) Submit(ctx context.Context, r *Request) (refusal *Refusal) {
	in, t := s.newIntake(ctx, r)
	defer func() { in.reportRefusal(r, refusal) }()
	if err := in.sender(t, r.From); err != nil {
		return &Refusal{Sender: err}
	}
	in.mail = t
	refused := map[int]error{}
	for i, to := range r.To {
		if err := in.addRecipient("", to.Address, &to.Options); err != nil {
			if refused[i] = err; len(refused) >= in.counts.Errors {
				break
			}
		}
	}
	if len(refused) > 0 {
		return &Refusal{Recipients: refused}
	}
	placed, err := in.accept(t, r.Content)
	if err == nil {
		err = placed.whole()
	}
	if in.note(t, placed, err); err != nil {
		return &Refusal{Content: err}
	}
	return nil
}

// hold has a judged message sorted at its release, so that it meets the directory, the quotas and the recipients' rules as they are then.
// A delegate's message takes the same way without a delay, because the queue files its sent copy.
// So does a message with Verdict.PerMember.
func (m *incoming) hold() {
	if r := m.t.direct; r != nil && r.Hold > 0 || m.copyOwner != 0 || m.perMember {
		m.passed, m.later = !m.later, true
	}
}

// record adds to a message's command what its Request asks for.
func (m *incoming) record(msg *storepb.AddMessage) (err error) {
	r := m.t.direct
	if r == nil {
		return nil
	}
	receipt := Receipt{QueueID: m.t.queueID}
	if m.later {
		receipt.Unrouted = len(msg.Queued)
	}
	if m.passed && r.Hold > 0 {
		for _, e := range msg.Queued {
			e.Reason = i18n.Stored("verdict.scheduled", "scheduled by the sender for %s", m.now.Add(r.Hold).Format(time.RFC3339))
		}
	}
	for _, given := range m.t.spellings {
		to := m.t.recipients[given.recipient]
		receipt.To = append(receipt.To, Route{to.named(), to.boxes})
	}
	msg.ResendKey, msg.HoldMs = nil, uint64(r.Hold.Milliseconds())
	msg.Memos, err = r.Record(receipt)
	return err
}
