package kv

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func tableBytes(t *testing.T, dir string) (sum int64) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if info, err := os.Stat(name); err == nil {
			sum += info.Size()
		}
	}
	return sum
}

func TestCompactFreesDeletedKeysAndKeepsTheOthers(t *testing.T) {
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const count = 2000
	config := PebbleConfig{Dir: t.TempDir()}
	s, err := OpenPebble(config)
	ok(err)
	s = Filtered(s, Table{Prefix: []byte("k")})
	ok(Compact(t.Context(), s)) // while it is empty
	key := func(i int) []byte { return fmt.Appendf(nil, "k%05d", i) }
	b, value := s.NewBatch(), make([]byte, 1000)
	for i := range count {
		rand.Read(value)
		ok(b.Set(key(i), value))
	}
	ok(errors.Join(b.Commit(false), b.Close(), Compact(t.Context(), s)))
	before := tableBytes(t, config.Dir)
	b = s.NewBatch()
	for i := range count {
		if i%10 != 0 {
			ok(b.Delete(key(i)))
		}
	}
	ok(errors.Join(b.Commit(false), b.Close(), Compact(t.Context(), s)))

	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Compact(cancelled, s); err != nil && !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled compaction: %v", err)
	}
	ok(s.Close())
	if after := tableBytes(t, config.Dir); after > before/5 {
		t.Errorf("the tables have %d bytes, and had %d", after, before)
	}
	s, err = OpenPebble(config)
	ok(err)
	defer s.Close()
	for i := range count {
		if has, err := s.Has(key(i)); err != nil || has != (i%10 == 0) {
			t.Fatalf("key %d: %t, %v", i, has, err)
		}
	}
}
