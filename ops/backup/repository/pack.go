package repository

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// entry stands before each body of a pack.
type entry struct {
	id        store.BodyID
	sizeBytes int64
}

func (e entry) encode() []byte { return binary.BigEndian.AppendUint64(e.id[:], uint64(e.sizeBytes)) }

func eachEntry(in io.Reader, f func(entry) error) error {
	var raw [store.BodyIDBytes + 8]byte
	for {
		if _, err := io.ReadFull(in, raw[:]); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := f(entry{store.BodyID(raw[:]), int64(binary.BigEndian.Uint64(raw[store.BodyIDBytes:]))}); err != nil {
			return err
		}
	}
}

func indexOf(pack string) string { return indexesDir + strings.TrimPrefix(pack, packsDir) }

const maxIndexBytes = 64 << 20

// readIndex returns nothing for an index that is missing or damaged, which zstd's checksum tells.
// A failed download is an error: the pack may hold the last copy of a body.
func (r *Repository) readIndex(ctx context.Context, pack string) (entries []entry, err error) {
	err = r.reread(ctx, func() error {
		content, err := r.objects.Get(ctx, indexOf(pack))
		if err != nil {
			return err
		}
		defer content.Close()
		stored, err := io.ReadAll(io.LimitReader(content, maxIndexBytes))
		if err != nil {
			return fmt.Errorf("read %s: %w", indexOf(pack), err)
		}
		if entries, err = r.decodeIndex(ctx, stored); err != nil {
			return damage{indexOf(pack)}
		}
		return nil
	})
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, backup.ErrDamaged) {
		return nil, ctx.Err()
	}
	return entries, err
}

func (r *Repository) decodeIndex(ctx context.Context, stored []byte) (entries []entry, err error) {
	in, err := r.decode(ctx, io.NopCloser(bytes.NewReader(stored)))
	if err != nil {
		return nil, err
	}
	defer in.Close()
	err = eachEntry(bufio.NewReader(io.LimitReader(in, maxIndexBytes)), func(e entry) error { entries = append(entries, e); return nil })
	return entries, err
}

// scanPack is readIndex for a pack without a usable index. It returns nothing for a damaged pack.
func (r *Repository) scanPack(ctx context.Context, pack string) (entries []entry, err error) {
	err = r.eachInPack(ctx, pack, func(e entry, _ io.Reader) error { entries = append(entries, e); return nil })
	if errors.Is(err, backup.ErrDamaged) {
		return nil, nil
	}
	return entries, err
}

// readPack hands over the bodies of a pack that are still wanted.
func (r *Repository) readPack(ctx context.Context, pack string, w *wanted, put backup.PutBody) error {
	return r.eachInPack(ctx, pack, func(e entry, encoded io.Reader) error {
		if !w.lacks(e) {
			return nil
		}
		if err := cmp.Or(r.cfg.Pacer.Wait(ctx, backup.MessageCost), put(e.id, encoded, e.sizeBytes)); err != nil {
			return fmt.Errorf("body %v: %w", e.id, err)
		}
		w.tick(e)
		return nil
	})
}

// eachInPack calls f for each body of a pack. f need not read the container.
func (r *Repository) eachInPack(ctx context.Context, pack string, f func(e entry, encoded io.Reader) error) error {
	content, err := r.get(ctx, pack)
	if err != nil {
		return err
	}
	defer content.Close()
	in := bufio.NewReaderSize(content, 64<<10)
	return eachEntry(in, func(e entry) error {
		encoded := io.LimitReader(in, e.sizeBytes)
		if err := f(e, encoded); err != nil {
			return err
		}
		_, err := io.Copy(io.Discard, encoded)
		return err
	})
}

// wantedBy reads a checkpoint to its end, and lists its bodies in order of arrival.
func (r *Repository) wantedBy(checkpoint io.Reader) (w *wanted, cluster *storepb.ClusterRecord, err error) {
	w, err = want(r.cfg.Scratch, func(add state.EmailFunc) (err error) {
		cluster, err = state.CheckpointEmails(checkpoint, add)
		return err
	})
	return w, cluster, err
}
