package erasure

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// eraseWebhookEvents deletes the unsent events about mail from and to the person. A failed attempt
// moves an event within its backlog, so the search is repeated until it finds nothing.
func (e *erasure) eraseWebhookEvents(ctx context.Context) error {
	if e.held {
		return nil
	}
	for {
		var ops []*storepb.WebhookOutcomes
		err := e.read(ctx, func(v *state.View) (err error) {
			ops, err = e.findWebhookEvents(v)
			return err
		})
		if err != nil {
			return err
		}
		for _, op := range ops {
			if e.preview {
				e.erased[kindWebhook] += len(op.Outcomes)
				continue
			}
			res, err := e.propose(ctx, &storepb.Command{Op: &storepb.Command_WebhookOutcomes{WebhookOutcomes: op}})
			if store.IgnoreNotFound(err) != nil {
				return err
			}
			e.erased[kindWebhook] += int(res.GetCount())
		}
		if e.preview || len(ops) == 0 {
			return nil
		}
	}
}

// findWebhookEvents returns the commands that delete the person's events.
func (e *erasure) findWebhookEvents(v *state.View) (ops []*storepb.WebhookOutcomes, err error) {
	hooks, err := v.Webhooks()
	for _, h := range hooks {
		var found []*storepb.WebhookOutcome
		err := v.WebhookBacklog(h.Id, nil, func(p *storepb.WebhookPosition, event *storepb.WebhookEvent) bool {
			sender := party{[]uint64{event.SenderAccount}, []string{event.Sender}}
			recipient := party{[]uint64{event.RecipientAccount}, []string{event.Recipient, event.OriginalRecipient}}
			if e.person.isIn(sender, event.UnixMs) || e.person.isIn(recipient, event.UnixMs) {
				found = append(found, &storepb.WebhookOutcome{Position: p, Result: uint32(state.WebhookErased)})
			}
			return true
		})
		if err != nil {
			return nil, err
		}
		for some := range slices.Chunk(found, state.MaxWebhookOutcomes) {
			ops = append(ops, &storepb.WebhookOutcomes{Id: h.Id, Revision: h.Revision, Outcomes: some})
		}
	}
	return ops, err
}
