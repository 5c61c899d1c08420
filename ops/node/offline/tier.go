package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/ops/tier"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

type readCloser struct {
	io.Reader
	io.Closer
}

// openTier returns a reader of the object store that uses the stopped node's secrets key.
func (s *stoppedNode) openTier() *tier.Reader {
	dir := s.cfg.DataDir
	return tier.NewReader(tier.ReaderConfig{SpoolDir: dir,
		FreeBytes: func() (int64, error) {
			free, err := durable.FreeBytes(dir)
			return int64(min(free, math.MaxInt64)), err
		},
		Unseal: func(name string, sealed []byte) ([]byte, error) {
			key, err := seal.ReadFile(dir)
			if err != nil || key == nil {
				return nil, store.Errorf(store.ErrUnavailable, "%s in %s is missing or unreadable", seal.File, dir)
			}
			return key.Open(name, sealed)
		}})
}

// openTiered returns nil if a state does not locate the body in the object store.
func openTiered(ctx context.Context, m *state.Machine, from *tier.Reader, id store.BodyID) (replica.Container, error) {
	v := m.View()
	body, err := v.TieredBody(id)
	v.Close()
	if err != nil || body == nil {
		return nil, store.IgnoreNotFound(err)
	}
	return from.Open(ctx, body)
}

// openTieredBody reads the raw bytes of a single body from the object store.
func (s *stoppedNode) openTieredBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error) {
	from := s.openTier()
	defer from.Close()
	c, err := openTiered(ctx, s.machine, from, id)
	if err != nil {
		return nil, err
	}
	if c == nil {
		return nil, fmt.Errorf("open body %v: %w", id, blob.ErrNotFound)
	}
	body, err := blob.NewReader(c, c.Size())
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return readCloser{body, c}, nil
}
