package repository

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
)

// idLayout makes an id of a time. Ids sort as their times do.
const idLayout = "20060102T150405.000Z"

// TimeOf reads a backup's id.
func TimeOf(id string) (time.Time, error) { return time.Parse(idLayout, id) }

// Snapshot is one backup in a repository. It is a backup.Reader.
type Snapshot struct {
	admin.Backup
	Chain
	Version    uint32    `json:"version"`     // the data format that a binary must know to restore it
	State      string    `json:"state"`       // a checkpoint, which is the base of Deltas
	StateBytes int64     `json:"state_bytes"` // of State and Deltas, before compression
	Packs      []string  `json:"packs"`
	ReadWhole  time.Time `json:"read_whole,omitzero"` // each of its packs was read then or later
	Broken     []string  `json:"broken,omitempty"`    // its objects that are damaged
	// Sizes are the stored sizes of Packs, followed by those of State and Deltas. Older versions omit them.
	Sizes []int64 `json:"sizes,omitempty"`

	repo       *Repository
	revision   int
	rehearsed  int64  // bodies that the last Verify has read
	brokenList string // one of PackLists that was found damaged when the record was loaded
}

// record is a Snapshot as it is stored. With PackLists, it omits Packs and their Sizes, and has its
// State in Base. Version 0.2.0 would delete the packs that it does not see, but it refuses to prune
// while it keeps a backup without a State.
type record struct {
	Snapshot
	Base string `json:"base,omitempty"`
}

// envelope sums the bytes, not the fields, so that later programs can add some.
type envelope struct {
	Snapshot json.RawMessage `json:"snapshot"`
	SHA256   []byte          `json:"sha256"`
}

func (s *Snapshot) save(ctx context.Context) error {
	stored := record{Snapshot: *s}
	if len(s.PackLists) > 0 {
		stored.Base, stored.State, stored.Packs, stored.Sizes = s.State, "", nil, s.Sizes[len(s.Packs):]
	}
	raw, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(raw)
	return s.repo.revise(ctx, snapshotsDir+s.ID, &s.revision, envelope{raw, sum[:]})
}

func (s *Snapshot) load(ctx context.Context, c *cache) error {
	var e envelope
	err := s.repo.reread(ctx, func() error {
		name := revisionName(snapshotsDir+s.ID, s.revision)
		err := s.repo.getJSON(ctx, name, &e)
		if sum := sha256.Sum256(e.Snapshot); err == nil && !bytes.Equal(sum[:], e.SHA256) {
			return damage{name}
		}
		return err
	})
	if s.Damaged = errors.Is(err, backup.ErrDamaged); s.Damaged {
		return nil
	}
	if err != nil {
		return err
	}
	stored := record{Snapshot: *s}
	if err := json.Unmarshal(e.Snapshot, &stored); err != nil {
		return err
	}
	if *s = stored.Snapshot; len(s.PackLists) == 0 {
		return nil
	}
	s.State = stored.Base
	return s.resolvePacks(ctx, c)
}

// snapshots come newest first. One whose record is damaged has no State.
func (r *Repository) snapshots(ctx context.Context) (all []*Snapshot, err error) {
	there, err := r.objects.List(ctx, snapshotsDir)
	revisions, names, c := latestRevisions(there), map[string]string{}, r.cache()
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(revisions))) {
		id := strings.TrimPrefix(name, snapshotsDir)
		taken, err := TimeOf(id)
		if err != nil {
			continue
		}
		object := revisionName(name, revisions[name])
		s, ok := c.records[object] // a copy, which the caller may change
		if !ok {
			s = Snapshot{Backup: admin.Backup{ID: id, Taken: taken}, repo: r, revision: revisions[name]}
			if err := s.load(ctx, c); err != nil {
				return nil, err
			}
			share(names, s.Packs)
			c.records[object] = s
		}
		all = append(all, &s)
	}
	return all, err
}

// share makes equal names use the same memory. Backups name nearly the same packs, and very many.
func share(known map[string]string, names []string) {
	for i, name := range names {
		if same, ok := known[name]; ok {
			names[i] = same
		} else {
			known[name] = name
		}
	}
}

// List returns all backups, newest first. A backup that lacks one of its objects is damaged.
func (r *Repository) List(ctx context.Context) ([]admin.Backup, error) {
	all, err := r.inspected(ctx)
	return summaries(all), err
}

