package repository

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/store"
)

// inspected returns the snapshots, newest first. It marks those as damaged whose state or packs are
// missing or have the wrong size. It lists these objects but does not read them.
func (r *Repository) inspected(ctx context.Context) ([]*Snapshot, error) {
	all, err := r.snapshots(ctx)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	sizes, err := r.storedSizes(ctx)
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		s.Damaged = s.Damaged || len(s.incomplete(sizes, s.objects())) > 0
	}
	return all, nil
}

// storedSizes lists the packs, states and deltas.
func (r *Repository) storedSizes(ctx context.Context) (map[string]int64, error) {
	sizes := map[string]int64{}
	for _, dir := range []string{packsDir, statesDir, deltasDir} {
		there, err := r.list(ctx, dir)
		if err != nil {
			return nil, err
		}
		maps.Copy(sizes, there)
	}
	return sizes, nil
}

// incomplete returns those of names that are not in a listing with the size that s recorded. names
// is s.Packs or s.objects().
func (s *Snapshot) incomplete(sizes map[string]int64, names []string) (bad []string) {
	for i, name := range names {
		size, ok := sizes[name]
		if !ok || size == 0 || len(s.Sizes) == len(s.Packs)+1+len(s.Deltas) && size != s.Sizes[i] {
			bad = append(bad, name)
		}
	}
	return bad
}

// Policy returns what the bucket does with objects on its own, as far as this Repository can tell
// from the bucket's settings and its requests so far.
func (r *Repository) Policy(ctx context.Context) objects.Policy {
	return objects.PolicyOf(ctx, r.objects)
}

// checkUnlabelled decides whether a location without a label may become a repository.
func (r *Repository) checkUnlabelled(ctx context.Context, adopt bool) error {
	if err := r.checkEmpty(ctx); err != nil {
		return err
	}
	there, err := r.objects.List(ctx, snapshotsDir)
	if err != nil || len(there) == 0 || adopt {
		return err
	}
	return store.Errorf(store.ErrInvalid,
		"%s contains backups, but %s, which names their cluster, is missing: if they belong to this cluster, add --adopt", r.cfg.Location, labelName)
}

// HasBackup reports whether the repository in a directory has the record of a backup.
func HasBackup(dir string, taken time.Time) bool {
	_, err := os.Stat(filepath.Join(dir, snapshotsDir, taken.UTC().Format(idLayout)))
	return !errors.Is(err, os.ErrNotExist)
}
