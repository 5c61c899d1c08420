package kv

import (
	"context"
	"fmt"
)

// Compact rewrites the tables of a store without its deleted keys. It can temporarily need as much
// free space as the store takes, and a full disk stops the store: the caller checks that first.
func Compact(ctx context.Context, s Store) error {
	switch s := s.(type) {
	case *filtered:
		return Compact(ctx, s.Store)
	case *pebbleStore:
		return s.compact(ctx)
	}
	return nil // a store in memory keeps no deleted keys
}

func (s *pebbleStore) compact(ctx context.Context) error {
	if s.readOnly {
		return ErrReadOnly
	}
	s.lingerer.release()
	if err := s.Flush(); err != nil {
		return err
	}
	// No table of ours begins with 0xff.
	if err := s.db.Compact(ctx, nil, []byte{0xff}, false); err != nil {
		return fmt.Errorf("compact: %w", err)
	}
	return s.fs.Err()
}
