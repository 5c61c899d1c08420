package state

import (
	"encoding/binary"
	"errors"
)

// changeRecord says what one batch of Apply changed. Its key has the index of its last entry.
// Numbers are varints, and a field is its length and its bytes.
//
//	offset  from  field(entries)  keys
//	entry:  index minus the previous index, checksum, emails added, emails removed
//	key:    field(key), field(end of the range that was deleted from that key on; empty for one key)
type changeRecord struct {
	offset  uint64 // the size of all earlier records, including deleted ones
	from    uint64 // the log index before the batch
	entries fields
	keys    fields
}

var errChangeRecord = errors.New("a record of changed keys is malformed")

func changeRecordKey(index uint64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{}, prefixChanges...), index)
}

// parseChangeRecord refers to raw. If that is malformed, eachEntry and eachKey fail.
func parseChangeRecord(raw []byte) (r changeRecord) {
	f := fields{rest: raw}
	r.offset, r.from = f.number(), f.number()
	r.entries.rest = f.field()
	r.keys, r.entries.bad = f, f.bad
	return r
}

// trackedEntry is a log entry in a changeRecord.
type trackedEntry struct {
	index          uint64
	checksum       uint32 // of its term and command
	added, removed uint64 // emails
}

func (r changeRecord) eachEntry(f func(trackedEntry)) error {
	for in, index := &r.entries, r.from; in.more(); {
		index += in.number()
		f(trackedEntry{index, uint32(in.number()), in.number(), in.number()})
	}
	return r.entries.err()
}

// eachKey calls f for each key that was set or deleted, and for each range [k, until) that was deleted.
func (r changeRecord) eachKey(f func(k, until []byte) error) error {
	for in := &r.keys; in.more(); {
		if k, until := in.field(), in.field(); !in.bad {
			if err := f(k, until); err != nil {
				return err
			}
		}
	}
	return r.keys.err()
}

func appendField(to, field []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(field))), field...)
}

// fields reads varints and what appendField wrote. After the first error it returns zero values.
type fields struct {
	rest []byte
	bad  bool
}

func (f *fields) more() bool { return len(f.rest) > 0 && !f.bad }

func (f *fields) number() uint64 {
	v, n := binary.Uvarint(f.rest)
	if f.bad = f.bad || n <= 0; f.bad {
		return 0
	}
	f.rest = f.rest[n:]
	return v
}

func (f *fields) field() (field []byte) {
	n := f.number()
	if f.bad = f.bad || n > uint64(len(f.rest)); f.bad {
		return nil
	}
	field, f.rest = f.rest[:n], f.rest[n:]
	return field
}

func (f *fields) err() error {
	if f.bad {
		return errChangeRecord
	}
	return nil
}
