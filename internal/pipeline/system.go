package pipeline

import (
	"context"
	"io"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// systemListener is the Origin.Listener of system mail. Apply depends on it.
const systemListener = "notice"

// SystemMail is a message that the site writes. It has no envelope sender and ignores quotas.
type SystemMail struct {
	QueueID string
	Now     time.Time
	To      []Route
	// Write composes the message for the addresses that were named.
	Write func(w io.Writer, to []string) error
	// TellPostmaster reports to the postmaster if the message cannot be delivered.
	TellPostmaster bool
	Envelope       *storepb.Envelope
	// Memos and Ends go into the same command, so that the message is sent once.
	Memos []*storepb.MemoChange
	Ends  []*storepb.QueueEnd
}

// Send is the one entry for the sources Notification, Bounce and Report.
func (s *Source) Send(ctx context.Context, sink Sink, m SystemMail) error {
	var op *storepb.AddMessage
	return s.Run(Steps{
		Receive: func() error {
			op = &storepb.AddMessage{QueueId: m.QueueID, Origin: &storepb.Origin{Listener: systemListener}, Envelope: m.Envelope, Memos: m.Memos, Ends: m.Ends}
			return nil
		},
		Expand: func() error {
			if m.To = distinct(m.To); len(m.To) == 0 {
				return store.Errorf(store.ErrNotFound, "none of the recipient addresses exists")
			}
			op.Origin.Recipients = m.addresses()
			return nil
		},
		Store: func() error {
			m.place(op, s == Notification)
			return nil
		},
		Queue: func() error {
			_, err := sink.AddMessage(ctx, op, func(w io.Writer) error { return m.Write(w, op.Origin.Recipients) })
			return err
		},
	})
}

func (m *SystemMail) addresses() (list []string) {
	for _, route := range m.To {
		if route.Via != "" {
			list = append(list, route.Via)
			continue
		}
		for _, r := range route.To {
			list = append(list, r.Address)
		}
	}
	return list
}

// place adds the recipients to op. A notification goes straight to INBOX, so that an intruder's
// Sieve script cannot hide it.
func (m *SystemMail) place(op *storepb.AddMessage, isNotification bool) {
	notify := store.NotifyNever
	if m.TellPostmaster {
		notify = 0
	}
	for _, route := range m.To {
		for _, r := range route.To {
			switch {
			case isNotification && !r.Remote:
				op.Targets = append(op.Targets, ExemptTarget(state.Recipient{Account: r.Account}, m.Now))
			case r.Remote || r.Suspended:
				op.Queued = append(op.Queued, route.Entry(r, notify))
			default:
				op.Targets = append(op.Targets, Target(r, m.Now))
			}
		}
	}
}
