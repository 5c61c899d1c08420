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
	t := &taker{src: src, lost: map[store.BodyID]bool{}, sizes: map[string]int64{},
		Snapshot: &Snapshot{Backup: admin.Backup{ID: now.Format(idLayout), Taken: now}, Version: state.CommandVersion, repo: r}}
	if err := backup.Holding(ctx, src, log, func(ctx context.Context) error { return t.copy(ctx, earlier) }); err != nil {
		return nil, err
	}
	return t.Snapshot, t.save(ctx)
}

type taker struct {
	*Snapshot
	src    Source
	wanted *wanted
	lost   map[store.BodyID]bool
	sizes  map[string]int64 // of the objects that it uses
	next   int              // in wanted.ids
}

func (t *taker) copy(ctx context.Context, earlier []*Snapshot) error {
	if err := t.copyState(ctx); err != nil {
		return fmt.Errorf("copy the state: %w", err)
	}
	lost, err := t.src.Lost(ctx)
	if err != nil {
		return err
	}
	for _, id := range lost {
		t.lost[id] = true
	}
	if err := t.sharePacks(ctx, earlier); err != nil {
		return err
	}
	spool, err := backup.Scratch(t.repo.cfg.Scratch)
	if err != nil {
		return err
	}
	defer spool.Close()
	for t.more() {
		if err := t.writePack(ctx, spool); err != nil {
			return fmt.Errorf("copy the messages: %w", err)
		}
	}
	t.Messages, t.Lost = int64(len(t.wanted.ids)), t.wanted.left
	for _, name := range append(slices.Clip(t.Packs), t.State) {
		t.Sizes = append(t.Sizes, t.sizes[name])
	}
	return nil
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
	t.sizes[name] = size
	return name, err
}

func (t *taker) copyState(ctx context.Context) (err error) {
	t.State, err = t.write(ctx, statesDir, func(w io.Writer) error {
		checkpoint, err := t.src.Checkpoint(ctx)
		if err != nil {
			return err
		}
		defer checkpoint.Close()
		t.wanted, err = wantedBy(io.TeeReader(checkpoint, io.MultiWriter(w, (*byteCount)(&t.StateBytes))))
		return err
	})
	return err
}

type byteCount int64

func (c *byteCount) Write(p []byte) (int, error) {
	*c += byteCount(len(p))
	return len(p), nil
}

// sharePacks takes in the packs that are there and worth it, also those of a backup that was cut off.
func (t *taker) sharePacks(ctx context.Context, earlier []*Snapshot) error {
	there, err := t.repo.objects.List(ctx, packsDir)
	if err != nil {
		return err
	}
	for _, s := range earlier {
		for _, name := range slices.Concat(s.Broken, s.incomplete(there, s.Packs)) {
			delete(there, name)
		}
	}
	for _, pack := range slices.Sorted(maps.Keys(there)) {
		entries, err := t.repo.readIndex(ctx, pack)
		if err != nil {
			return err
		}
		if objectName.MatchString(pack) && t.worthSharing(entries) {
			t.Packs, t.sizes[pack] = append(t.Packs, pack), there[pack]
			t.wanted.tick(entries...)
		}
	}
	return nil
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
	for ; t.next < len(t.wanted.ids); t.next++ {
		if !t.wanted.found[t.next] && !t.lost[t.wanted.ids[t.next]] {
			return true
		}
	}
	return false
}

func (t *taker) writePack(ctx context.Context, spool *os.File) error {
	var index bytes.Buffer
	pack, err := t.write(ctx, packsDir, func(w io.Writer) error {
		buffer := make([]byte, 32<<10)
		for size := int64(0); size < t.repo.cfg.PackBytes && t.more(); {
			e, err := t.spoolBody(ctx, t.wanted.ids[t.next], spool, buffer)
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
