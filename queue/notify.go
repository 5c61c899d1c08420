package queue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// notify tells a sender of what became of recipients of one message, each kind of news in a message of its own.
func (m *Manager) notify(ctx, writing context.Context, items []*activeEntry) error {
	end, err := m.telling.awaitTurn(ctx, items[0].entry.Message)
	if err != nil {
		return err
	}
	defer end()
	msg, err := m.message(items[0].entry.Message)
	if errors.Is(err, store.ErrNotFound) {
		return nil // a job before this one told of its last recipients
	}
	if err != nil {
		return err
	}
	var failed error
	for _, k := range kindsOf(items) {
		failed = errors.Join(failed, m.tellOf(ctx, writing, msg, k))
	}
	return failed
}

// tellOf tells of all whom one kind of news is about, or puts that off while more of it is to be expected.
func (m *Manager) tellOf(ctx, writing context.Context, msg *Message, k news) error {
	now := m.cfg.Now()
	g, err := m.gather(msg, k, now)
	switch {
	case err != nil || len(g.entries) == 0:
		return err
	case !g.again.IsZero():
		return m.tellAt(writing, dueOf(g.entries, now), func(*storepb.QueueEntry) time.Time { return g.again })
	}
	err = m.tell(ctx, Notice{Kind: k.notice, Postmaster: k.postmaster, To: msg.EnvelopeFrom, Message: msg, Recipients: g.entries, Now: now})
	if err == nil || errors.Is(err, store.ErrConflict) || k.notice == store.NoticeDelayed {
		return err // what changed meanwhile is looked at again; a warning must not put off the next attempt, which ends it anyhow
	}
	return errors.Join(err, m.tellLater(writing, g.entries, err))
}

// dueOf leaves of entries those whose turn it is: the others wait for the same moment. What a wrong clock put off by years would be looked at again at once
// if it stayed so.
func dueOf(entries []*storepb.QueueEntry, now time.Time) []*storepb.QueueEntry {
	return slices.DeleteFunc(entries, func(e *storepb.QueueEntry) bool { return !isDue(e.DueUnixMs, now) })
}

func entriesOf(items []*activeEntry) (entries []*storepb.QueueEntry) {
	for _, it := range items {
		entries = append(entries, it.entry)
	}
	return entries
}

// noticeAgain is how long it takes until what could not be told is tried again, if there is no reason to hope that it passes in a second: half as
// long as it has waited already. What nobody can be told of for days is a matter for people, who see it in the queue.
func noticeAgain(waited, shortest time.Duration) time.Duration {
	return min(max(waited/2, shortest), 4*time.Hour)
}

// errNobody: there is no postmaster who could be told what a sender cannot.
var errNobody = store.Errorf(store.ErrNotFound, "there is no postmaster account or alias")

// Untold says whether there was something in the last hours that nobody could be told of.
func (m *Manager) Untold() bool {
	return m.cfg.Now().Sub(time.UnixMilli(m.untold.Load())) < 5*time.Hour // it is tried again before
}

// tellLater puts off what cannot be told of recipients who are dealt with.
func (m *Manager) tellLater(writing context.Context, entries []*storepb.QueueEntry, why error) error {
	shortest := 5 * time.Minute
	if errors.Is(why, bodywait.ErrUnavailable) { // the object store may be down for seconds or for days
		shortest = m.cfg.Policy().filled().Steps[0]
	} else if passing(why) {
		return nil
	}
	now := m.cfg.Now()
	if errors.Is(why, errNobody) {
		m.untold.Store(now.UnixMilli())
		m.cfg.Logger.Warn("failed to send a bounce: neither the sender nor a postmaster can receive it", "count", len(entries), "err", why)
	}
	return m.tellAt(writing, entries, func(e *storepb.QueueEntry) time.Time {
		return now.Add(noticeAgain(now.Sub(time.UnixMilli(decidedAt(e))), shortest))
	})
}

// tellAt writes when entries are to be told of: whoever owns them then goes by it.
func (m *Manager) tellAt(writing context.Context, entries []*storepb.QueueEntry, when func(*storepb.QueueEntry) time.Time) error {
	var out []*storepb.QueueOutcome
	for _, e := range entries {
		if e.Owner == string(m.cfg.Self) {
			out = append(out, &storepb.QueueOutcome{Ref: refOf(e), Result: uint32(store.AttemptDeferred), DueUnixMs: when(e).UnixMilli()})
		}
	}
	for len(out) > 0 {
		n := min(len(out), maxRefs/2)
		if _, err := m.outcomes.write(writing, out[:n]); err != nil {
			return fmt.Errorf("defer a DSN: %w", err)
		}
		out = out[n:]
	}
	return nil
}

