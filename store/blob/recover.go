package blob

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

// recoverPage is how many records are indexed in one commit while opening.
const recoverPage = 1000

// recovery makes index and segments agree when a store is opened. Records are written to segment files first and to the index after that, and neither is
// synced at once. So after a crash the index may name records whose bytes were lost, and may lack records that are there.
//
// The index knows for each segment up to which byte it was synced. Up to there both are right. From there on, what the index says is dropped, and the
// segment is read again.
type recovery struct {
	d          *Disk
	files      map[uint64]bool // the segment files that are there, by number
	tombstones []foundTombstone
	reread     map[*segment]int64 // the segments that were read again, with their files' sizes
}

// foundTombstone is a tombstone that was read from a segment: it says that another record is deleted.
type foundTombstone struct {
	id store.BodyID
	at location // of the tombstone itself
	tombstone
}

// run does all of it. Every step can be repeated: a crash on the way leads to the same work at the next Open.
func (r *recovery) run() error {
	for _, number := range slices.Sorted(maps.Keys(r.files)) {
		if err := r.recoverSegment(number); err != nil {
			return fmt.Errorf("recover segment %d: %w", number, err)
		}
	}
	// Tombstones are applied when all records are indexed: the deleted record may be in a segment with a higher number, because compaction moves records.
	for len(r.tombstones) > 0 {
		n := min(len(r.tombstones), recoverPage)
		if err := r.applyTombstones(r.tombstones[:n]); err != nil {
			return err
		}
		r.tombstones = r.tombstones[n:]
	}
	if err := r.markSynced(); err != nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(r.d.segments)) {
		if !r.files[number] {
			if err := r.dropMissingSegment(number); err != nil {
				return err
			}
		}
	}
	return r.d.chooseHead()
}

// recoverSegment brings the index up to date with one segment file.
func (r *recovery) recoverSegment(number uint64) error {
	path := r.d.segmentPath(number)
	info, err := r.d.config.FS.Stat(path)
	if err != nil {
		return err
	}
	size := info.Size()
	s := r.d.segments[number]
	if s != nil && s.synced == s.size && s.size == size {
		return nil // nothing was written since the last sync
	}
	if s != nil && s.synced == recordsBegin && size < recordsBegin {
		return r.dropEmptySegment(s)
	}
	f, err := r.d.config.FS.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	s, err = r.readHeader(s, number, f, size)
	if s == nil || err != nil {
		return errors.Join(err, f.Close())
	}
	if size < s.synced {
		// No crash does that: synced bytes are gone. The bodies that were there will be found corrupt when they are read, and repaired from other nodes.
		r.d.log.Error("segment file is damaged: it has been truncated", "segment", number, "bytes", size, "want", s.synced)
		s.sealed = true
		return f.Close()
	}
	err = r.readAgain(s, f, size)
	return errors.Join(err, f.Close())
}

// dropEmptySegment removes a segment that was created shortly before a crash: its name is there, but not even its header, so no body in it was ever synced.
func (r *recovery) dropEmptySegment(s *segment) error {
	c := r.d.change()
	if err := r.forgetFrom(c, s, 0); err != nil {
		return errors.Join(err, c.Close())
	}
	if err := c.commit(); err != nil {
		return err
	}
	if err := r.d.forgetSegment(s.number); err != nil {
		return err
	}
	delete(r.files, s.number)
	return r.d.disk.Remove(r.d.segmentPath(s.number))
}

// readHeader identifies a segment that the index does not know. It returns nil for a file without a good header, which is removed if it never had records,
// and put aside under another name if it may have had some.
func (r *recovery) readHeader(s *segment, number uint64, f vfs.File, size int64) (*segment, error) {
	if s != nil {
		return s, nil
	}
	b := make([]byte, min(size, recordsBegin))
	if len(b) > 0 {
		if err := readFull(f, b, 0); err != nil {
			return nil, err
		}
	}
	id, err := decodeSegment(b, number)
	if err == nil {
		s = &segment{segmentID: id, size: recordsBegin, synced: recordsBegin}
		r.d.segments[number] = s
		return s, nil
	}
	if errors.Is(err, ErrNewer) {
		return nil, err
	}
	delete(r.files, number)
	if size <= recordsBegin {
		return nil, r.d.disk.Remove(r.d.segmentPath(number)) // the process died while it created the file
	}
	lost := r.d.path(fmt.Sprintf("%s%016d", lostPrefix, number))
	r.d.log.Error("failed to read a segment file; moved it aside", "segment", number, "file", lost, "bytes", size)
	return nil, r.d.disk.Rename(r.d.segmentPath(number), lost)
}

