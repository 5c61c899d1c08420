package adminapi

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/queue/addressee"
	"github.com/quorumail/quorumail/queue/quarantine"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func (a *API) registerPreview(server *admin.Server) {
	admin.Handle(server, "quarantine.preview", func(ctx context.Context, r admin.QueueShowRequest) (preview *quarantine.Preview, err error) {
		err = a.scanned(ctx, admin.QueueFilter{IDs: []string{r.ID}, Quarantined: true}, func(s *queueScan, _ names) error {
			message, err := readableMessage(ctx, s, r.ID, server.Protect)
			if err == nil {
				preview, err = quarantine.ReadPreview(ctx, s.v, a.cfg.OpenBody, message, membudget.From(ctx))
			}
			return err
		})
		return preview, err
	})
}

// readableMessage returns the number of the scanned message, if the caller may read it. A domain
// administrator may read only the mail of accounts that they could take over anyway, which leaves
// out a site administrator's account in their domain, for example.
func readableMessage(ctx context.Context, s *queueScan, queueID string, protect func(context.Context, string) error) (message uint64, err error) {
	var refusal error = i18n.Errorf(store.ErrNotFound, "queue-admin.not-quarantined", "no quarantined message has the queue ID %.100q", queueID)
	_, err = s.each(admin.QueuePlace{}, maxQueueScan, func(e *storepb.QueueEntry, m *storepb.QueueMessage) (bool, error) {
		if s.tenant == nil {
			message = e.Message
			return false, nil
		}
		owners, err := ownersOf(s.v, e, m)
		for _, owner := range owners {
			if !s.tenant.Manages(owner) {
				continue
			}
			if refusal = protect(ctx, owner); refusal == nil {
				message = e.Message
				return false, nil
			}
		}
		return true, err
	})
	if err == nil && message == 0 {
		return 0, refusal
	}
	return message, err
}

// ownersOf returns the account that submitted a message, and the accounts that would receive an entry.
func ownersOf(v *state.View, e *storepb.QueueEntry, m *storepb.QueueMessage) (owners []string, err error) {
	if sender, err := v.Account(store.AccountID(m.Account)); err == nil {
		owners = append(owners, sender.Address)
	}
	address, err := addressee.Of(v, e)
	var boxes []state.Recipient
	if err == nil {
		boxes, err = v.Resolve(address)
	}
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrTooLarge) {
		return owners, nil
	}
	for _, box := range boxes {
		if box.Remote { // the alias that forwards it is the only local owner
			owners = append(owners, address)
		} else {
			owners = append(owners, box.Address)
		}
	}
	return owners, err
}
