package state

import (
	"bytes"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
)

// ErrNotTracked means that this node does not know all changes since a Mark.
var ErrNotTracked = errors.New("this node has not tracked all changes since then")

// Mark identifies the replicated state after one log entry, on any node.
type Mark struct {
	Cluster string `json:"cluster,omitempty"`
	Index   uint64 `json:"index"`
	// Checksum is that of the entry. It tells two histories of one cluster apart, as they arise when
	// all nodes are reset to a snapshot of their disks.
	Checksum uint32 `json:"checksum"`
}

// Mark returns the mark of the view's state, or ErrNotTracked if its last entry was not tracked.
func (v *View) Mark() (Mark, error) {
	pos, err := v.Position()
	if err != nil {
		return Mark{}, err
	}
	cr, err := v.Cluster()
	if err != nil {
		return Mark{}, err
	}
	raw, err := v.Get(changeRecordKey(pos.Index))
	if errors.Is(err, kv.ErrNotFound) {
		return Mark{}, ErrNotTracked
	}
	mark := Mark{Cluster: cr.ClusterId, Index: pos.Index}
	if err == nil {
		err = parseChangeRecord(raw).eachEntry(func(e trackedEntry) { mark.Checksum = e.checksum })
	}
	return mark, err
}

// Delta is the difference between an earlier state and a View, which must stay open.
type Delta struct {
	Added, Removed int64 // emails

	v     *View
	since uint64
}

// DeltaSince returns ErrNotTracked unless the view descends from the state of the mark, and every
// change in between was tracked.
func (v *View) DeltaSince(since Mark) (*Delta, error) {
	now, err := v.Mark()
	if err != nil {
		return nil, err
	}
	d := &Delta{v: v, since: since.Index}
	descends, last := false, uint64(0)
	err = d.eachRecord(func(r changeRecord) error {
		if last != 0 && (r.from != last || !descends) {
			return ErrNotTracked
		}
		return r.eachEntry(func(e trackedEntry) {
			if last = e.index; e.index == since.Index {
				descends = e.checksum == since.Checksum
			} else if e.index > since.Index {
				d.Added, d.Removed = d.Added+int64(e.added), d.Removed+int64(e.removed)
			}
		})
	})
	if err == nil && (!descends || last != now.Index || now.Cluster != since.Cluster) {
		err = ErrNotTracked
	}
	return d, err
}

// eachRecord begins with the record that has the mark's entry. Nodes cut their batches differently,
// so that record may also name keys that changed before the mark. Copying those does no harm.
func (d *Delta) eachRecord(f func(changeRecord) error) error {
	it, err := d.v.Iter(changeRecordKey(d.since), after(prefixChanges))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		if err := f(parseChangeRecord(it.Value())); err != nil {
			return err
		}
	}
	return it.Err()
}

// sortKeys puts each changed key into scratch. Its value there is the end of the longest range that
// was deleted from that key on, or empty.
func (d *Delta) sortKeys(o DeltaOptions) error {
	s := &keySorter{db: o.Scratch, batch: o.Scratch.NewBatch()}
	defer func() { s.batch.Close() }()
	for _, email := range o.Emails {
		if err := s.add(key(tabEmail, uint64(email)), nil); err != nil {
			return err
		}
	}
	for _, ranges := range []bool{false, true} { // ranges last, so that single keys need no lookup
		if err := d.eachRecord(func(r changeRecord) error {
			if err := o.Pace(len(r.keys.rest)); err != nil {
				return err
			}
			return r.eachKey(func(k, until []byte) error {
				if ranges != (len(until) > 0) {
					return nil
				}
				return s.add(k, until)
			})
		}); err != nil {
			return err
		}
	}
	return s.batch.Commit(false)
}

// DeltaOptions are the arguments of Delta.Encode.
type DeltaOptions struct {
	// Scratch is an empty store in which the keys are sorted.
	Scratch kv.Store
	// Pace is told how many bytes of change records were read. Its error ends the work.
	Pace func(n int) error
	// Emails are included even if they have not changed.
	Emails []store.EmailID
}

type keySorter struct {
	db    kv.Store
	batch kv.Batch
}

// sortBatchBytes is small, because a batch is indexed, and so is slower when it is large.
const sortBatchBytes = 256 << 10

func (s *keySorter) add(k, until []byte) error {
	if len(until) > 0 {
		longest, err := s.batch.Get(k)
		if err != nil && !errors.Is(err, kv.ErrNotFound) {
			return err
		}
		if bytes.Compare(longest, until) >= 0 {
			return nil
		}
	}
	if err := s.batch.Set(k, until); err != nil || s.batch.Len() < sortBatchBytes {
		return err
	}
	err := errors.Join(s.batch.Commit(false), s.batch.Close())
	s.batch = s.db.NewBatch()
	return err
}
