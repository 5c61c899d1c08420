package state

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/quorumail/quorumail/store/kv"
)

// Change tracking records which replicated keys Apply writes, so that a backup can copy only those
// (ADR 0143). Each batch adds one node-local record to itself. The records are therefore exactly as
// durable as the changes, and each names the position that it starts from. That reveals any gap,
// such as one left by a binary that does not track.

const (
	// The records may take half the size of the store, and at least minTrackedBytes. Beyond that they
	// are dropped, because a full backup would not cost much more.
	minTrackedBytes = 64 << 20
	// maxChangeRecordBytes keeps a record within what the store accepts. A larger one becomes a gap.
	maxChangeRecordBytes = kv.MaxValueBytes / 2
)

// TrackChanges turns change tracking on or off, from the next Apply on. The changes up to the log
// index copied are no longer needed. Until the first call, a machine does what it did before Open.
func (m *Machine) TrackChanges(on bool, copied uint64) {
	m.tracking.Store(&trackingRequest{on, copied})
}

type trackingRequest struct {
	on     bool
	copied uint64
}

// changeTracker is what Apply knows of one store's change records.
type changeTracker struct {
	loaded     bool
	start, end uint64 // offsets of the stored records in the sequence of all records; equal: none
	copied     uint64 // the records below this index are deleted
	limitBytes uint64
	entries    []byte // buffers, reused between batches
	keys       []byte
}

// trackedBatch is a batch that notes the replicated keys that it changes. The methods that are not
// those of kv.Batch accept a nil receiver, which stands for a batch that is not tracked.
type trackedBatch struct {
	kv.Batch
	*changeTracker
	from, last     uint64 // the log indexes before and after the batch
	added, removed uint64 // emails, by the present entry
}

// newApplyBatch begins the store's batch for Apply. tracked is nil if tracking is off.
func (m *Machine) newApplyBatch() (b kv.Batch, tracked *trackedBatch, err error) {
	t := &m.db.tracker
	if !t.loaded {
		if err := t.load(m.db); err != nil {
			return nil, nil, err
		}
	}
	request := trackingRequest{on: t.end > t.start}
	if r := m.tracking.Load(); r != nil {
		request = *r
	}
	index := m.Position().Index
	if err := t.trim(m.db, request, index, m.cfg.trackedBytes); err != nil {
		return nil, nil, err
	}
	if b = m.db.NewBatch(); !request.on {
		return b, nil, nil
	}
	t.entries, t.keys = t.entries[:0], t.keys[:0]
	tracked = &trackedBatch{Batch: b, changeTracker: t, from: index, last: index}
	return tracked, tracked, nil
}

// load finds the offsets of the first and the last record.
func (t *changeTracker) load(r kv.Reader) error {
	it, err := r.Iter(prefixChanges, after(prefixChanges))
	if err != nil {
		return err
	}
	defer it.Close()
	t.loaded, t.start, t.end = true, 0, 0
	if it.First() {
		t.start = parseChangeRecord(it.Value()).offset
	}
	if it.Last() {
		t.end = parseChangeRecord(it.Value()).offset + uint64(len(it.Value()))
	}
	return it.Err()
}

// trim deletes the records that are not needed, or that take too much space.
func (t *changeTracker) trim(db kv.Store, r trackingRequest, index, minBytes uint64) error {
	if t.end-t.start > t.limitBytes {
		t.limitBytes = max(minBytes, db.Metrics().DiskBytes/2)
	}
	var upper []byte
	switch {
	case t.end == t.start:
		return nil
	case !r.on || t.end-t.start > t.limitBytes:
		upper = after(prefixChanges)
	case r.copied != t.copied && r.copied <= index:
		t.copied, upper = r.copied, changeRecordKey(r.copied) // keeps the record with that entry, for its Mark
	default:
		return nil
	}
	b := db.NewBatch()
	defer b.Close()
	if err := b.DeleteRange(prefixChanges, upper); err != nil {
		return err
	}
	return errors.Join(b.Commit(false), t.load(db))
}

func (b *trackedBatch) Set(k, value []byte) error {
	b.noteKeys(k, nil)
	return b.Batch.Set(k, value)
}

func (b *trackedBatch) Delete(k []byte) error {
	b.noteKeys(k, nil)
	return b.Batch.Delete(k)
}

func (b *trackedBatch) DeleteRange(lower, upper []byte) error {
	b.noteKeys(lower, upper)
	return b.Batch.DeleteRange(lower, upper)
}

func (b *trackedBatch) noteKeys(k, until []byte) {
	if len(k) > 0 && k[0] == 'R' {
		b.keys = appendField(appendField(b.keys, k), until)
	}
}

// countEmails notes that the present entry adds or removes emails.
func (b *trackedBatch) countEmails(added, removed uint64) {
	if b != nil {
		b.added, b.removed = b.added+added, b.removed+removed
	}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// endEntry notes an entry that was applied.
func (b *trackedBatch) endEntry(e Entry) {
	if b == nil || e.Index <= b.last {
		return
	}
	for _, n := range [...]uint64{e.Index - b.last, uint64(crc32.Update(uint32(e.Term), castagnoli, e.Command)), b.added, b.removed} {
		b.entries = binary.AppendUvarint(b.entries, n)
	}
	b.last, b.added, b.removed = e.Index, 0, 0
}

// Commit adds the batch's record to it.
func (b *trackedBatch) Commit(sync bool) error {
	size := len(b.entries) + len(b.keys)
	if b.last > b.from && size <= maxChangeRecordBytes {
		raw := make([]byte, 0, size+3*binary.MaxVarintLen64)
		raw = binary.AppendUvarint(binary.AppendUvarint(raw, b.end), b.from)
		raw = append(appendField(raw, b.entries), b.keys...)
		if err := b.Batch.Set(changeRecordKey(b.last), raw); err != nil {
			return err
		}
		b.end += uint64(len(raw))
	}
	if size > 1<<20 { // rare, so the memory is given back
		b.entries, b.keys = nil, nil
	}
	return b.Batch.Commit(sync)
}
