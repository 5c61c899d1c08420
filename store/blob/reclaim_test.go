package blob

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/durable"
)

func withRoom(bytes int64) ReclaimLimits {
	return ReclaimLimits{CopyBytes: math.MaxInt64, Room: func() int64 { return bytes }}
}

func reclaim(t *testing.T, d *Disk, limits ReclaimLimits) Reclaimed {
	t.Helper()
	out, err := d.Reclaim(t.Context(), limits)
	must(t, err)
	return out
}

// putAndThin stores bodies of one size, and deletes every third: too few for Compact.
func putAndThin(t *testing.T, d *Disk, count byte, size int) (live, gone []sample) {
	for i := range count {
		s := makeSample(t, i, size)
		must(t, s.put(d, true))
		if i%3 == 1 {
			gone = append(gone, s)
		} else {
			live = append(live, s)
		}
	}
	for _, s := range gone {
		must(t, d.Delete(s.id))
	}
	return live, gone
}

func allocated(t *testing.T, dir string) (sum int64) {
	names, err := filepath.Glob(filepath.Join(dir, segmentPrefix+"*"))
	must(t, err)
	for _, name := range names {
		info, err := os.Stat(name)
		must(t, err)
		sum += durable.AllocatedBytes(info)
	}
	return sum
}

func TestReclaimNeedsNoRoomAndSparesReaders(t *testing.T) {
	const size = 100 << 10
	c := Config{Dir: t.TempDir()}
	d := openDisk(t, c)
	first := makeSample(t, 200, size)
	must(t, first.put(d, true))
	reader, err := d.Open(first.id)
	must(t, err)
	must(t, d.Delete(first.id))
	live, gone := putAndThin(t, d, 30, size)
	must(t, d.Sync())
	before := allocated(t, c.Dir)

	if left := reclaim(t, d, withRoom(0)); !left.InUse {
		t.Errorf("with a reader: %+v", left)
	}
	var got bytes.Buffer
	if _, err := reader.WriteTo(&got); err != nil || !bytes.Equal(got.Bytes(), first.raw) {
		t.Errorf("the reader of a deleted body could not finish: %v", err)
	}
	must(t, reader.Close())

	left := reclaim(t, d, withRoom(0))
	if d.noHoles.Load() {
		if !left.NoRoom {
			t.Errorf("without holes and without room: %+v", left)
		}
	} else if freed := before - allocated(t, c.Dir); freed < 10*size || left != (Reclaimed{}) || d.Usage().ReclaimableBytes != 0 {
		t.Errorf("freed %d bytes, left %+v, %+v", freed, left, d.Usage())
	}
	checkAll(t, d, live, gone)

	closeDisk(t, d)
	must(t, os.RemoveAll(filepath.Join(c.Dir, "index")))
	d = openDisk(t, c)
	defer closeDisk(t, d)
	checkAll(t, d, live, gone) // a scan finds the records between the holes
}

func TestReclaimRewritesWhatFits(t *testing.T) {
	fs := vfs.NewCrashableMem() // cannot punch holes
	c := small(t, fs)
	c.SegmentBytes = 64 << 10
	d := openDisk(t, c)
	defer closeDisk(t, d)
	live, gone := putAndThin(t, d, 45, 4000)
	large := makeSample(t, 100, 20<<10) // the newest segment, which Compact never removes
	must(t, large.put(d, true))
	must(t, d.Delete(large.id))
	gone = append(gone, large)
	before := d.Stats().TotalBytes

	if left := reclaim(t, d, withRoom(1000)); !left.NoRoom || before-d.Stats().TotalBytes < 19<<10 {
		t.Errorf("without room: %+v, freed %d bytes", left, before-d.Stats().TotalBytes)
	}
	limits := withRoom(1 << 20)
	limits.CopyBytes = 1
	if left := reclaim(t, d, limits); !left.More {
		t.Errorf("after one segment: %+v", left)
	}
	if left := reclaim(t, d, withRoom(1<<20)); left != (Reclaimed{}) || d.Usage().GarbageBytes > 4000 {
		t.Errorf("with room: %+v, %+v", left, d.Usage())
	}
	checkAll(t, d, live, gone)

	c.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	crashed := openDisk(t, c)
	defer closeDisk(t, crashed)
	checkAll(t, crashed, live, gone)
}

func TestNoHolesOnTheWordOfADamagedIndex(t *testing.T) {
	d := openDisk(t, Config{Dir: t.TempDir()})
	defer closeDisk(t, d)
	live, _ := putAndThin(t, d, 3, 50<<10)
	e, err := lookup(d.index, live[0].id)
	must(t, err)
	b := d.index.NewBatch()
	must(t, errors.Join(b.Delete(placeKey(e.at)), b.Commit(false), b.Close()))
	if _, err := d.Reclaim(t.Context(), withRoom(0)); !errors.Is(err, errIndex) {
		t.Errorf("got %v", err)
	}
	must(t, live[0].check(d))
}
