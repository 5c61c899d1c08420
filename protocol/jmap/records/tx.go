package records

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// keptDestroyed is how many destroyed records a table knows of. Over it the oldest are forgotten, and a client that was away since must read all anew.
const (
	keptDestroyed = 2000
	forgetStep    = 1200
)

// Tx is changes of an account's records, up to jmap.MaxSet of them.
type Tx struct {
	table   *Table
	view    *state.View
	account store.AccountID

	revision       uint64
	counts         [3]int64          // of the head, as it was read
	records, bytes int64             // more than that
	changed        map[string][]byte // values by id; nil: destroyed
	along          []*storepb.MemoChange
	packs          bool
}

// Begin starts from what a view shows, which must stay open.
func (t *Table) Begin(v *state.View, a store.AccountID) (*Tx, error) {
	head, err := v.Memo(a, t.Kind, []byte(keyHead))
	tx := &Tx{table: t, view: v, account: a, revision: head.GetRevision(), changed: map[string][]byte{}}
	for i, n := range head.GetCounts() {
		tx.counts[i] = int64(n)
	}
	return tx, err
}

// NewID is an id that no record has had.
func NewID() string { return "R" + rand.Text()[:16] }

// Len is the number of records.
func (tx *Tx) Len() int { return int(tx.counts[0] + tx.records) }

func (tx *Tx) memo(key string) (*storepb.Memo, error) {
	return tx.view.Memo(tx.account, tx.table.Kind, []byte(key))
}

// value is what the record's memo will hold; stored is the memo as it was.
func (tx *Tx) value(id string) (value []byte, stored *storepb.Memo, err error) {
	stored, err = tx.memo(keyRecord + id)
	if value, ok := tx.changed[id]; ok {
		return value, stored, err
	}
	return stored.GetValue(), stored, err
}

// Read is Table.Read with the changes so far.
func (tx *Tx) Read(id string) (jmap.Object, error) {
	value, _, err := tx.value(id)
	if value == nil || err != nil {
		return nil, err
	}
	return decode(id, value)
}

// Put creates or replaces a record, which must be a JSON object. Over the table's limits its error is a *jmap.SetError.
func (tx *Tx) Put(id string, record any) error {
	raw, err := jmap.Marshal(record)
	if err != nil {
		return err
	}
	old, stored, err := tx.value(id)
	if err != nil {
		return err
	}
	value := append(binary.AppendUvarint(nil, created(stored)), raw...)
	more := weight(value) - weight(old)
	switch limit := min(tx.table.MaxBytes, state.MaxMemoBytes-binary.MaxVarintLen64); {
	case len(raw) > limit:
		return jmap.Refuse("tooLarge", "a record of this type cannot exceed %d bytes", limit)
	case old == nil && tx.Len() >= tx.table.Max, more > 0 && tx.counts[1]+tx.bytes+more > maxTableBytes:
		return jmap.Refuse("overQuota", "an account can have at most %d records of this type, and %d MiB in total", tx.table.Max, maxTableBytes>>20)
	case old == nil:
		tx.records++
	}
	tx.changed[id], tx.bytes = value, tx.bytes+more
	return nil
}

// weight is what a record takes of maxTableBytes. An object of five bytes takes hundreds in memory, so none counts for less than a usual one.
func weight(value []byte) int64 {
	const objectBytes = 32
	return int64(max(len(value), objectBytes*bytes.Count(value, []byte("{"))))
}

// Delete destroys a record, if there is one.
func (tx *Tx) Delete(id string) error {
	old, _, err := tx.value(id)
	if old != nil && err == nil {
		tx.changed[id], tx.records, tx.bytes = nil, tx.records-1, tx.bytes-weight(old)
	}
	return err
}

// Commit makes the changes in a command of their own, and answers with the table's revision.
func (tx *Tx) Commit(ctx context.Context, r *replica.Replica) (uint64, error) {
	memos, err := tx.Memos()
	if memos == nil {
		return tx.revision, err
	}
	op := &storepb.ChangeMemos{Changes: memos}
	if tx.packs {
		if op, err = state.PackMemos(memos); err != nil {
			return 0, err
		}
	}
	res, err := r.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_ChangeMemos{ChangeMemos: op} })
	return res.GetId(), err
}

// Pack lets Commit compress a large command, which needs store.FormatCalendars.
func (tx *Tx) Pack() { tx.packs = true }

// Along has changes of other memos go into the command, if a record changes.
func (tx *Tx) Along(changes ...*storepb.MemoChange) { tx.along = append(tx.along, changes...) }

// Memos are the changes for one command; none if nothing has changed. The command is refused with store.ErrConflict if another Tx came in between.
func (tx *Tx) Memos() ([]*storepb.MemoChange, error) {
	if len(tx.changed) == 0 {
		return nil, nil
	}
	w := &writes{values: map[string][]byte{}}
	if err := tx.forget(w); err != nil {
		return nil, err
	}
	for id, value := range tx.changed {
		if err := tx.write(w, id, value); err != nil {
			return nil, err
		}
	}
	changes := []*storepb.MemoChange{{Key: []byte(keyHead), IfRevision: &tx.revision, Add: []int64{tx.records, tx.bytes, w.destroyed}}}
	for _, key := range slices.Sorted(maps.Keys(w.values)) {
		changes = append(changes, &storepb.MemoChange{Key: []byte(key), Value: w.values[key], Remove: w.values[key] == nil})
	}
	for _, c := range changes {
		c.Account, c.Kind = uint64(tx.account), tx.table.Kind
	}
	return append(changes, tx.along...), nil
}

// writes are the new values of memos by key, nil to remove one, and how many more of them are of destroyed records.
type writes struct {
	values    map[string][]byte
	destroyed int64
}

func (w *writes) dropDestroyed(key string) {
	if _, dropped := w.values[key]; !dropped {
		w.values[key] = nil
		w.destroyed--
	}
}

func (tx *Tx) write(w *writes, id string, value []byte) error {
	if w.values[keyRecord+id] = value; value != nil {
		before, err := tx.memo(keyDestroyed + id) // an id that the caller has chosen may come back
		if before != nil {
			w.dropDestroyed(keyDestroyed + id)
		}
		return err
	}
	stored, err := tx.memo(keyRecord + id)
	if stored != nil {
		w.values[keyDestroyed+id] = binary.AppendUvarint(nil, created(stored))
		w.destroyed++
	}
	return err
}

func (tx *Tx) forget(w *writes) error {
	if tx.counts[2] <= keptDestroyed {
		return nil
	}
	revisions := map[string]uint64{}
	err := tx.view.EachMemo(tx.account, tx.table.Kind, []byte(keyDestroyed), func(key []byte, m *storepb.Memo) bool {
		revisions[string(key)] = m.Revision
		return true
	})
	oldest := slices.SortedFunc(maps.Keys(revisions), func(a, b string) int { return cmp.Compare(revisions[a], revisions[b]) })
	for _, key := range oldest[:min(forgetStep, len(oldest))] {
		w.dropDestroyed(key)
		w.values[keyForgotten] = binary.AppendUvarint(nil, revisions[key])
	}
	return err
}
