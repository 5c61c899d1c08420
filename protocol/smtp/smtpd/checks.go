package smtpd

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net/netip"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// Checks judge messages before they are taken.
type Checks interface {
	// NeedsContent tells whether Check reads the bytes of a message in this direction.
	NeedsContent(submitted bool) bool
	// Check judges; it ends when ctx does. A ctx error means: not judged in time.
	Check(ctx context.Context, m *CheckedMessage) (Verdict, error)
}

// CheckedMessage is what Checks see of a message.
type CheckedMessage struct {
	QueueID    string
	Client     netip.Addr           // the zero address: not known
	Helo       string               // as the client said it: anything
	TLS        *tls.ConnectionState // nil: in clear
	From       smtp.Address
	Recipients []smtp.Address // as the client named them
	Routes     []Route        // the final recipients behind them, with each group once
	Account    store.AccountID
	Login      string // the account's address
	Submitted  bool   // by a user who logged in, or a client of a trusted network; else it comes from a stranger
	Trial      bool   // it is not being sent, so it must not be counted or learned from (Server.Screen)
	// Open reads the message as it will be stored, without Return-Path, the verdict's fields and our Received: its line ends are CRLF. It can be called again, also at
	// once; each reader is closed before Check returns. Nil where content is not needed.
	Open func() (io.ReadCloser, error)
}

// Action is what becomes of a message.
type Action int

const (
	Accept     Action = iota // it is taken
	Tag                      // it is taken, with the verdict's Headers
	Junk                     // it is taken, into the folders for unwanted mail
	Tempfail                 // 451: the client is to try again later
	Hold                     // it is taken, and rests in the queue "in" until somebody decides
	Quarantine               // the same, and its recipients are told
	Reject                   // 550
)

// Verdict is what Checks say.
type Verdict struct {
	Action  Action
	Headers []string            // complete fields with their CRLF, put on top of the message
	Changes []mime.HeaderChange // of the fields that Open showed
	Reply   string              // the text of a refusal; "": a general one
	Rules   []string            // which rules led to it, for the trace
	Notes   []string            // what other checks found, for the trace

	Junk      bool // Hold: on its release it goes into the folders for unwanted mail
	Unchecked bool // Hold: a checker was away, so on its release it is judged anew

	// PerMember reports that a rule stops some of the final recipients. One reply cannot say that, so
	// the queue routes the message.
	PerMember bool

	// JunkFor overrides Accept, Tag and Junk for single accounts: true is Junk, false is not.
	JunkFor map[store.AccountID]bool
}

// word names the action in metric labels and in the log, so it must not change.
func (a Action) word() string {
	switch a {
	case Tag:
		return "tagged"
	case Junk:
		return "filed as junk"
	case Tempfail:
		return "put off"
	case Hold:
		return "held"
	case Quarantine:
		return "quarantined"
	case Reject:
		return "refused"
	}
	return "accepted"
}

// said returns the verdict for the message's trace, which package i18n translates through
// stored/verdict.json.
func (v Verdict) said() string {
	switch v.Action {
	case Tempfail:
		return v.withReasons("deferred")
	case Reject:
		return v.withReasons("rejected")
	}
	return v.withReasons(v.Action.word())
}

// withReasons appends the rules and notes to word. It returns "" for a plain acceptance.
func (v Verdict) withReasons(word string) string {
	by := v.Notes
	if len(v.Rules) > 0 {
		by = append([]string{"by rule " + strings.Join(v.Rules, ", ")}, by...)
	}
	switch {
	case len(by) > 0:
		return word + " " + strings.Join(strings.FieldsFunc(strings.Join(by, "; "), unicode.IsControl), " ") // notes quote strangers
	case v.Action == Accept:
		return ""
	}
	return word
}

// judge asks the checks. Without an answer in time the message is to be judged later, from the queue "in". The end that comes back must be
// called when the message was read.
func (s *intake) judge(m *incoming) (end func(), err error) {
	end = func() {}
	checks := s.srv.cfg.Checks
	if checks == nil {
		return end, nil
	}
	c := s.checked(m)
	if checks.NeedsContent(c.Submitted) {
		content, err := s.srv.cfg.newSpool(m.writeTo)
		if err != nil {
			return end, err
		}
		m.checked, end = content, content.close
		c.Open = content.open
		m.top, m.head = "", nil // they are in the spool
		if m.rest, err = content.open(); err != nil {
			return end, err
		}
	}
	ctx, cancel := context.WithTimeout(s.base, s.srv.cfg.Limits.Check)
	defer cancel()
	v, err := checks.Check(ctx, c)
	if err := m.checked.failure(); err != nil {
		return end, err
	}
	if err != nil {
		s.log.Warn("failed to filter message during SMTP, queued it for filtering", "msg", m.t.queueID, "err", err)
		s.countVerdict("late")
		m.later, m.checks = true, i18n.Stored("verdict.timeout", "filtering did not finish during SMTP")
		return end, nil
	}
	if err := s.obey(m, v); err != nil {
		return end, err
	}
	return end, s.checkListPost(ctx, c)
}

func (s *intake) checked(m *incoming) *CheckedMessage {
	c := &CheckedMessage{QueueID: m.t.queueID, Client: s.remote, Helo: s.helo, TLS: s.tls, From: m.t.from, Account: s.who.Account, Login: s.who.Address, Submitted: s.mayRelay(), Trial: s.isTrial}
	for _, to := range m.t.spellings {
		c.Recipients = append(c.Recipients, to.address)
	}
	for _, r := range m.t.recipients {
		c.Routes = append(c.Routes, Route{r.named(), r.boxes})
	}
	return c
}

func (s *intake) countVerdict(word string) {
	if !s.isTrial {
		s.srv.cfg.Metrics.Judged.WithLabelValues(s.srv.cfg.Mode.String(), word).Inc()
	}
}

// obey does what the verdict says; an error is the refusal.
func (s *intake) obey(m *incoming, v Verdict) error {
	s.countVerdict(v.Action.word())
	m.checks, m.junk.Except, m.perMember = v.said(), v.JunkFor, v.PerMember
	m.t.checks = m.checks
	if m.checks != "" {
		s.log.Info("message filtered", "msg", m.t.queueID, "verdict", v.withReasons(v.Action.word()))
	}
	switch v.Action {
	case Reject:
		return reply(550, 5, 7, 1, oneLine(cmp.Or(v.Reply, "Message rejected by policy")))
	case Tempfail:
		return reply(451, 4, 7, 1, oneLine(cmp.Or(v.Reply, "Message deferred by policy, try again later")))
	case Junk:
		m.junk.Verdict = true
	case Hold:
		m.later, m.held = true, true
		if m.unchecked = v.Unchecked; m.unchecked {
			return nil // the checks will see it as it came
		}
		m.junk.Verdict = v.Junk
	case Quarantine:
		m.later, m.held, m.quarantined = true, true, true
	}
	if m.junk.Verdict && !s.authed { // The sender of spam is usually forged, so it gets no DSN of any kind.
		for i, r := range m.t.recipients {
			if !r.returned { // on its way back from the old server, genuine mail can look forged too
				m.t.recipients[i].notify = notifyNever
			}
		}
	}
	m.verdict = strings.Join(v.Headers, "")
	if m.head == nil { // else no check has seen the fields
		m.rest = mime.ChangeHeader(m.rest, v.Changes)
	}
	return nil
}
