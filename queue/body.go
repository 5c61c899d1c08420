package queue

import (
	"context"
	"errors"
	"io"
	"sync/atomic"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
)

// attachBody sets a message's Open. Senders and scanners turn errors into texts, so Open itself
// notes that the body was unavailable.
func (m *Manager) attachBody(msg *Message, id store.BodyID) {
	msg.unavailable = new(atomic.Pointer[error])
	msg.Open = func(ctx context.Context) (io.ReadCloser, error) {
		// A large message on a slow line between the nodes needs time to be fetched.
		ctx, cancel := context.WithTimeout(ctx, m.cfg.Inside)
		defer cancel()
		body, err := bodywait.Open(ctx, &m.bodyWait, m.cfg.Store.OpenBody, id)
		if errors.Is(err, bodywait.ErrUnavailable) {
			msg.unavailable.Store(&err)
		}
		return body, err
	}
}

// bodyError returns why the body was unavailable to Open, or nil if it never was.
func (m *Message) bodyError() error {
	if err := m.unavailable.Load(); err != nil {
		return *err
	}
	return nil
}

// checkBody returns an error if the body is unavailable. Other errors are left to its readers.
func (m *Message) checkBody(ctx context.Context) error {
	if body, err := m.Open(ctx); err == nil {
		_ = body.Close() // it was not even read
	}
	return m.bodyError()
}

// deferUnavailable has entries wait for their next attempt, because their body cannot be read now.
func (m *Manager) deferUnavailable(writing context.Context, items []*activeEntry, err error) error {
	return m.recordOutcomes(writing, m.decideAll(items, func(it *activeEntry) Outcome {
		o := localError(err)
		o.bodyUnavailable = true
		if it.entry.Status == store.StatusUnchecked { // it still has to be filtered
			o.Status = store.StatusUnchecked
		}
		return o
	}))
}
