package blob

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store/durable"
)

const (
	// Reclaim rewrites a segment of which at least 1/reclaimShare is garbage. It therefore copies
	// at most seven bytes for each byte that it frees.
	reclaimShare = 8
	// blockBytes is the unit in which file systems allocate space.
	blockBytes = 4 << 10
)

// ReclaimLimits bound one call of Reclaim.
type ReclaimLimits struct {
	// CopyBytes is roughly how much the call may copy.
	CopyBytes int64
	// Room returns how many more bytes may be written to the disk now.
	Room func() int64
}

// Reclaimed says what a call of Reclaim left undone.
type Reclaimed struct {
	More   bool // it stopped at CopyBytes
	NoRoom bool // a segment was not rewritten, because its live records do not fit on the disk
	InUse  bool // a reader has a segment open, which keeps its garbage on the disk
}

// Reclaim frees the space of deleted bodies sooner and more completely than Compact, at the cost of
// more I/O. The steps that need no free space come first: it removes empty segments, then punches
// holes over deleted records. Last, it rewrites segments, the one with the least live data first,
// and only if that fits. It is safe to end at any time.
func (d *Disk) Reclaim(ctx context.Context, limits ReclaimLimits) (out Reclaimed, err error) {
	d.compact.Lock()
	defer d.compact.Unlock()
	if err := d.removeEmptySegments(); err != nil {
		return out, err
	}
	if out.InUse, err = d.punchSegments(ctx); err != nil {
		return out, err
	}
	wasteful := slices.DeleteFunc(d.segmentUsages(), func(u segmentUsage) bool { return !u.worthRewriting() })
	if len(wasteful) == 0 {
		return out, nil
	}
	if err := d.retireNewest(wasteful); err != nil {
		return out, err
	}
	slices.SortFunc(wasteful, func(a, b segmentUsage) int { return cmp.Compare(a.live, b.live) })
	for _, u := range wasteful {
		out.More = limits.CopyBytes <= 0
		out.NoRoom = !out.More && u.live > 0 && u.live > limits.Room()
		if out.More || out.NoRoom {
			break
		}
		if err := d.rewrite(ctx, u.number); err != nil {
			return out, fmt.Errorf("compact segment %d: %w", u.number, err)
		}
		limits.CopyBytes -= u.live
	}
	return out, d.removeEmptySegments() // those that held only tombstones for the rewritten ones
}

func (d *Disk) removeEmptySegments() error {
	for _, number := range d.candidates(true) {
		if err := d.removeSegment(number); err != nil {
			return err
		}
	}
	return nil
}

// retireNewest begins a new head segment if the list has the head or the newest segment, neither of
// which can be removed. The next Sync, which precedes every removal, makes the new segment durable.
func (d *Disk) retireNewest(list []segmentUsage) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	newest := d.newestSegment()
	if !slices.ContainsFunc(list, func(u segmentUsage) bool { return !u.sealed || u.number == newest }) {
		return nil
	}
	if d.head != nil {
		if err := d.sealSegment(d.head); err != nil {
			return d.fail(err)
		}
		d.head = nil
	}
	if err := d.makeRoom(0); err != nil {
		return err
	}
	d.soil(d.head)
	return nil
}

// Usage is the space that the segments take on the disk.
type Usage struct {
	LiveBytes    int64 // of stored bodies
	GarbageBytes int64 // of deleted bodies
	// ReclaimableBytes is the part of GarbageBytes that Reclaim is expected to free. The rest is
	// spread so thinly over the segments that it is not worth the copying.
	ReclaimableBytes int64
}

// Usage measures the segments. Unlike Stats, it does not count holes.
func (d *Disk) Usage() (sum Usage) {
	for _, u := range d.segmentUsages() {
		sum.LiveBytes += u.live
		sum.GarbageBytes += u.garbage
		if u.worthRewriting() || u.mayPunch && !d.noHoles.Load() {
			sum.ReclaimableBytes += u.garbage
		}
	}
	return sum
}

// segmentUsage describes a segment at one moment.
type segmentUsage struct {
	number        uint64
	live, garbage int64
	sealed, large bool
	mayPunch      bool // it has deleted records that no search for holes has seen
}

func (u segmentUsage) worthRewriting() bool {
	if u.large && u.live > 0 {
		return false
	}
	return u.garbage >= max((u.live+u.garbage)/reclaimShare, 2*blockBytes)
}

func (d *Disk) segmentUsages() (list []segmentUsage) {
	d.mu.Lock()
	for number, s := range d.segments {
		dead := s.deadBytes()
		list = append(list, segmentUsage{number: number, live: s.live, garbage: dead, sealed: s.sealed,
			large: s.flags&segmentLarge != 0, mayPunch: dead-s.punched >= blockBytes})
	}
	d.mu.Unlock()
	for i := range list {
		u := &list[i]
		if u.garbage < blockBytes {
			continue
		}
		// A segment that cannot be examined is counted by its length.
		if info, err := d.config.FS.Stat(d.segmentPath(u.number)); err == nil {
			u.garbage = min(u.garbage, max(0, durable.AllocatedBytes(info)-u.live))
			u.mayPunch = u.mayPunch && u.garbage >= blockBytes
		}
	}
	return list
}

// deadBytes is the length of the records that are no longer needed, including holes.
func (s *segment) deadBytes() int64 { return s.size - recordsBegin - s.live }