// tell sends one notice, which ends the entries that it is about in the same step.
func (m *Manager) tell(ctx context.Context, n Notice) error {
	n.ID, n.Domain, n.BodyLost = smtp.NewQueueID(n.Now), m.domainFor(n), m.isLost(n.Message.body)
	to, err := m.address(ctx, &n)
	if err != nil {
		return err
	}
	// A postmaster who cannot be reached is not told of that, which would never end.
	mail := pipeline.SystemMail{QueueID: n.ID, Now: n.Now, To: []pipeline.Route{to}, TellPostmaster: !n.Postmaster}
	if n.Message.GetEnvelope().GetRequireTls() {
		mail.Envelope = &storepb.Envelope{RequireTls: true} // RFC 8689 §5
	}
	n.RetryUntil = n.Now.Add(m.cfg.Policy().filled().MaxAge - m.now().age(n.Recipients[0]))
	for _, e := range n.Recipients {
		mail.Ends = append(mail.Ends, &storepb.QueueEnd{Ref: refOf(e), Warned: n.Kind == store.NoticeDelayed})
	}
	mail.Write = func(w io.Writer, _ []string) error {
		if _, err := io.WriteString(w, "Return-Path: <>\r\n"); err != nil {
			return err
		}
		return m.cfg.Notices.Write(ctx, w, n)
	}
	if err := pipeline.Bounce.Send(ctx, m.cfg.Store, mail); err != nil {
		return fmt.Errorf("send a DSN for %s: %w", n.Message.QueueId, err)
	}
	m.cfg.Metrics.Notices.WithLabelValues(noticeName(n.Kind)).Inc()
	m.cfg.Logger.Info("sent a delivery status notification", "msg", n.Message.QueueId, "kind", noticeName(n.Kind), "notice", n.ID, "recipients", len(n.Recipients))
	return nil
}

func noticeName(n store.Notice) string {
	switch n {
	case store.NoticeFailed:
		return "failed"
	case store.NoticeDelayed:
		return "delayed"
	case store.NoticeDelivered:
		return "delivered"
	case store.NoticeRelayed:
		return "relayed"
	}
	return "expanded"
}

// domainFor is the domain of this site whose postmaster a notice comes from: that of the account that sent the message; without one the sender's, or
// that of a recipient to whom the message was addressed here. "": the message has to do with none.
func (m *Manager) domainFor(n Notice) string {
	v := m.cfg.Store.View()
	defer v.Close()
	if n.Message.Account != 0 {
		if a, err := v.Account(store.AccountID(n.Message.Account)); err == nil {
			return smtp.DomainOf(a.Address)
		}
	}
	for _, address := range []string{n.Message.EnvelopeFrom, n.Recipients[0].Original, n.Recipients[0].Address} {
		if d, err := v.Domain(smtp.DomainOf(address)); err == nil {
			return d.Name
		}
	}
	return ""
}

// postmaster lists who gets what the sender of a message cannot be told: the postmaster of the domain that it has to do with, else the site's.
func (m *Manager) postmaster(ctx context.Context, domain string) ([]state.Recipient, error) {
	if domain != "" {
		boxes, local, err := m.cfg.Resolver.Resolve(ctx, smtp.Address{Local: "postmaster", Domain: domain})
		if err == nil && local && len(boxes) > 0 {
			return boxes, nil
		}
	}
	return m.cfg.Resolver.Postmaster(ctx)
}

// senderRemoved reports whether the account that submitted a message no longer exists.
func (m *Manager) senderRemoved(msg *Message) bool {
	if msg.Account == 0 {
		return false
	}
	v := m.cfg.Store.View()
	defer v.Close()
	_, err := v.Account(store.AccountID(msg.Account))
	return errors.Is(err, store.ErrNotFound)
}

// address finds who gets a notice. What its sender's own site does not know goes to a postmaster, if it is bad news.
func (m *Manager) address(ctx context.Context, n *Notice) (pipeline.Route, error) {
	if !n.Postmaster {
		route, err := pipeline.Resolve(ctx, m.cfg.Resolver, n.To)
		n.Elsewhere = len(route.To) == 1 && route.To[0].Remote && route.To[0].Address == n.To
		if err == nil && !n.Elsewhere && m.senderRemoved(n.Message) {
			err = store.ErrNotFound // whoever has the address now must not read that account's mail
		}
		switch {
		case err == nil:
			return route, nil
		case !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrInvalid):
			return route, fmt.Errorf("find the sender %s: %w", n.To, err)
		}
		n.Postmaster = true
	}
	boxes, err := m.postmaster(ctx, n.Domain)
	if err != nil {
		return pipeline.Route{}, fmt.Errorf("find a postmaster: %w", err)
	}
	if len(boxes) == 0 {
		return pipeline.Route{}, errNobody
	}
	m.untold.Store(0)
	n.To = boxes[0].Address
	return pipeline.Route{To: boxes}, nil
}
