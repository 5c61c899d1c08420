package state

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// A client that does not learn what became of its message sends it again. For an hour the state remembers, under what the message is known
// by, who has it or waits for it: they do not get it twice, in whatever order the two commands come. What is remembered stands under the hour of
// replicated time in which it was, and goes as a whole. What becomes of those who wait stands behind it as changes (missed.go).

const hourMs = 3600 * 1000

// remembered finds what was taken under a key within the last hour, and what changed of it; nil for nothing.
func (b *batch) remembered(cr *storepb.ClusterRecord, resendKey []byte) (*storepb.Resend, error) {
	if len(resendKey) == 0 {
		return nil, nil
	}
	hour := cr.TicksMs / hourMs
	for _, h := range []uint64{hour, hour - 1} {
		k := key(tabResend, h, resendKey)
		if found, err := b.Has(k); err != nil || !found {
			if err != nil {
				return nil, err
			}
			continue
		}
		r := &storepb.Resend{}
		if err := must(b, k, r); err != nil {
			return nil, err
		}
		if cr.TicksMs-r.Tick < hourMs {
			return r, b.applyChanges(cr, resendKey, r)
		}
	}
	return nil, nil
}

// remember keeps who has the message, in the place of what was known of it.
func (b *batch) remember(cr *storepb.ClusterRecord, resendKey []byte, known, r *storepb.Resend) error {
	most := 2 * MaxTargets
	if b.cmd.Version >= store.FormatQueueSharing {
		most = 4 * MaxTargets // a recipient may stand there by his name, his address and his account
		slices.Sort(r.Accounts)
		r.Accounts = slices.Compact(r.Accounts)
	}
	if len(resendKey) == 0 || len(r.Accounts)+len(r.Recipients) > most {
		return nil
	}
	slices.Sort(r.Recipients)
	r.Recipients = slices.Compact(r.Recipients)
	r.Tick = cr.TicksMs
	if known != nil {
		if err := b.dropChanges(cr, resendKey); err != nil {
			return err
		}
	}
	return b.save(key(tabResend, cr.TicksMs/hourMs, resendKey), r)
}

// forgetResends drops what is older than an hour, when an hour of replicated time has begun.
func (b *batch) forgetResends(before, now uint64) error {
	hour := now / hourMs
	if before/hourMs == hour || hour < 2 {
		return nil
	}
	from, to := key(tabResend), key(tabResend, hour-1)
	w, err := kv.Bulk(b.Batch, from, to) // the table's filter frees its memory only for a range
	if err != nil {
		return err
	}
	return w.DeleteRange(from, to)
}

// fresh leaves of a message's recipients those who do not have it: neither the account, nor anybody under the name that the client used. What a
// name leads to may have changed meanwhile, as may what was done with the message: the first may wait for its checks, and the second be judged.
func fresh(r *storepb.Resend, op *storepb.AddMessage, version uint32) (targets []*storepb.Target, queued []*storepb.QueueEntry) {
	if r == nil {
		return op.Targets, op.Queued
	}
	accounts, recipients := setOf(r.Accounts), setOf(r.Recipients)
	for _, t := range op.Targets {
		if !accounts[t.Account] && !recipients[t.Recipient] {
			targets = append(targets, t)
		}
	}
	for _, e := range op.Queued {
		if !recipients[namedBy(e)] && (version < store.FormatQueueSharing || !recipients[e.Address]) && (e.Account == 0 || !accounts[e.Account]) {
			queued = append(queued, e)
		}
	}
	return targets, queued
}

// noteWaiting adds to those who have the message one for whom it waits. Since version 4 he is known by himself, too: others behind the same name may
// miss it.
func (b *batch) noteWaiting(r *storepb.Resend, e *storepb.QueueEntry) {
	r.Recipients = append(r.Recipients, namedBy(e))
	if b.cmd.Version < store.FormatQueueSharing {
		return
	}
	r.Recipients = append(r.Recipients, e.Address)
	if e.Account != 0 {
		r.Accounts = append(r.Accounts, e.Account)
	}
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, x := range list {
		set[x] = true
	}
	return set
}

// namedBy is the recipient, as the client named it, that an entry is for.
func namedBy(e *storepb.QueueEntry) string {
	if e.Original != "" {
		return e.Original
	}
	return e.Address
}
