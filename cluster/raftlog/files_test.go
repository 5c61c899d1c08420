package raftlog

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

func TestSegmentsGrowRarelyAndZerosOverwriteNothing(t *testing.T) {
	files := segmentFiles{vfs.NewMem()}
	f, err := files.Create("/", "s", 0)
	if err != nil {
		t.Fatal(err)
	}
	var want []byte
	sizes := map[int64]bool{}
	for i := range 1000 {
		batch := bytes.Repeat([]byte{byte(i) | 1}, 100)
		n, err := f.WriteAt(batch, int64(len(want)))
		info, statErr := files.fs.Stat("/s")
		if err := errors.Join(err, statErr); err != nil || n != len(batch) {
			t.Fatalf("%d bytes written: %v", n, err)
		}
		want, sizes[info.Size()] = append(want, batch...), true
	}
	if len(sizes) != 4 {
		t.Errorf("the file had %d sizes", len(sizes))
	}
	again, err := files.OpenWriter("/", "s")
	if err != nil {
		t.Fatal(err)
	}
	_, err = again.WriteAt(bytes.Clone(want[:10]), 0)
	got, readErr := durable.Disk{FS: files.fs}.ReadFile("/s", 1<<20)
	if err := errors.Join(err, readErr, f.Close(), again.Close()); err != nil || !bytes.Equal(bytes.TrimRight(got, "\x00"), want) {
		t.Errorf("the file has other bytes than were written (%v)", err)
	}
}

// A lone client's messages of ordinary size gain from the zeros. Under load they would only double
// the bytes that are written.
func TestZerosAreWrittenAheadOfSmallBatchesOnly(t *testing.T) {
	for _, c := range []struct {
		name    string
		batches []int
		padded  bool
	}{{"lone client", []int{15_000}, true}, {"load", []int{300_000, 15_000}, false}} {
		w, err := segmentFiles{vfs.NewMem()}.Create("/", "s", 0)
		if err != nil {
			t.Fatal(err)
		}
		f, at, grown := w.(*segmentFile), int64(0), 0
		for i := range 100 {
			before := f.size
			n, err := f.WriteAt(make([]byte, c.batches[i%len(c.batches)]), at)
			if err != nil {
				t.Fatal(err)
			}
			if at += int64(n); f.size > before {
				grown++
			}
		}
		if c.padded && grown > 12 || !c.padded && grown != 100 {
			t.Errorf("%s: the file grew with %d of 100 batches", c.name, grown)
		}
	}
}
