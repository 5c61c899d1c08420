package pack

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/quorumail/quorumail/store"
)

// fixture is a pack in memory, which counts the requests for it.
type fixture struct {
	object          Object
	bodies          []Body
	plain           [][]byte
	stored          []byte
	requests, bytes atomic.Int64
}

func newFixture(t *testing.T, sizes ...int) *fixture {
	t.Helper()
	w := NewWriter(t.TempDir())
	defer w.Close()
	f, noise := &fixture{}, rand.NewChaCha8([32]byte{})
	for _, size := range sizes {
		var id store.BodyID
		content := make([]byte, size)
		_, _ = noise.Read(id[:])
		_, _ = noise.Read(content)
		if err := w.Add(id, io.NewSectionReader(bytes.NewReader(content), 0, int64(size))); err != nil {
			t.Fatal(err)
		}
		f.plain = append(f.plain, content)
	}
	object, content, err := w.Finish("packs/1", bytes.Repeat([]byte{7}, 32))
	if f.object, f.bodies = object, w.Bodies(); err == nil {
		f.stored, err = io.ReadAll(content)
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *fixture) GetRange(_ context.Context, _ string, offset, length int64) (io.ReadCloser, error) {
	f.requests.Add(1)
	f.bytes.Add(length)
	size := int64(len(f.stored))
	if offset >= size {
		return nil, store.ErrNotFound
	}
	return io.NopCloser(io.MultiReader(bytes.NewReader(f.stored[offset:min(offset+length, size)]), iotest.ErrReader(store.ErrNotFound))), nil
}

func newReader(t *testing.T) *Reader {
	r := NewReader(t.TempDir(), func() (int64, error) { return 1 << 40, nil })
	t.Cleanup(r.Close)
	return r
}

func (f *fixture) read(t *testing.T, r *Reader, i int) error {
	t.Helper()
	c, err := r.Open(t.Context(), f, f.object, f.bodies[i])
	if err != nil {
		return err
	}
	defer c.Close()
	if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, f.plain[i]) {
		t.Errorf("body %d has %d bytes instead of %d, or other ones: %v", i, len(got), len(f.plain[i]), err)
	}
	return nil
}

func (f *fixture) mustRead(t *testing.T, r *Reader, i int) {
	t.Helper()
	if err := f.read(t, r, i); err != nil {
		t.Errorf("body %d: %v", i, err)
	}
}

func TestOneBodyTakesOneRequestForExactlyItsBytes(t *testing.T) {
	f := newFixture(t, 1, chunkBytes-1, chunkBytes, chunkBytes+1, 2*chunkBytes, smallBytes+1, 9<<20)
	for i, b := range f.bodies {
		f.requests.Store(0)
		f.bytes.Store(0)
		r := newReader(t)
		f.mustRead(t, r, i)
		f.mustRead(t, r, i) // from the cache
		if f.requests.Load() != 1 || f.bytes.Load() != b.Length {
			t.Errorf("a body of %d bytes took %d requests for %d bytes", b.Length, f.requests.Load(), f.bytes.Load())
		}
	}
}

func TestSequentialReadsAreReadAhead(t *testing.T) {
	for name, order := range map[string]func([]Body) func(func(int, Body) bool){
		"oldest first": func(b []Body) func(func(int, Body) bool) { return slices.All(b) },
		"newest first": func(b []Body) func(func(int, Body) bool) { return slices.Backward(b) },
	} {
		f, r := newFixture(t, slices.Repeat([]int{10_000}, 1000)...), newReader(t)
		for i := range order(f.bodies) {
			f.mustRead(t, r, i)
		}
		if f.requests.Load() > 8 || f.bytes.Load() > f.object.SizeBytes*11/10 {
			t.Errorf("%s: %d requests for %d of %d bytes", name, f.requests.Load(), f.bytes.Load(), f.object.SizeBytes)
		}
	}
}

func TestConcurrentReadersShareTheCache(t *testing.T) {
	f, r := newFixture(t, 500, 2<<20, 30_000, 3<<20, 700), newReader(t)
	var readers sync.WaitGroup
	for n := range 8 {
		readers.Go(func() {
			for i := range 20 {
				f.mustRead(t, r, (n+i)%len(f.bodies))
				r.large.trim(2 << 20) // evicts bodies that others are reading
			}
		})
	}
	readers.Wait()
}

func TestCacheIsBounded(t *testing.T) {
	var c rangeCache
	for i := range 1000 {
		size := int64(1 + i%2*smallBytes)
		c.find(Object{Name: "packs/1", SizeBytes: 1 << 40}, Body{Offset: int64(i) << 24, Length: size})
	}
	var bytes int64
	for _, r := range c.ranges {
		bytes += r.end - r.start
	}
	if bytes > maxRangeBytes || bytes < maxRangeBytes/2 || len(c.ranges) > maxRanges {
		t.Errorf("%d ranges with %d bytes", len(c.ranges), bytes)
	}
}

func TestDamageAffectsOnlyItsBodies(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(*fixture)
		want   []int
	}{
		"a flipped bit":         {func(f *fixture) { f.stored[f.bodies[1].end()-1] ^= 1 }, []int{1}},
		"in a large body":       {func(f *fixture) { f.stored[f.bodies[3].Offset+chunkBytes] ^= 1 }, []int{3}},
		"a truncated object":    {func(f *fixture) { f.stored = f.stored[:f.bodies[2].Offset+10] }, []int{2, 3, 4}},
		"a missing object":      {func(f *fixture) { f.stored = nil }, []int{0, 1, 2, 3, 4}},
		"another object":        {func(f *fixture) { f.object.Name = "packs/2" }, []int{0, 1, 2, 3, 4}},
		"another body's id":     {func(f *fixture) { f.bodies[0].ID = f.bodies[2].ID }, []int{0}},
		"a dropped chunk":       {func(f *fixture) { f.bodies[1].Length = chunkBytes + tagBytes }, []int{1}},
		"a body at a new place": {func(f *fixture) { copy(f.stored[f.bodies[2].Offset:], f.stored[:f.bodies[0].Length]) }, []int{2}},
	} {
		f := newFixture(t, 900, 3*chunkBytes, 900, 2<<20, 900)
		c.damage(f)
		var intact []Body
		damaged, err := Scan(t.Context(), f, f.object, f.bodies, t.TempDir(), func(b Body, _ *io.SectionReader) error { intact = append(intact, b); return nil })
		r := newReader(t)
		for i, b := range f.bodies {
			want := slices.Contains(c.want, i)
			if err != nil || slices.Contains(damaged, b) != want || slices.Contains(intact, b) == want {
				t.Errorf("%s: Scan misjudges body %d: %v", name, i, err)
			}
			if err := f.read(t, r, i); errors.Is(err, ErrDamaged) != want || errors.Is(err, store.ErrNotFound) {
				t.Errorf("%s: reading body %d gives %v", name, i, err)
			}
		}
	}
}

func TestConcurrentDownloadsDoNotFillTheDisk(t *testing.T) {
	r := NewReader(t.TempDir(), func() (int64, error) { return spareDiskBytes + 5<<20, nil })
	_, release, err := r.reserve(3 << 20)
	if _, _, second := r.reserve(3 << 20); err != nil || !errors.Is(second, store.ErrNoSpace) {
		t.Fatalf("the first reservation gives %v, and the second %v", err, second)
	}
	release()
	if _, _, err := r.reserve(3 << 20); err != nil {
		t.Errorf("after the first has ended: %v", err)
	}
}
