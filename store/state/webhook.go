package state

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Limits of webhooks.
const (
	MaxWebhooks        = 10
	MaxWebhookBacklog  = 100_000 // events of one webhook
	MaxWebhookOutcomes = 256     // in one command

	maxWebhookBacklogBytes = 64 << 20
	maxWebhookBytes        = 32 << 10
)

// Why a webhook is paused. It still collects events. The texts are stored data.
const (
	PausedByAdmin    = "administrator"
	PausedByRestore  = "restore"
	PausedByEndpoint = "gone"
)

var keyWebhooks = key(tabWebhook, "c")

func webhookStatusKey(id uint64) []byte { return key(tabWebhook, "s", id) }

func usesWebhooks(c *storepb.Command) bool {
	return c.GetPutWebhook() != nil || c.GetRemoveWebhook() != nil || c.GetWebhookOutcomes() != nil
}

func readWebhooks(r kv.Reader) (*storepb.Webhooks, error) {
	all := &storepb.Webhooks{}
	_, err := load(r, keyWebhooks, all)
	return all, err
}

func webhookIndex(all *storepb.Webhooks, id uint64) int {
	return slices.IndexFunc(all.Hooks, func(h *storepb.Webhook) bool { return h.Id == id })
}

// reviseWebhook gives h a new revision. The log index cannot serve, because a restore resets it.
func reviseWebhook(all *storepb.Webhooks, h *storepb.Webhook) {
	all.LastRevision++
	h.Revision = all.LastRevision
}

// saveWebhooks also counts them in the cluster's record, which every delivery reads anyway.
func (b *batch) saveWebhooks(all *storepb.Webhooks) error {
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	cr.Webhooks = uint32(len(all.Hooks))
	return errors.Join(b.save(keyWebhooks, all), b.saveCluster(cr))
}

func validWebhook(h *storepb.Webhook) bool {
	return h.GetName() != "" && validText(h.Name, maxTextBytes) && proto.Size(h) <= maxWebhookBytes &&
		h.MaxBacklog > 0 && h.MaxBacklog <= MaxWebhookBacklog && !slices.Contains(h.Accounts, 0)
}

func refuseNoWebhook() *storepb.Result { return refuse(store.ErrNotFound, "the webhook was removed") }

func (b *batch) putWebhook(h *storepb.Webhook) (*storepb.Result, error) {
	if !validWebhook(h) {
		return refuse(store.ErrInvalid, "the webhook is invalid or too large"), nil
	}
	all, err := readWebhooks(b)
	if err != nil {
		return nil, err
	}
	i := webhookIndex(all, h.Id)
	switch {
	case slices.ContainsFunc(all.Hooks, func(o *storepb.Webhook) bool { return o.Name == h.Name && o.Id != h.Id }):
		return refuse(store.ErrExists, "the webhook %s already exists", h.Name), nil
	case h.Id == 0 && len(all.Hooks) >= MaxWebhooks:
		return refuse(store.ErrTooLarge, "there are %d webhooks, which is the limit", MaxWebhooks), nil
	case h.Id != 0 && i < 0:
		return refuseNoWebhook(), nil
	case h.Id != 0 && h.Revision != all.Hooks[i].Revision:
		return refuse(store.ErrConflict, "the webhook was changed concurrently; try again"), nil
	}
	reviseWebhook(all, h)
	if h.Id == 0 {
		h.Id, all.Hooks = h.Revision, append(all.Hooks, h)
	} else {
		all.Hooks[i] = h
	}
	return &storepb.Result{Id: h.Id}, b.saveWebhooks(all)
}

func (b *batch) removeWebhook(id uint64) (*storepb.Result, error) {
	all, err := readWebhooks(b)
	i := webhookIndex(all, id)
	if err != nil || i < 0 {
		return refuseNoWebhook(), err
	}
	all.Hooks = slices.Delete(all.Hooks, i, i+1)
	return &storepb.Result{}, errors.Join(b.saveWebhooks(all), b.Delete(webhookStatusKey(id)),
		b.DeleteRange(backlogPrefix(id), after(backlogPrefix(id))))
}

// pauseWebhooks keeps a restored or recovered cluster, which may be a rehearsal, from calling the
// endpoints of the original.
func (b *batch) pauseWebhooks() error {
	all, err := readWebhooks(b)
	if err != nil || len(all.Hooks) == 0 {
		return err
	}
	for _, h := range all.Hooks {
		if h.Paused == "" {
			h.Paused = PausedByRestore
		}
	}
	return b.save(keyWebhooks, all)
}

// Webhooks returns all webhooks, the oldest first.
func (v *View) Webhooks() ([]*storepb.Webhook, error) {
	all, err := readWebhooks(v)
	return all.Hooks, err
}