// readAgain reads a segment from where it was last synced, puts what it finds into the index, and makes both durable.
func (r *recovery) readAgain(s *segment, f vfs.File, size int64) error {
	from := s.synced
	c := r.d.change()
	if err := r.forgetFrom(c, s, from); err != nil {
		return errors.Join(err, c.Close())
	}
	n := 0
	end, err := scan(f, size, s.segmentID, from, func(x scanned) error {
		if err := r.indexRecord(c, s, x); err != nil {
			return err
		}
		if n++; n%recoverPage > 0 {
			return nil
		}
		err := c.commit()
		c = r.d.change()
		return err
	})
	if err != nil {
		return errors.Join(err, c.Close())
	}
	// If only the process died, and not the machine, these bytes may still be in the kernel's memory alone.
	if err := durable.SyncFile(f); err != nil {
		return errors.Join(err, c.Close())
	}
	if err := r.d.disk.SyncDir(r.d.config.Dir); err != nil {
		return errors.Join(err, c.Close())
	}
	// If the last record is torn, nothing more is appended to this file. Else a later scan could take old bytes behind the torn record for a new one.
	s.sealed = s.sealed || end != size || s.flags&segmentLarge != 0
	r.reread[s] = size
	r.d.log.Info("segment was recovered", "segment", s.number, "from", from, "bytes", size, "records", n, "torn", size-end)
	return c.commit()
}

// markSynced notes in the index that the segments which were read again are synced to their ends. That comes after the tombstones: if the process died
// before these are in the index, the next Open must read the segments once more to find them.
func (r *recovery) markSynced() error {
	c := r.d.change()
	for s, size := range r.reread {
		s.size, s.synced = size, size
		c.segment(s.number)
	}
	return c.commit()
}

// forgetFrom drops what the index says of a segment from an offset on: bodies, and tombstones.
func (r *recovery) forgetFrom(c *change, s *segment, from int64) error {
	lower, upper := inSegment(tablePlace, s.number, from)
	err := walk(c, lower, upper, func(_, value []byte) error {
		if len(value) != store.BodyIDBytes {
			return errIndex
		}
		err := c.dropBody(store.BodyID(value))
		if errors.Is(err, ErrNotFound) {
			return errIndex
		}
		return err
	})
	if err != nil {
		return err
	}
	lower, upper = inSegment(tableTomb, s.number, from)
	return walk(c, lower, upper, func(key, value []byte) error {
		if len(value) != 16 {
			return errIndex
		}
		return c.dropTomb(decodeLocation(key[1:]), decodeLocation(value))
	})
}

// indexRecord puts one record into the index, unless it was deleted. Of several copies of a body the last one counts.
func (r *recovery) indexRecord(c *change, s *segment, x scanned) error {
	at := location{s.number, x.offset}
	if x.kind == kindTombstone {
		r.tombstones = append(r.tombstones, foundTombstone{x.id, at, x.tombstone})
		return nil
	}
	deleted := false // by a tombstone that the index knows
	lower := appendLocation([]byte{tableVictim}, at)
	err := walk(c, lower, append(lower[:len(lower):len(lower)], 0xff), func([]byte, []byte) error { deleted = true; return nil })
	if err != nil || deleted {
		return err
	}
	return c.addBody(x.id, entry{at, x.length, x.epoch})
}

// applyTombstones deletes from the index what these tombstones are about.
func (r *recovery) applyTombstones(found []foundTombstone) error {
	c := r.d.change()
	for _, x := range found {
		if err := r.applyTombstone(c, x); err != nil {
			return errors.Join(err, c.Close())
		}
	}
	return c.commit()
}

func (r *recovery) applyTombstone(c *change, x foundTombstone) error {
	s := r.d.segments[x.victim.segment]
	if s == nil || s.salt != x.salt {
		return nil // the segment with the deleted record is gone
	}
	e, err := lookup(c, x.id)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if err == nil && e.at == x.victim {
		if err := c.dropBody(x.id); err != nil {
			return err
		}
	}
	return c.addTomb(x.at, x.tombstone)
}

// dropMissingSegment forgets a segment whose file is gone. Bodies that were in it are lost on this node, until other nodes send them again.
func (r *recovery) dropMissingSegment(number uint64) error {
	s := r.d.segments[number]
	if s.bodies > 0 {
		r.d.log.Error("segment file is missing", "segment", number, "bodies", s.bodies, "bytes", s.live)
	}
	c := r.d.change()
	if err := r.forgetFrom(c, s, 0); err != nil {
		return errors.Join(err, c.Close())
	}
	if err := c.commit(); err != nil {
		return err
	}
	return r.d.forgetSegment(number)
}
