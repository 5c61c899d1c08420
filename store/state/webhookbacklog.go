package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// A backlog is sorted by position. New events come first. Failed events follow, by the webhook's
// revision at their last attempt and then by the time of the next. Changing a webhook thus makes
// all its failed events due without rewriting them.

// WebhookResult is what became of an event. The numbers are stored data.
type WebhookResult uint32

// The results.
const (
	WebhookSent    WebhookResult = 1
	WebhookRetry   WebhookResult = 2
	WebhookExpired WebhookResult = 3
	WebhookErased  WebhookResult = 4
)

func backlogPrefix(id uint64) []byte { return key(tabWebhook, "e", id) }

func backlogKey(id uint64, p *storepb.WebhookPosition) []byte {
	return key(tabWebhook, "e", id, p.GetRevision(), uint64(p.GetDueUnixMs()), p.GetNumber(), p.GetAttempts())
}

// parsePosition reads what follows backlogPrefix in a key. It returns nil if that is malformed.
func parsePosition(rest []byte) *storepb.WebhookPosition {
	if len(rest) != 28 {
		return nil
	}
	be := binary.BigEndian
	return &storepb.WebhookPosition{Revision: be.Uint64(rest), DueUnixMs: int64(be.Uint64(rest[8:])),
		Number: be.Uint64(rest[16:]), Attempts: be.Uint32(rest[24:])}
}

func readWebhookStatus(r kv.Reader, id uint64) (*storepb.WebhookStatus, error) {
	s := &storepb.WebhookStatus{}
	_, err := load(r, webhookStatusKey(id), s)
	return s, err
}

// addToBacklogs writes at most MaxWrittenBytes of a command's events. Recipients times webhooks could
// otherwise exhaust the memory of every node at the same log entry. The webhooks get equal shares.
// Those with the fewest events go first, and leave what they do not need to the others.
func (b *batch) addToBacklogs(hooks []*storepb.Webhook, events []encodedEvent) error {
	matching := map[uint64][][]byte{}
	for _, h := range hooks {
		for _, e := range events {
			if e.matches(h) {
				matching[h.Id] = append(matching[h.Id], e.raw)
			}
		}
	}
	slices.SortStableFunc(hooks, func(x, y *storepb.Webhook) int { return len(matching[x.Id]) - len(matching[y.Id]) })
	leftBytes := uint64(MaxWrittenBytes)
	for i, h := range hooks {
		written, err := b.addToBacklog(h, matching[h.Id], leftBytes/uint64(len(hooks)-i))
		if err != nil {
			return err
		}
		leftBytes -= written
	}
	return nil
}

// addToBacklog adds up to maxBytes of events, as far as the backlog has room. It drops and counts the rest.
func (b *batch) addToBacklog(h *storepb.Webhook, events [][]byte, maxBytes uint64) (written uint64, _ error) {
	if len(events) == 0 {
		return 0, nil
	}
	s, err := readWebhookStatus(b, h.Id)
	if err != nil {
		return 0, err
	}
	for _, raw := range events {
		size := uint64(len(raw))
		if written+size > maxBytes || s.Backlog >= h.MaxBacklog || s.BacklogBytes+size > maxWebhookBacklogBytes {
			s.Overflowed, s.LastDroppedUnixMs = s.Overflowed+1, b.cmd.TimeUnixMs
			continue
		}
		written += size
		s.LastNumber, s.Backlog, s.BacklogBytes = s.LastNumber+1, s.Backlog+1, s.BacklogBytes+size
		if err := b.Set(backlogKey(h.Id, &storepb.WebhookPosition{Number: s.LastNumber}), raw); err != nil {
			return 0, err
		}
	}
	return written, b.save(webhookStatusKey(h.Id), s)
}

