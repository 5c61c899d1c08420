package queue

import (
	"context"
	"errors"
	"io"
	"sync/atomic"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
)

// errBodyLost is no store.ErrUnavailable, so that the message is deferred and expires as usual.
var errBodyLost = errors.New("the message body is lost; it can only be restored from a backup")

// attachBody sets a message's Open. Senders and scanners turn errors into texts, so Open itself
// notes that the body was unavailable.
func (m *Manager) attachBody(msg *Message, id store.BodyID) {
	msg.body, msg.unavailable = id, new(atomic.Pointer[error])
	msg.Open = func(ctx context.Context) (io.ReadCloser, error) {
		// A large message on a slow line between the nodes needs time to be fetched.
		ctx, cancel := context.WithTimeout(ctx, m.cfg.Inside)
		defer cancel()
		body, err := m.openBody(ctx, id)
		if errors.Is(err, store.ErrUnavailable) && m.isLost(id) {
			m.cfg.Logger.Error("failed to read a queued message: its body is lost", "msg", msg.QueueId, "err", err)
			return nil, errBodyLost
		}
		if errors.Is(err, bodywait.ErrUnavailable) {
			msg.unavailable.Store(&err)
		}
		return body, err
	}
}

// openBody returns bodywait.ErrUnavailable only for a tiered body. An outage of the object store may
// last for days, but a peer is usually back in seconds, and is asked even while the budget is spent.
func (m *Manager) openBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error) {
	if m.isTiered(id) {
		return bodywait.Open(ctx, &m.bodyWait, m.cfg.Store.OpenBody, id)
	}
	return m.cfg.Store.OpenBody(ctx, id)
}

func (m *Manager) isTiered(id store.BodyID) bool {
	v := m.cfg.Store.View()
	defer v.Close()
	tiered, _ := v.IsTiered(id) // OpenBody reports a state that cannot be read
	return tiered
}

func (m *Manager) isLost(id store.BodyID) bool {
	v := m.cfg.Store.View()
	defer v.Close()
	lost, _ := v.IsLost(id) // in doubt, the message keeps waiting
	return lost
}

// bodyError returns why the tiered body was unavailable to Open, or nil if it never was.
func (m *Message) bodyError() error {
	if err := m.unavailable.Load(); err != nil {
		return *err
	}
	return nil
}

// checkBody returns an error if the body is lost, or tiered and unavailable. Other errors are left
// to its readers.
func (m *Manager) checkBody(ctx context.Context, msg *Message) error {
	if !m.isTiered(msg.body) && !m.isLost(msg.body) {
		return nil
	}
	body, err := msg.Open(ctx)
	if errors.Is(err, errBodyLost) {
		return err
	}
	if err == nil {
		_ = body.Close() // it was not even read
	}
	return msg.bodyError()
}

// deferUnavailable has entries wait for their next attempt, because their body cannot be read now.
func (m *Manager) deferUnavailable(writing context.Context, items []*activeEntry, err error) error {
	return m.recordOutcomes(writing, m.decideAll(items, func(it *activeEntry) Outcome {
		o := localError(err)
		o.bodyUnavailable = !errors.Is(err, errBodyLost)
		if it.entry.Status == store.StatusUnchecked { // it still has to be filtered
			o.Status = store.StatusUnchecked
		}
		return o
	}))
}
