package blob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/kv"
)

// punchBatch is how many segments share one fsync of the store and the index.
const punchBatch = 64

// extent is a range of bytes in a segment file.
type extent struct{ begin, end int64 }

// punchSegments returns the blocks of deleted records to the file system, without copying anything.
// It reports whether it skipped a segment because of a reader. d.compact is held, so every appended
// record that is still needed is in the index.
func (d *Disk) punchSegments(ctx context.Context) (inUse bool, err error) {
	list := slices.DeleteFunc(d.segmentUsages(), func(u segmentUsage) bool { return !u.mayPunch })
	slices.SortFunc(list, func(a, b segmentUsage) int { return cmp.Compare(b.garbage, a.garbage) })
	for batch := range slices.Chunk(list, punchBatch) {
		if d.noHoles.Load() {
			break
		}
		skipped, err := d.punchTogether(ctx, batch)
		if inUse = inUse || skipped; err != nil {
			return inUse, err
		}
	}
	return inUse, nil
}

func (d *Disk) punchTogether(ctx context.Context, batch []segmentUsage) (inUse bool, err error) {
	var segments []segment // copies, which agree with the snapshot
	d.mu.Lock()
	index := d.index.Snapshot()
	for _, u := range batch {
		segments = append(segments, *d.segments[u.number])
	}
	d.mu.Unlock()
	defer index.Close()
	// As before the removal of a segment: whatever made a record unnecessary must outlive it.
	if err := d.Sync(); err != nil {
		return false, err
	}
	if err := d.syncIndex(); err != nil {
		return false, d.fail(err)
	}
	for _, s := range segments {
		if err := ctx.Err(); err != nil {
			return inUse, err
		}
		if d.hasReaders(s.number) {
			inUse = true
			continue
		}
		err := d.punchSegment(index, &s)
		if errors.Is(err, errors.ErrUnsupported) {
			d.noHoles.Store(true)
			return false, nil
		}
		if err != nil {
			return inUse, fmt.Errorf("free deleted bodies in segment %d: %w", s.number, noSpace(err))
		}
	}
	return inUse, nil
}

// hasReaders reports whether a segment is open for reading. A reader that comes later cannot find
// a record that was deleted before the call.
func (d *Disk) hasReaders(number uint64) bool {
	d.finding.Lock()
	defer d.finding.Unlock()
	return d.handles.inUse(number)
}

func (d *Disk) punchSegment(index kv.Reader, s *segment) error {
	live, err := liveExtents(index, s)
	if err != nil {
		return err
	}
	if err := d.punchHoles(s.number, holesBetween(live, s.size)); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.segments[s.number].punched = s.deadBytes()
	return nil
}

func (d *Disk) punchHoles(number uint64, holes []extent) error {
	if len(holes) == 0 {
		return nil
	}
	f, err := d.config.FS.OpenReadWrite(d.segmentPath(number), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	for _, h := range holes {
		if err = durable.PunchHole(f, h.begin, h.end-h.begin); err != nil {
			break
		}
	}
	return errors.Join(err, f.Close())
}

// liveExtents lists the bodies and tombstones of a segment that are needed, in order. A mistake here
// would destroy a body, so the list must add up to the segment's own count.
func liveExtents(index kv.Reader, s *segment) (list []extent, err error) {
	var sum int64
	add := func(at location, length int64) {
		list = append(list, extent{at.offset, at.offset + total(length)})
		sum += total(length)
	}
	lower, upper := inSegment(tablePlace, s.number, 0)
	err = walk(index, lower, upper, func(key, value []byte) error {
		if len(value) != store.BodyIDBytes {
			return errIndex
		}
		e, err := lookup(index, store.BodyID(value))
		if err == nil && e.at != decodeLocation(key[1:]) {
			return errIndex
		}
		add(e.at, e.length)
		return err
	})
	if err != nil {
		return nil, err
	}
	lower, upper = inSegment(tableTomb, s.number, 0)
	err = walk(index, lower, upper, func(key, _ []byte) error {
		add(decodeLocation(key[1:]), tombstoneBytes)
		return nil
	})
	if err == nil && sum != s.live {
		err = fmt.Errorf("the live records have %d bytes instead of %d: %w", sum, s.live, errIndex)
	}
	slices.SortFunc(list, func(a, b extent) int { return cmp.Compare(a.begin, b.begin) })
	return list, err
}

// holesBetween returns the whole blocks of a segment that hold neither its header nor a live record.
func holesBetween(live []extent, size int64) (holes []extent) {
	from := int64(recordsBegin)
	for _, next := range append(live, extent{size, size}) {
		h := extent{(from + blockBytes - 1) / blockBytes * blockBytes, next.begin / blockBytes * blockBytes}
		if h.begin < h.end {
			holes = append(holes, h)
		}
		from = max(from, next.end)
	}
	return holes
}