func validWebhookOutcomes(op *storepb.WebhookOutcomes) bool {
	invalid := func(o *storepb.WebhookOutcome) bool {
		return o.Position == nil || o.Result == 0 || o.Result > uint32(WebhookErased) || o.DueUnixMs < 0
	}
	return op.Revision > 0 && len(op.Outcomes) <= MaxWebhookOutcomes && len(op.Error) <= maxReasonBytes &&
		!slices.ContainsFunc(op.Outcomes, invalid)
}

// webhookOutcomes returns in Result.Count how many of the events it found.
func (b *batch) webhookOutcomes(op *storepb.WebhookOutcomes) (*storepb.Result, error) {
	all, err := readWebhooks(b)
	i := webhookIndex(all, op.Id)
	if err != nil || i < 0 {
		return refuseNoWebhook(), err
	}
	h := all.Hooks[i]
	if !validWebhookOutcomes(op) || op.Revision > h.Revision {
		return refuse(store.ErrInvalid, "invalid outcomes of webhook events"), nil
	}
	s, err := readWebhookStatus(b, h.Id)
	if err != nil {
		return nil, err
	}
	if now := b.cmd.TimeUnixMs; op.Error != "" {
		s.LastError, s.LastErrorUnixMs, s.FailingSinceUnixMs = op.Error, now, cmp.Or(s.FailingSinceUnixMs, now)
	}
	res := &storepb.Result{}
	for _, o := range op.Outcomes {
		if err := b.webhookOutcome(op, o, s); err == nil {
			res.Count++
		} else if !errors.Is(err, kv.ErrNotFound) {
			return nil, err
		}
	}
	if s.Backlog == 0 {
		s.FailingSinceUnixMs = 0
	}
	if op.Gone && op.Revision == h.Revision { // a newer revision may have another URL
		h.Paused = PausedByEndpoint
		reviseWebhook(all, h)
		err = b.save(keyWebhooks, all)
	}
	return res, errors.Join(err, b.save(webhookStatusKey(h.Id), s))
}

// webhookOutcome removes or reschedules one event. It returns kv.ErrNotFound if an earlier command did.
func (b *batch) webhookOutcome(op *storepb.WebhookOutcomes, o *storepb.WebhookOutcome, s *storepb.WebhookStatus) error {
	k := backlogKey(op.Id, o.Position)
	raw, err := b.Get(k)
	if err != nil {
		return err
	}
	switch WebhookResult(o.Result) {
	case WebhookRetry:
		s.Failures++
		next := &storepb.WebhookPosition{Revision: op.Revision, DueUnixMs: o.DueUnixMs,
			Number: o.Position.Number, Attempts: o.Position.Attempts + 1}
		return errors.Join(b.Set(backlogKey(op.Id, next), bytes.Clone(raw)), b.Delete(k))
	case WebhookSent:
		s.Sent, s.LastSentUnixMs, s.FailingSinceUnixMs = s.Sent+1, b.cmd.TimeUnixMs, 0
	case WebhookExpired:
		s.Failures, s.Expired, s.LastDroppedUnixMs = s.Failures+1, s.Expired+1, b.cmd.TimeUnixMs
	}
	s.Backlog, s.BacklogBytes = s.Backlog-1, s.BacklogBytes-uint64(len(raw))
	return b.Delete(k)
}

// WebhookStatus returns the counters of a webhook.
func (v *View) WebhookStatus(id uint64) (*storepb.WebhookStatus, error) {
	return readWebhookStatus(v, id)
}

// WebhookBacklog calls f for a webhook's events from a position on, or for all if from is nil,
// until f returns false.
func (v *View) WebhookBacklog(id uint64, from *storepb.WebhookPosition, f func(*storepb.WebhookPosition, *storepb.WebhookEvent) bool) error {
	prefix := backlogPrefix(id)
	it, err := v.Iter(backlogKey(id, from), after(prefix))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		p, e := parsePosition(it.Key()[len(prefix):]), &storepb.WebhookEvent{}
		if p == nil || unmarshal(it.Value(), e) != nil {
			return fmt.Errorf("the webhook event at %q is malformed", it.Key())
		}
		if !f(p, e) {
			break
		}
	}
	return it.Err()
}
