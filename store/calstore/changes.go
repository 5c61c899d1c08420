package calstore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store/storepb"
)

// A calendar remembers this many deletions. Beyond that it forgets the oldest, and a client that has
// not synchronized since must read the whole calendar again.
const (
	maxTombstones    = 5000
	prunedTombstones = 1000
)

// ErrChangesUnknown means that the changes since a revision are no longer known.
var ErrChangesUnknown = errors.New("the changes since that state are not available")

// Change is the last thing that happened to an object in a calendar.
type Change struct {
	// Entry is the object. If it was deleted or moved away, only Name, ID, Revision and Created are set.
	*Entry
	Deleted bool
}

func tombstoneKey(ref Ref, name, id string) memoID { return Location{ref, name + "/" + id}.key("x") }

func (tx *Tx) tombstones(ref Ref) (list []*Entry, err error) {
	err = tx.each(Location{Calendar: ref}.key("x"), func(rest string, m *storepb.Memo) (bool, error) {
		e := &Entry{Revision: m.Revision}
		e.Name, e.ID, _ = strings.Cut(rest, "/")
		e.Created, _ = binary.Uvarint(m.Value)
		list = append(list, e)
		return true, nil
	})
	return list, err
}

func (tx *Tx) pruneTombstones(ref Ref) error {
	counts, err := tx.counts(ref.key("t"))
	if err != nil || counts[1] < maxTombstones {
		return err
	}
	if _, err := tx.get(ref.key("t")); err != nil { // only one of two concurrent deletions prunes
		return err
	}
	list, err := tx.tombstones(ref)
	slices.SortFunc(list, func(a, b *Entry) int { return cmp.Compare(a.Revision-1, b.Revision-1) }) // those of tx have 0, and come last
	pruned := list[:max(0, len(list)-(maxTombstones-prunedTombstones))]
	pruned = slices.DeleteFunc(pruned, func(t *Entry) bool { return t.Revision == 0 }) // they would reset the oldest known revision
	for _, t := range pruned {
		err = errors.Join(err, tx.remove(tombstoneKey(ref, t.Name, t.ID)), tx.set(ref.key("f"), binary.AppendUvarint(nil, t.Revision)))
	}
	// An object that moves back and forth is counted more often than it has tombstones.
	return errors.Join(err, tx.touch(ref, 0, int64(len(list)-len(pruned))-counts[1]))
}

// Changes returns the objects of a calendar that changed after one revision, and those that were
// deleted after another, which is not lower. They are sorted by revision and name. A name or an id
// can occur both as deleted and as present.
func (tx *Tx) Changes(ref Ref, changedAfter, deletedAfter uint64) (list []Change, err error) {
	floor, err := tx.stored(ref.key("f"))
	if err != nil {
		return nil, err
	}
	if oldest, _ := binary.Uvarint(floor.GetValue()); deletedAfter < oldest || deletedAfter > tx.cluster.MemoRevision {
		return nil, ErrChangesUnknown
	}
	if revision, err := tx.Revision(ref); err != nil || revision <= changedAfter {
		return nil, err
	}
	tombstones, err := tx.tombstones(ref)
	for _, t := range tombstones {
		if t.Revision > deletedAfter {
			list = append(list, Change{t, true})
		}
	}
	err = errors.Join(err, tx.Entries(ref, func(e *Entry) (bool, error) {
		if e.Revision > changedAfter {
			list = append(list, Change{Entry: e})
		}
		return true, nil
	}))
	slices.SortFunc(list, func(a, b Change) int { return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Name, b.Name)) })
	return list, err
}
