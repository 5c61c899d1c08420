package blob

import (
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/quorumail/quorumail/store"
)

var errDetached = errors.New("its segment file was deleted or replaced")

// VerifyFile is Verify that also checks that the body would survive a restart. A segment file that
// somebody has deleted or replaced stays readable while it is open. VerifyFile copies the bodies of
// such a segment into a new one. If it cannot copy this body, it marks it as corrupt.
func (d *Disk) VerifyFile(ctx context.Context, id store.BodyID) error {
	e, err := lookup(d.index, id)
	if err == nil && d.isDetached(e.at.segment) {
		if err := d.rescue(ctx, e.at.segment); err != nil {
			return fmt.Errorf("verify body %v: %w: %w", id, errDetached, err)
		}
		d.markCorrupt(id, e.at, errDetached) // does nothing if the body has moved
	}
	return d.Verify(id)
}

// isDetached reports whether a segment's name no longer leads to the file that is read.
func (d *Disk) isDetached(number uint64) bool {
	named, err := d.handles.fs.Stat(d.segmentPath(number))
	if err != nil {
		return isGone(err)
	}
	h, err := d.handles.acquire(number)
	if err != nil {
		return isGone(err)
	}
	opened, err := h.file.Stat()
	if errors.Join(err, d.handles.release(h)) != nil {
		return false
	}
	a, ok := named.Sys().(*syscall.Stat_t)
	b, okToo := opened.Sys().(*syscall.Stat_t)
	return ok && okToo && a.Ino != b.Ino
}

// rescue stops the writes to a detached segment, and moves its records to the head. A large body is
// left to the repair from other nodes, because the move would read it into memory.
func (d *Disk) rescue(ctx context.Context, number uint64) (err error) {
	d.compact.Lock()
	defer d.compact.Unlock()
	d.mu.Lock()
	s := d.segments[number] // nil if compaction has just removed it
	movable := s != nil && s.flags&segmentLarge == 0
	if s != nil && s == d.head {
		d.head, err = nil, d.sealSegment(s)
	}
	d.mu.Unlock()
	if err != nil {
		return d.fail(err)
	}
	if !movable {
		return nil
	}
	d.log.Warn("a segment file was deleted or replaced; copying the bodies that are still readable", "segment", number)
	return d.rewrite(context.WithoutCancel(ctx), number) // what is not copied is lost at the next restart
}
