package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/objects"
)

// Retention says how many backups stay: the newest ones, and the last of each of the newest weeks and months that have one.
type Retention struct {
	Last, Weekly, Monthly int
	Zone                  *time.Location
}

// Mark sets Expired in a list that has the newest first. The newest and the newest good one always stay. One that never passed verification pushes
// no other out; one that was damaged later keeps its place, for most of it can still be read.
func (k Retention) Mark(list []admin.Backup) {
	good := slices.IndexFunc(list, admin.Backup.Good)
	last, weeks, months := map[int]bool{}, map[int]bool{}, map[int]bool{}
	for i, b := range list {
		stays := i == 0 || i == good || good < 0 && i < k.Last
		if !b.Verified.IsZero() {
			at := b.Taken.In(k.Zone)
			year, week := at.ISOWeek()
			stays = cmp.Or(stays, firstOf(last, i, k.Last), firstOf(weeks, year*100+week, k.Weekly), firstOf(months, at.Year()*100+int(at.Month()), k.Monthly))
		}
		list[i].Expired = !stays
	}
}

// firstOf takes a period that has no backup yet, while there is room for one.
func firstOf(taken map[int]bool, period, most int) bool {
	if taken[period] || len(taken) >= most {
		return false
	}
	taken[period] = true
	return true
}

// Prune removes expired backups, and then all objects that no other backup needs. It writes nothing,
// so it works at a full target. It stops with objects.ErrDenied at the first object that it may not
// delete. freedBytes is the size of the deleted objects, which a versioned bucket still keeps.
func (r *Repository) Prune(ctx context.Context, keep Retention) (pruned int, freedBytes int64, err error) {
	if err := r.stillOwned(ctx); err != nil {
		return 0, 0, err
	}
	all, err := r.inspected(ctx)
	if err != nil || len(all) == 0 { // a share that is away for a moment looks empty, and then no pack would seem to be needed
		return 0, 0, err
	}
	list := summaries(all)
	keep.Mark(list)
	for i, s := range all {
		if !list[i].Expired && s.State == "" {
			return 0, 0, fmt.Errorf("create a new backup before pruning: %w", damage{snapshotsDir + s.ID})
		}
	}
	var denied error
	needed := map[string]bool{}
	for i, s := range slices.Backward(all) { // the locks of the oldest objects expire first
		if list[i].Expired && denied == nil {
			if denied = s.remove(ctx); denied == nil {
				pruned++
				continue
			}
			if !errors.Is(denied, objects.ErrDenied) {
				return pruned, 0, denied
			}
		}
		for _, name := range slices.Concat(s.stateObjects(), s.PackLists) {
			needed[name] = true
		}
		for _, pack := range s.Packs {
			needed[pack], needed[indexOf(pack)] = true, true
		}
	}
	freedBytes, err = r.sweep(ctx, needed)
	return pruned, freedBytes, cmp.Or(err, denied)
}

// remove deletes the snapshot's record. The latest revision goes last, so that it counts until then.
func (s *Snapshot) remove(ctx context.Context) error {
	for revision := range s.revision + 1 {
		if err := s.repo.remove(ctx, revisionName(snapshotsDir+s.ID, revision)); err != nil {
			return err
		}
	}
	return nil
}

// stillOwned fails if another cluster has adopted the repository since it was opened, which Fence cannot know.
func (r *Repository) stillOwned(ctx context.Context) error {
	now, err := Open(ctx, r.cfg)
	if err != nil {
		return err
	}
	return now.OwnedBy(r.label.Owner)
}

// sweep takes indexes first: no backup builds on a pack without one, even if this writer stalls and removes the pack much later.
func (r *Repository) sweep(ctx context.Context, needed map[string]bool) (freedBytes int64, err error) {
	for _, dir := range []string{indexesDir, packsDir, statesDir, deltasDir, listsDir, snapshotsDir} {
		there, err := r.list(ctx, dir)
		if err != nil {
			return freedBytes, err
		}
		for name, size := range there {
			if needed[name] || !objectName().MatchString(name) && !strings.Contains(name, objects.Unfinished) {
				continue
			}
			if err := r.remove(ctx, name); err != nil {
				return freedBytes, err
			}
			freedBytes += size
		}
	}
	return freedBytes, nil
}
