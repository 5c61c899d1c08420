package repository

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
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

// SelectiveSource is a Source that need not search all its bodies to tell which of a few are lost.
type SelectiveSource interface {
	// LostAmong is Lost, but may leave out the bodies that are not among ids.
	LostAmong(ctx context.Context, ids iter.Seq[store.BodyID]) ([]store.BodyID, error)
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
		t.discardMetadata(ctx)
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

	metadata []string // the base or delta, and the pack list, that this backup has uploaded
	dropped  []string // packs that have wanted bodies, but too few to be worth sharing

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
	return t.writePackList(ctx)
}

// discardMetadata deletes what a failed backup has uploaded, except the packs, which the next
// attempt uses. Pruning would do it too, but runs only after a backup has succeeded.
func (t *taker) discardMetadata(ctx context.Context) {
	for _, name := range t.metadata {
		if err := t.repo.remove(ctx, name); err != nil && ctx.Err() == nil {
			t.log.Warn("failed to delete an object of a failed backup", "pkg", "repository", "object", name, "err", err)
		}
	}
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
	lost, err := t.askLost(ctx)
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

// askLost returns the bodies that the source cannot supply. A delta wants few, and asks only for those.
func (t *taker) askLost(ctx context.Context) ([]store.BodyID, error) {
	if src, ok := t.src.(SelectiveSource); ok && len(t.Deltas) > 0 {
		return src.LostAmong(ctx, t.wanted.eachMissing)
	}
	return t.src.Lost(ctx)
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
func (t *taker) write(ctx context.Context, dirOrName string, fill func(io.Writer) error) (string, error) {
	d, err := t.repo.newDraft()
	if err != nil {
		return "", err
	}
	defer d.file.Close()
	if err := fill(d); err != nil {
		return "", err
	}
	name, size, err := t.repo.put(ctx, dirOrName, d)
	if name != "" && slices.Contains([]string{statesDir, deltasDir, listsDir}, dirOrName) {
		t.metadata = append(t.metadata, name)
	}
	t.AddedBytes += size
	t.stored[name] = size
	return name, err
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

// writePack writes a pack of the next bodies, unless it turns out that none has to be copied.
func (t *taker) writePack(ctx context.Context, spool *os.File) error {
	buffer := make([]byte, 32<<10)
	e, ok, err := t.spoolNext(ctx, spool, buffer)
	if !ok {
		return err
	}
	var index bytes.Buffer
	pack, err := t.write(ctx, packsDir, func(w io.Writer) (err error) {
		for size := int64(0); ok; {
			if _, err := io.MultiWriter(w, &index).Write(e.encode()); err != nil {
				return err
			}
			if _, err := io.CopyBuffer(w, io.NewSectionReader(spool, 0, e.sizeBytes), buffer); err != nil {
				return err
			}
			t.wanted.tick(e)
			if size += e.sizeBytes; size >= t.repo.cfg.PackBytes {
				break
			}
			e, ok, err = t.spoolNext(ctx, spool, buffer)
		}
		return err
	})
	if err != nil {
		return err
	}
	t.Packs = append(t.Packs, pack)
	_, err = t.write(ctx, indexOf(pack), func(w io.Writer) error { _, err := index.WriteTo(w); return err })
	return err
}

// spoolNext reads the next body that has to be copied, and reports whether there was one. If the
// source fails, as it does for tiered bodies while the object store is down, the backup falls back
// on the packs that it meant to drop.
func (t *taker) spoolNext(ctx context.Context, spool *os.File, buffer []byte) (e entry, ok bool, err error) {
	for t.more() {
		e, err = t.spoolBody(ctx, t.next.body, spool, buffer)
		if err == nil || len(t.dropped) == 0 || ctx.Err() != nil {
			return e, err == nil, err
		}
		t.log.Warn("failed to read a message for a backup; keeping the packs of mostly deleted mail", "pkg", "repository", "err", err)
		if err := t.shareDropped(ctx); err != nil {
			return e, false, err
		}
	}
	return e, false, nil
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