func summaries(all []*Snapshot) []admin.Backup {
	list := make([]admin.Backup, len(all))
	for i, s := range all {
		list[i] = s.Backup
	}
	return list
}

// Find gives the newest backup that was not taken after asOf; for the zero time, the newest. store.ErrNotFound.
func (r *Repository) Find(ctx context.Context, asOf time.Time) (*Snapshot, error) {
	all, err := r.snapshots(ctx)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, store.Errorf(store.ErrNotFound, "%s contains no completed backup", r.cfg.Location)
	}
	for _, s := range all {
		if asOf.IsZero() || !s.Taken.After(asOf) {
			return s, nil
		}
	}
	return nil, backup.NoneSoOld(all[len(all)-1].Taken)
}

// FindToRestore is Find, but gives a backup that failed its verification only for its very time. It takes no older one by itself, which would lose
// mail without a word. backup.ErrDamaged.
func (r *Repository) FindToRestore(ctx context.Context, asOf time.Time) (*Snapshot, error) {
	s, err := r.Find(ctx, asOf)
	if err != nil || !s.Damaged || asOf.Equal(s.Taken) {
		return s, err
	}
	all, err := r.snapshots(ctx)
	if err != nil {
		return nil, err
	}
	other := "no earlier backup has passed verification"
	if i := slices.IndexFunc(all, func(x *Snapshot) bool { return x.Good() && x.Taken.Before(s.Taken) }); i >= 0 {
		other = "--as-of " + all[i].ID + " selects the last verified backup"
	}
	return nil, fmt.Errorf("%w: %s failed verification; %s, and --as-of %s tries the damaged backup anyway", backup.ErrDamaged, s.ID, other, s.ID)
}

// OpenState implements backup.Reader.
func (s *Snapshot) OpenState(ctx context.Context) (io.ReadCloser, error) {
	if err := s.checkState(); err != nil {
		return nil, err
	}
	return s.openChain(ctx, s.repo.get)
}

// checkState fails if the state cannot be restored by this binary or on this disk.
func (s *Snapshot) checkState() error {
	if err := s.checkRecord(); err != nil {
		return err
	}
	return backup.NeedRoom(s.repo.cfg.Scratch, 2*s.StateBytes)
}

// checkRecord fails if this binary cannot use the backup's record.
func (s *Snapshot) checkRecord() error {
	if slices.ContainsFunc(s.stateObjects(), func(name string) bool { return !objectName().MatchString(name) }) {
		return damage{snapshotsDir + s.ID}
	}
	if s.Version > state.CommandVersion {
		return fmt.Errorf("backup %s requires a newer binary: %w", s.ID, backup.ErrVersion)
	}
	// An older binary that notes damage in a record drops the fields that it does not know. Without
	// its deltas, the base would pass for the state of a later day.
	if s.Version >= store.FormatBackupDeltas && len(s.Sizes) != len(s.Packs)+1+len(s.Deltas) {
		return damage{snapshotsDir + s.ID}
	}
	return nil
}

// EachBody implements backup.Reader. It tells of damaged packs when it has read the others.
func (s *Snapshot) EachBody(ctx context.Context, ids backup.IDs, put backup.PutBody) error {
	return s.EachListedBody(ctx, func(add func(store.BodyID) error) error {
		for _, id := range ids {
			if err := add(id); err != nil {
				return err
			}
		}
		return nil
	}, put)
}

// EachListedBody implements backup.ListReader.
func (s *Snapshot) EachListedBody(ctx context.Context, list backup.BodyList, put backup.PutBody) error {
	w, err := want(s.repo.cfg.Scratch, func(add state.EmailFunc) error {
		return list(func(id store.BodyID) error { return add(0, id) })
	})
	if err != nil {
		return err
	}
	err = s.eachPack(func(pack string) error { return s.repo.readPackIfWanted(ctx, pack, w, put) })
	return cmp.Or(w.close(), err)
}

// eachPack goes on after damage, and ends at any other error.
func (s *Snapshot) eachPack(f func(pack string) error) error {
	var broken damage
	for _, pack := range s.Packs {
		if !objectName().MatchString(pack) {
			return damage{snapshotsDir + s.ID}
		}
		if err := f(pack); errors.Is(err, backup.ErrDamaged) || errors.Is(err, blob.ErrCorrupt) {
			broken = append(broken, pack)
		} else if err != nil {
			return err
		}
	}
	return broken.orNil()
}
