package repository

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Source is the node at which a backup is made.
type Source interface {
	backup.StateSource
	// OpenBody reads a container. When it fails with blob.ErrCorrupt, the next call reads another node's copy.
	OpenBody(context.Context, store.BodyID) (io.ReadCloser, int64, error)
}

// readAttempts is how often a body is asked for.
const readAttempts = 4

// Take adds a backup, which is not verified yet.
func (r *Repository) Take(ctx context.Context, src Source, now time.Time, log *slog.Logger) (*Snapshot, error) {
	earlier, err := r.snapshots(ctx)
	if err != nil {
		return nil, err
	}
	now = now.UTC().Truncate(time.Millisecond)
	if len(earlier) > 0 && !now.After(earlier[0].Taken) { // whatever the clocks say, the newest must not be pruned as the oldest
		now = earlier[0].Taken.Add(time.Millisecond)
	}
	t := &taker{src: src, earlier: earlier, log: log, lost: map[store.BodyID]bool{}, broken: map[string]bool{},
		Snapshot: &Snapshot{Backup: admin.Backup{ID: now.Format(idLayout), Taken: now}, repo: r}}
	if err := backup.Holding(ctx, src, log, t.copy); err != nil {
		return nil, err
	}
	return t.Snapshot, t.save(ctx)
}

type taker struct {
	*Snapshot
	src     Source
	log     *slog.Logger
	earlier []*Snapshot      // newest first
	stored  map[string]int64 // the sizes of the objects at the target
	broken  map[string]bool  // objects that are known to be damaged
	lost    map[store.BodyID]bool
	wanted  *wanted        // with a delta, only the bodies that the previous backup lacks
	next    *missingCursor // in wanted

	uncheckedBytes int // of paceSorting
}

func (t *taker) copy(ctx context.Context) (err error) {
	if err := t.takeStock(ctx); err != nil {
		return err
	}
	err = t.copyState(ctx)
	if t.wanted != nil {
		defer func() { err = errors.Join(err, t.wanted.close()) }()
	}
	if err != nil {
		return fmt.Errorf("copy the state: %w", err)
	}
	if err := t.copyBodies(ctx); err != nil {
		return err
	}
	t.noteLost()
	for _, name := range t.objects() {
		t.Sizes = append(t.Sizes, t.stored[name])
	}
	return nil
}

// takeStock finds out which objects the target has, and which of them are damaged.
func (t *taker) takeStock(ctx context.Context) (err error) {
	if t.stored, err = t.repo.storedSizes(ctx); err != nil {
		return err
	}
	for _, s := range t.earlier {
		for _, name := range slices.Concat(s.Broken, s.incomplete(t.stored, s.objects())) {
			t.broken[name] = true
		}
	}
	return nil
}

func (t *taker) isBroken(name string) bool { return t.broken[name] }

// copyBodies copies in order of arrival, which is how nodes and the object-store tier keep bodies.
func (t *taker) copyBodies(ctx context.Context) error {
	lost, err := t.src.Lost(ctx)
	if err != nil {
		return err
	}
	for _, id := range lost {
		t.lost[id] = true
	}
	if err := t.sharePacks(ctx); err != nil {
		return err
	}
	spool, err := backup.Scratch(t.repo.cfg.Scratch)
	if err != nil {
		return err
	}
	defer spool.Close()
	for t.next = t.wanted.missing(); t.more(); {
		if err := t.writePack(ctx, spool); err != nil {
			return fmt.Errorf("copy the messages: %w", err)
		}
	}
	return nil
}

// noteLost records the bodies that the backup lacks, so that the next one tries them again.
func (t *taker) noteLost() {
	if t.Lost = t.wanted.left; t.Lost > maxLostEmails {
		t.Mark = state.Mark{}
	}
	for c := t.wanted.missing(); t.Lost > 0 && t.Mark != (state.Mark{}) && c.more(); c.skip() {
		t.LostEmails = append(t.LostEmails, c.email)
	}
}

