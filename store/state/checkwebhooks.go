package state

import (
	"encoding/binary"

	"github.com/quorumail/quorumail/store/storepb"
)

// Invariant: the cluster's record counts the webhooks, and every status and event belongs to one.
func (c *checker) webhooks() error {
	all, err := readWebhooks(c.v)
	if err != nil {
		return err
	}
	if len(all.Hooks) != int(c.cr.Webhooks) {
		c.broken("there are %d webhooks, but the cluster record counts %d", len(all.Hooks), c.cr.Webhooks)
	}
	for _, h := range all.Hooks {
		if h.Id == 0 || h.Id > h.Revision || h.Revision > all.LastRevision {
			c.broken("the webhook %q has an invalid id or revision", h.Name)
		}
		if err := c.webhookBacklog(h); err != nil {
			return err
		}
	}
	return each(c.v, key(tabWebhook), func(rest, _ []byte) (bool, error) {
		if string(rest) != "c" && (len(rest) < 9 || webhookIndex(all, binary.BigEndian.Uint64(rest[1:])) < 0) {
			c.broken("the key %q belongs to no webhook", rest)
		}
		return true, nil
	})
}

// Invariant: a webhook's status counts its backlog.
func (c *checker) webhookBacklog(h *storepb.Webhook) error {
	s, err := c.v.WebhookStatus(h.Id)
	if err != nil {
		return err
	}
	var events, size uint64
	err = each(c.v, backlogPrefix(h.Id), func(rest, raw []byte) (bool, error) {
		p := parsePosition(rest)
		if p == nil || p.Number > s.LastNumber || p.Revision > h.Revision || unmarshal(raw, &storepb.WebhookEvent{}) != nil {
			c.broken("the event %x of the webhook %q is invalid", rest, h.Name)
		}
		events, size = events+1, size+uint64(len(raw))
		return true, nil
	})
	if err == nil && (events != s.Backlog || size != s.BacklogBytes) {
		c.broken("the webhook %q has %d events of %d bytes, but counts %d of %d", h.Name, events, size, s.Backlog, s.BacklogBytes)
	}
	return err
}
