package archiveadmin

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/retention"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// expiry is the progress of archive.keep.
type expiry struct {
	Day string `json:"day"` // of the last complete run, in UTC
	// From is the first entry that may still have a message. A legal hold keeps it from advancing, so
	// that the entry is looked at again after the release.
	From uint64 `json:"from"`
	retention.AgeClock
}

var expiryTable = record.Declare[expiry]("archive-expiry", record.OfSite, record.Transient)

// Tables lists the tables of this package.
var Tables = record.Tables{expiryTable, keyTable, headTable, signingTable}

func (s *Service) expireDaily(ctx context.Context) error {
	var keep time.Duration
	var progress record.Row[expiry]
	var cluster *storepb.ClusterRecord
	err := s.read(ctx, func(v *state.View) (err error) {
		if requireFormat(v) == nil {
			keep = setting(v, config.ArchiveKeep)
		}
		if cluster, err = v.Cluster(); err != nil {
			return err
		}
		progress, err = expiryTable.Get(v, record.Site, "")
		return err
	})
	if err == nil && keep == 0 && progress.Exists() { // so that an administrator can reset the AgeClock
		_, err = record.Commit(ctx, s.Store, expiryTable.Delete(record.Site, ""))
	}
	if err != nil || keep == 0 || progress.Value.Day == s.today() {
		return err
	}
	now, clock := s.Now(), progress.Value.AgeClock
	if clock.Clock.IsZero() {
		clock = retention.AgeClock{Clock: now, Tick: cluster.TicksMs}
	}
	cutoff := clock.SafeTime(cluster, now).Add(-keep)
	clock.Advance(cluster, now)
	from, err := s.expire(ctx, progress.Value.From, cutoff)
	if err == nil {
		_, err = record.Commit(ctx, s.Store, expiryTable.Put(record.Site, "", expiry{Day: s.today(), From: from, AgeClock: clock}))
	}
	return err
}

// expire erases the messages that were accepted until cutoff. It returns where the next run must begin.
func (s *Service) expire(ctx context.Context, from uint64, cutoff time.Time) (next uint64, err error) {
	allErased := true
	for next = from; ctx.Err() == nil; {
		b, err := s.expiredBatch(from, cutoff)
		if err != nil {
			return 0, err
		}
		erased, err := s.erase(ctx, b.numbers)
		if err != nil {
			return 0, err
		}
		if allErased = allErased && !b.skipped && erased == len(b.numbers); allErased {
			next = b.next
		}
		if from = b.next; b.last {
			return next, nil
		}
	}
	return 0, ctx.Err()
}

// batch is the work of one EraseArchive.
type batch struct {
	numbers []uint64
	next    uint64 // the first entry that was not looked at
	skipped bool   // it has passed an entry that keeps its message
	last    bool
}

func (s *Service) expiredBatch(from uint64, cutoff time.Time) (b batch, failed error) {
	v := s.Store.View()
	defer v.Close()
	now := s.Now()
	b = batch{next: from, last: true}
	err := v.ArchiveEntries(from, func(e *storepb.ArchiveEntry) bool {
		at := time.UnixMilli(e.UnixMs)
		// An entry from a node whose clock was far ahead must not stop the expiry of those after it.
		inFuture := at.After(now.Add(time.Hour))
		if !inFuture && at.After(cutoff) {
			return false
		}
		if len(e.Content.GetBodySha256()) > 0 {
			var held bool
			if held, failed = v.ArchiveUnderHold(e.Content); held || inFuture {
				b.skipped = true
			} else {
				b.numbers = append(b.numbers, e.Number)
			}
		}
		b.next = e.Number + 1
		b.last = b.next-from < state.MaxErased
		return b.last && failed == nil
	})
	return b, errors.Join(err, failed)
}

func (s *Service) erase(ctx context.Context, numbers []uint64) (erased int, err error) {
	if len(numbers) == 0 {
		return 0, nil
	}
	details := map[string]any{"first": numbers[0], "last": numbers[len(numbers)-1], "entries": len(numbers)}
	err = s.audited(ctx, "archive.expire", details, func() error {
		res, err := s.Store.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_EraseArchive{EraseArchive: &storepb.EraseArchive{Numbers: numbers, Reason: "expired: " + config.ArchiveKeep.Name}}
		})
		erased = int(res.GetCount())
		return err
	})
	s.Metrics.Expired.Add(float64(erased))
	return erased, err
}