// write makes an object of what fill writes.
func (t *taker) write(ctx context.Context, name string, fill func(io.Writer) error) (string, error) {
	d, err := t.repo.newDraft()
	if err != nil {
		return "", err
	}
	defer d.file.Close()
	if err := fill(d); err != nil {
		return "", err
	}
	name, size, err := t.repo.put(ctx, name, d)
	t.AddedBytes += size
	t.stored[name] = size
	return name, err
}

// sharePacks takes in the packs that are there and worth it, also those of a backup that was cut off.
func (t *taker) sharePacks(ctx context.Context) error {
	for _, pack := range t.candidatePacks() {
		entries, err := t.repo.readIndex(ctx, pack)
		if err != nil {
			return err
		}
		if t.worthSharing(entries) {
			t.Packs = append(t.Packs, pack)
			t.wanted.tick(entries...)
		}
	}
	return nil
}

// candidatePacks returns the packs that may have wanted bodies. A backup with a delta keeps the packs
// of the previous one without reading their indexes, and looks only at those that no backup names.
func (t *taker) candidatePacks() []string {
	packs := maps.Clone(t.stored)
	maps.DeleteFunc(packs, func(name string, _ int64) bool {
		return !strings.HasPrefix(name, packsDir) || !objectName.MatchString(name) || t.broken[name]
	})
	if len(t.Deltas) > 0 {
		for _, s := range t.earlier {
			for _, pack := range s.Packs {
				delete(packs, pack)
			}
		}
	}
	return slices.Sorted(maps.Keys(packs))
}

// worthSharing is false for a pack that is mostly deleted mail. The rest is copied anew, so that the pack goes with the last backup that names it.
func (t *taker) worthSharing(entries []entry) bool {
	var live, all int64
	for _, e := range entries {
		all += e.sizeBytes
		if !t.wanted.lacks(e) {
			continue
		}
		if t.lost[e.id] {
			return true // it has the last copy
		}
		live += e.sizeBytes
	}
	return 2*live > all
}

// more moves on to the next body that has to be copied.
func (t *taker) more() bool {
	for t.next.more() {
		if !t.lost[t.next.body] {
			return true
		}
		t.next.skip()
	}
	return false
}

func (t *taker) writePack(ctx context.Context, spool *os.File) error {
	var index bytes.Buffer
	pack, err := t.write(ctx, packsDir, func(w io.Writer) error {
		buffer := make([]byte, 32<<10)
		for size := int64(0); size < t.repo.cfg.PackBytes && t.more(); {
			e, err := t.spoolBody(ctx, t.next.body, spool, buffer)
			if err != nil {
				return err
			}
			if _, err := io.MultiWriter(w, &index).Write(e.encode()); err != nil {
				return err
			}
			if _, err := io.CopyBuffer(w, io.NewSectionReader(spool, 0, e.sizeBytes), buffer); err != nil {
				return err
			}
			size += e.sizeBytes
			t.wanted.tick(e)
		}
		return nil
	})
	if err != nil {
		return err
	}
	t.Packs = append(t.Packs, pack)
	_, err = t.write(ctx, indexOf(pack), func(w io.Writer) error { _, err := index.WriteTo(w); return err })
	return err
}

// spoolBody keeps a body out of the pack until its end, where a corrupt copy shows.
func (t *taker) spoolBody(ctx context.Context, id store.BodyID, spool *os.File, buffer []byte) (e entry, err error) {
	e.id = id
	for range readAttempts {
		var encoded io.ReadCloser
		if encoded, _, err = t.src.OpenBody(ctx, id); err != nil {
			continue
		}
		e.sizeBytes, err = io.CopyBuffer(io.NewOffsetWriter(spool, 0), encoded, buffer)
		if err = errors.Join(err, encoded.Close()); err == nil {
			return e, ctx.Err()
		}
	}
	return e, fmt.Errorf("read body %v: %w", id, err)
}
