package workload

import (
	"context"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/jepsen/history"
)

// siteLossInboxes is how many inboxes get mail around the loss of the main site. They are few, so
// that each of them loses a message whose UID a client has seen.
const siteLossInboxes = 3

// SiteLoss is the clients' part when the main site is destroyed and the replica is promoted. It
// runs after the final reads of all other workloads.
type SiteLoss struct{ Env *Env }

func (w SiteLoss) accounts() []Account {
	return w.Env.Accounts[:min(siteLossInboxes, len(w.Env.Accounts))]
}

func (w SiteLoss) sender(p int) *sender {
	return &sender{proc: newProc(w.Env, history.SiteLossWorkload, p), self: w.Env.Accounts[0]}
}

// Process sends mail until ctx ends.
func (w SiteLoss) Process(ctx context.Context, p int) {
	s, to := w.sender(p), w.accounts()
	defer s.hangUp()
	s.run(ctx, func(whole context.Context) error {
		return s.send(ctx, whole, s.rng.IntN(2), []Account{to[s.rng.IntN(len(to))]})
	})
}

// SendAndRead delivers a message to each of the inboxes and reads the inbox, which records the
// newest UIDs.
func (w SiteLoss) SendAndRead(ctx context.Context) error {
	s := w.sender(probeProcess)
	defer s.close()
	defer s.hangUp()
	var errs []error
	for _, a := range w.accounts() {
		errs = append(errs, s.send(ctx, ctx, 1, []Account{a}))
		_, err := s.read(ctx, mailboxOf{a, inbox})
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Final reads the inboxes, and again every mailbox that another workload read at its end, with all
// message bodies.
func (w SiteLoss) Final(ctx context.Context) error {
	w.Env.wholeMu.Lock()
	boxes := slices.Clone(w.Env.readWhole)
	w.Env.wholeMu.Unlock()
	for _, a := range w.accounts() {
		if m := (mailboxOf{a, inbox}); !slices.Contains(boxes, m) {
			boxes = append(boxes, m)
		}
	}
	return finalReads(ctx, w.Env, history.SiteLossWorkload, boxes)
}
