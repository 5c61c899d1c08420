package repository

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/store/state"
)

// endChain writes a base although the newest backup could be continued by delta. This is the last
// chance to compare that backup's deltas with the live state. The new base does not depend on them,
// so a failed comparison does not fail the backup.
func (t *taker) endChain(ctx context.Context, v *state.View, delta *state.Delta) error {
	live := sha256.New()
	err := t.copyBase(ctx, t.paced(ctx, func(w io.Writer) error { return v.WriteCheckpoint(io.MultiWriter(w, live)) }))
	if err != nil {
		return err
	}
	err = t.compareChain(ctx, delta, live.Sum(nil))
	if broken, ok := errors.AsType[damage](err); ok {
		t.log.Error("earlier backups failed verification", "pkg", "repository", "err", err)
		return noteDamage(ctx, t.earlier, broken)
	}
	if err != nil && ctx.Err() == nil {
		t.log.Warn("failed to compare earlier backups with the live state", "pkg", "repository", "err", err)
	}
	return ctx.Err()
}

// compareChain checks that the newest backup and delta add up to a checkpoint with the digest live.
func (t *taker) compareChain(ctx context.Context, delta *state.Delta, live []byte) error {
	newest := t.earlier[0]
	unproven, _ := newest.sinceComparison(newest.Deltas)
	if len(unproven) == 0 {
		return nil
	}
	chain, err := newest.openChain(ctx, t.repo.get)
	if err != nil {
		return err
	}
	defer chain.Close()
	encoded, merged := t.encode(ctx, delta), sha256.New()
	defer encoded.Close()
	if err := state.MergeDeltas(merged, chain, []io.Reader{encoded}); err != nil {
		return err
	}
	if !bytes.Equal(merged.Sum(nil), live) {
		return fmt.Errorf("the deltas do not add up to the node's state: %w", damage(deltaNames(unproven)))
	}
	return nil
}
