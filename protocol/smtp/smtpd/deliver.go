package smtpd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Data implements go-smtp's Session: DATA, which also stands for BDAT. The body comes from the wire, not through the library. The error is the
// reply, also in the good case.
func (s *session) Data(_ io.Reader) error {
	t := s.mail
	placed, err := s.receive(t)
	if err == nil {
		err = placed.whole()
	}
	s.note(t, placed, err)
	if err != nil {
		return replyTo(err)
	}
	return reply(250, 2, 6, 0, placed.said(t.recipients...))
}

// LMTPData implements go-smtp's LMTPSession: Data with a reply for each recipient (RFC 2033 §4.2).
func (s *session) LMTPData(_ io.Reader, status gosmtp.StatusCollector) error {
	t := s.mail
	placed, err := s.receive(t)
	s.note(t, placed, err)
	if err != nil {
		return replyTo(err) // for every recipient
	}
	for _, to := range t.spellings {
		rcpt := t.spelled(to)
		answer := reply(250, 2, 6, 0, placed.said(rcpt))
		if err := placed.of(rcpt); err != nil {
			answer = replyTo(err)
		}
		status.SetStatus(rcpt.name, answer)
	}
	return nil
}

// maxLoggedRecipients bounds the addresses in one log line.
const maxLoggedRecipients = 10

// note logs and counts what became of a message.
func (s *intake) note(t *transaction, p *placement, err error) {
	if t.isProbe() {
		return
	}
	s.srv.cfg.Metrics.Messages.WithLabelValues(s.srv.cfg.Mode.String(), result(err)).Inc()
	switch {
	case t == nil:
	case err != nil:
		var to []string
		for _, r := range t.recipients[:min(len(t.recipients), maxLoggedRecipients)] {
			to = append(to, r.address.String())
		}
		s.log.Info("message not accepted", "msg", t.queueID, "remote", s.remote, "from", t.from.String(),
			"to", strings.Join(to, ","), "recipients", len(t.recipients), "err", err)
	case p.again:
		s.log.Info("duplicate message ignored", "msg", p.queueID, "remote", s.remote, "recipients", len(t.recipients))
	default:
		s.log.Info("message accepted", "msg", t.queueID, "remote", s.remote, "recipients", len(t.recipients), "queued", len(p.queued))
	}
}

// receive reads the body and has it stored. Whatever happens, the connection is left where the next command begins, or closes.
func (s *session) receive(t *transaction) (*placement, error) {
	body := s.w.body()
	accept := s.accept
	if t != nil && t.traps > 0 {
		accept = s.acceptTrapped
	}
	placed, err := accept(t, body)
	if err == nil {
		s.w.wellBehaved()
	}
	body.finish(s.counts.MessageBytes)
	if c, ok := body.(*chunks); ok && !c.last && err != nil && !errors.Is(err, errBody) && s.srv.cfg.Mode == LMTP {
		s.refuseChunk(err)
	}
	return placed, err
}

// refuseChunk answers a chunk that is not the last, by which the message is refused already: it has one reply, where the library would give one for
// each recipient (RFC 2033 §4.2 has those for the end of a message).
func (s *session) refuseChunk(err error) {
	s.w.mute(true)
	s.w.say(replyLine(err))
}

// acceptPace is what the line to another node must carry, in bytes per second: that has to store the message, too. Clients wait for ten minutes (RFC 5321 §4.5.3.2.6).
const acceptPace = 100_000

// place proposes the message.
func (s *intake) place(m *incoming, up Body, summary []byte) (*placement, error) {
	msg := &storepb.AddMessage{Summary: summary, QueueId: m.t.queueID, EnvelopeFrom: m.t.from.String(), Envelope: m.envelope(), ResendKey: m.resendKey(), Origin: s.origin(m)}
	p := &placement{queueID: m.t.queueID, later: m.later}
	if m.later {
		msg.Queued = m.unjudged(noted(m.checks))
	} else {
		sorted := s.sort(m)
		msg.Targets, msg.Queued = sorted.targets, sorted.queued
		s.runRules(m, msg, sorted)
		p.sorter = *sorted
	}
	if err := errors.Join(m.checked.failure(), m.content.failure()); err != nil {
		return nil, err
	}
	if err := m.record(msg); err != nil {
		return nil, err
	}
	if err := s.orderSentCopy(m, msg); err != nil {
		return nil, err
	}
	if m.t.isProbe() {
		hideProbe(msg)
	}
	leave, err := s.srv.throttle.enterStore(s.base, s.srv.cfg.Limits.Accept) // the store's own time begins afterwards
	if err != nil {
		return nil, err
	}
	defer leave()
	ctx, cancel := context.WithTimeout(s.base, s.srv.cfg.Limits.Accept+time.Duration(m.size/acceptPace)*time.Second)
	defer cancel()
	res, err := s.srv.cfg.Store.AddMessage(ctx, up, msg)
	if err != nil {
		if ctx.Err() != nil && !errors.Is(err, store.ErrUnavailable) {
			err = fmt.Errorf("%w: %w", store.ErrUnknownOutcome, err)
		}
		return nil, err
	}
	p.placed = res.GetPlaced()
	for _, placed := range p.placed {
		if placed.GetWaits() {
			p.waiting[store.AccountID(placed.Account)] = true
		}
	}
	if id := res.GetQueueId(); id != "" {
		p.queueID, p.again = id, true
	}
	return p, nil
}
