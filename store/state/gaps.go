package state

import (
	"fmt"
	"math"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A new cluster skips the numbers that its former cluster may have issued after the state was
// copied. Clients remember those UIDs and ids, so they must never come to mean something else. JMAP
// states need no gap, because they contain the cluster's identity.

const (
	// gap is the least that is skipped of every counter.
	gap = 1 << 20
	// wideGap is what a promotion skips of the 64-bit counters. It covers months of a stale replica,
	// or of two sites that both accept mail.
	wideGap = 1 << 32

	// UIDs have only 32 bits, so a promotion skips uidsPerSecond for the age of the recovery point,
	// up to maxAgeUIDs.
	uidsPerSecond = 16
	maxAgeUIDs    = 1 << 26

	// Two copies of one cluster may be promoted one after the other, and neither knows what the other
	// has issued. A promotion therefore also raises the counters to the clock: UIDs by one for each
	// second since clockStart, and the 64-bit counters by idsPerSecond.
	clockStart   = 1_767_225_600 // 2026-01-01
	idsPerSecond = 1 << 12

	// maxUIDNext leaves a mailbox room to grow. Beyond it the mailbox gets a new UIDVALIDITY.
	maxUIDNext = 1<<31 + 1<<30
)

// gaps computes the counters of a new cluster. The zero value skips gap of each.
type gaps struct {
	nowUnix    int64 // of a promotion
	ageSeconds int64 // of its recovery point
}

func (g gaps) clock() uint64 { return uint64(max(0, min(g.nowUnix, latestClock)-clockStart)) }

func (g gaps) id(n uint64) uint64 {
	if g.nowUnix == 0 {
		return n + gap
	}
	return max(n, g.clock()*idsPerSecond) + wideGap
}

func (g gaps) uid(next uint32) uint64 {
	if g.nowUnix == 0 {
		return uint64(next) + gap
	}
	// The clock starts at maxAgeUIDs, or a stale copy could skip further than one promoted after it.
	return max(uint64(next)+uint64(min(max(0, g.ageSeconds)*uidsPerSecond, maxAgeUIDs)), maxAgeUIDs+g.clock()) + gap
}

// uidValidity starts from the clock, because the former cluster's values follow the clock too.
func (g gaps) uidValidity(last uint32) uint32 {
	if last >= latestClock {
		return last
	}
	return max(last, uint32(min(g.nowUnix, latestClock))) + gap
}

// leaveGaps raises the counters of the cluster and of each mailbox. It reads no message.
func (b *batch) leaveGaps(g gaps) error {
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	cr.NextAccount += gap
	cr.NextMailbox, cr.NextEmail, cr.NextQueued = g.id(cr.NextMailbox), g.id(cr.NextEmail), g.id(cr.NextQueued)
	cr.NextUidValidity = g.uidValidity(cr.NextUidValidity)
	// The keys come from the store, because the batch changes meanwhile. It may hold newer records.
	err = each(b.m.db, key(tabMailbox), func(rest, _ []byte) (bool, error) {
		mb := &storepb.Mailbox{}
		if err := must(b, key(tabMailbox, rest), mb); err != nil {
			return false, fmt.Errorf("read a mailbox: %w", err)
		}
		g.raise(cr, mb)
		return true, b.save(key(tabMailbox, rest), mb)
	})
	if err != nil {
		return err
	}
	return b.saveCluster(cr)
}

func (g gaps) raise(cr *storepb.ClusterRecord, mb *storepb.Mailbox) {
	if next := g.uid(mb.UidNext); next <= maxUIDNext {
		mb.Forgotten += uint32(next) - mb.UidNext // skipped UIDs have no expunge notes
		mb.UidNext = uint32(next)
	} else if cr.NextUidValidity < math.MaxUint32 {
		cr.NextUidValidity++
		mb.UidValidity = cr.NextUidValidity
	}
	mb.HighestModseq = g.id(mb.HighestModseq)
	if cr.Version >= store.FormatRoles { // older versions would ignore it
		mb.ResyncModseq = mb.HighestModseq
	}
}
