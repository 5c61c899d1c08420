package repository

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// TrackingSource is a Source from which a backup can copy just the changes of the state. Reads of
// its view are paced by Config.Pacer.
type TrackingSource interface {
	Source
	// StateView returns the node's present state.
	StateView() (*state.View, error)
}

// copyState writes a base or a delta, and lists the bodies that the backup still needs.
func (t *taker) copyState(ctx context.Context) error {
	src, ok := t.src.(TrackingSource)
	if !ok {
		checkpoint, err := t.src.Checkpoint(ctx)
		if err != nil {
			return err
		}
		return t.copyBase(ctx, checkpoint)
	}
	v, err := src.StateView()
	if err != nil {
		return err
	}
	defer v.Close()
	if err := t.markPosition(v); err != nil {
		return err
	}
	delta, err := t.changesSinceNewest(ctx, v)
	if err != nil {
		return err
	}
	if delta == nil {
		return t.copyBase(ctx, t.paced(ctx, v.WriteCheckpoint))
	}
	if !t.earlier[0].hasRoomFor(delta, t.Taken) {
		return t.endChain(ctx, v, delta)
	}
	return t.copyDelta(ctx, v, delta)
}

func (t *taker) paced(ctx context.Context, write func(io.Writer) error) io.ReadCloser {
	return t.repo.cfg.Pacer.Reader(ctx, produce(write))
}

// markPosition lets the next backup continue this one, if the node tracks changes.
func (t *taker) markPosition(v *state.View) error {
	cluster, err := v.Cluster()
	if err != nil || cluster.Version < store.FormatBackupDeltas {
		return err
	}
	mark, err := v.Mark()
	if errors.Is(err, state.ErrNotTracked) {
		return nil
	}
	t.Version, t.Chain = cluster.Version, Chain{BaseTaken: t.Taken, Mark: mark, LastEmail: store.EmailID(cluster.NextEmail)}
	return err
}

// changesSinceNewest returns the changes since the newest backup, or nil if it cannot be continued.
// It does not go back to an older backup, so that a base follows any failed verification.
func (t *taker) changesSinceNewest(ctx context.Context, v *state.View) (*state.Delta, error) {
	if len(t.earlier) == 0 || t.Mark == (state.Mark{}) {
		return nil, nil
	}
	newest := t.earlier[0]
	if !newest.Good() || newest.checkRecord() != nil || newest.Mark == (state.Mark{}) || slices.ContainsFunc(newest.objects(), t.isBroken) {
		return nil, nil
	}
	delta, err := v.DeltaSince(newest.Mark)
	if err != nil {
		t.log.Info("copying the whole state for a backup", "pkg", "repository", "reason", err)
		return nil, ctx.Err()
	}
	return delta, nil
}

// copyBase takes the checkpoint over.
func (t *taker) copyBase(ctx context.Context, checkpoint io.ReadCloser) (err error) {
	defer checkpoint.Close()
	var cluster *storepb.ClusterRecord
	t.State, err = t.write(ctx, statesDir, func(w io.Writer) (err error) {
		t.wanted, cluster, err = t.repo.wantedBy(io.TeeReader(checkpoint, io.MultiWriter(w, (*byteCount)(&t.StateBytes))))
		return err
	})
	if err == nil {
		t.Version, t.Messages = cluster.Version, t.wanted.total
	}
	return err
}

// copyDelta makes the backup a continuation of the newest one.
func (t *taker) copyDelta(ctx context.Context, v *state.View, delta *state.Delta) (err error) {
	parent := t.earlier[0]
	d := Delta{Taken: t.Taken, Removed: delta.Removed}
	encoded := t.encode(ctx, delta)
	defer encoded.Close()
	d.Name, err = t.write(ctx, deltasDir, func(w io.Writer) (err error) {
		t.wanted, err = parent.wantedAfter(io.TeeReader(encoded, io.MultiWriter(w, (*byteCount)(&d.Bytes))))
		return err
	})
	if err == nil && t.comparisonIsDue(parent) {
		d.SHA256, err = t.digestOf(ctx, v)
	}
	t.State, t.BaseTaken, t.Deltas = parent.State, parent.BaseTaken, append(slices.Clip(parent.Deltas), d)
	t.StateBytes, t.Messages = parent.StateBytes+d.Bytes, parent.Messages+delta.Added-delta.Removed
	t.Packs, t.PackLists = slices.Clip(parent.Packs), slices.Clip(parent.PackLists)
	return err
}

// encode streams the changes since the newest backup.
func (t *taker) encode(ctx context.Context, delta *state.Delta) io.ReadCloser {
	return t.paced(ctx, func(w io.Writer) error {
		return backup.WithKeyStore(t.repo.cfg.Scratch, func(scratch kv.Store) error {
			return delta.Encode(w, state.DeltaOptions{Scratch: scratch, Emails: t.earlier[0].LostEmails, Pace: func(n int) error { return t.paceSorting(ctx, n) }})
		})
	})
}

// paceSorting also watches the scratch directory, which the sorted keys fill.
func (t *taker) paceSorting(ctx context.Context, n int) error {
	const checkEveryBytes = 4 << 20
	if t.uncheckedBytes += n; t.uncheckedBytes >= checkEveryBytes {
		t.uncheckedBytes = 0
		if err := backup.NeedRoom(t.repo.cfg.Scratch, 0); err != nil {
			return err
		}
	}
	return t.repo.cfg.Pacer.Wait(ctx, n)
}

// comparisonIsDue reports whether this backup is to be verified in full, and against the live state.
// It is a little early, so that it comes before Verify's own limit and both fall on one backup.
func (t *taker) comparisonIsDue(parent *Snapshot) bool {
	_, compared := parent.sinceComparison(parent.Deltas)
	every := t.repo.cfg.CompareEvery - t.repo.cfg.CompareEvery/16
	return t.Taken.Sub(compared) >= every || t.Taken.Sub(parent.ReadWhole).Abs() >= every
}

// digestOf reads the whole state.
func (t *taker) digestOf(ctx context.Context, v *state.View) ([]byte, error) {
	checkpoint, digest := t.paced(ctx, v.WriteCheckpoint), sha256.New()
	defer checkpoint.Close()
	_, err := io.Copy(digest, checkpoint)
	return digest.Sum(nil), err
}

type byteCount int64

func (c *byteCount) Write(p []byte) (int, error) {
	*c += byteCount(len(p))
	return len(p), nil
}
