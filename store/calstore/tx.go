package calstore

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Tx reads calendars from one view, together with its own writes. It is for one goroutine.
type Tx struct {
	view    *state.View
	cluster *storepb.ClusterRecord
	reads   map[memoID]uint64 // revisions; nil if the Tx is never committed
	writes  map[memoID]write
	growth  map[store.AccountID]int64 // of the quota's usage
	along   []record.Change

	sizeBytes  int                      // of the values in writes
	undo       []replaced               // for Atomically, the oldest first
	outboxFull map[store.AccountID]bool // the answers of IsOutboxFull
}

// replaced is what a write changed in a Tx.
type replaced struct {
	id     memoID
	write  *write // nil if the memo was not written before
	growth int64
}

type memoID struct {
	account   store.AccountID
	kind, key string
}

type write struct {
	value  []byte
	remove bool
	add    [2]int64
	keepMs uint64
}

// Read returns a Tx that only reads. The view must stay open.
func Read(v *state.View) (*Tx, error) {
	cluster, err := v.Cluster()
	return &Tx{view: v, cluster: cluster}, err
}

// Begin returns a Tx that can be committed. The view must stay open.
func Begin(v *state.View) (*Tx, error) {
	tx, err := Read(v)
	tx.reads, tx.writes, tx.growth = map[memoID]uint64{}, map[memoID]write{}, map[store.AccountID]int64{}
	tx.outboxFull = map[store.AccountID]bool{}
	return tx, err
}

// View returns the view that tx reads.
func (tx *Tx) View() *state.View { return tx.view }

// Epoch returns a text that a restore changes. A restored cluster assigns revisions again that
// clients have seen, so each ETag and sync token has the epoch in it.
func (tx *Tx) Epoch() string {
	sum := sha256.Sum256([]byte(tx.cluster.ClusterId))
	return hex.EncodeToString(sum[:5])
}

func own(account store.AccountID, key string) memoID { return memoID{account, state.CalendarMemo, key} }

// stored reads a memo as the view has it, without noting its revision.
func (tx *Tx) stored(id memoID) (*storepb.Memo, error) {
	return tx.view.Memo(id.account, id.kind, []byte(id.key))
}

// peek is stored with the writes so far. A memo that tx has written has the revision 0.
func (tx *Tx) peek(id memoID) (*storepb.Memo, error) {
	if w, ok := tx.writes[id]; ok && w.remove {
		return nil, nil
	} else if ok {
		return &storepb.Memo{Value: w.value}, nil
	}
	return tx.stored(id)
}

// get is peek, and makes the commit depend on the memo.
func (tx *Tx) get(id memoID) (*storepb.Memo, error) {
	if _, noted := tx.reads[id]; !noted && tx.reads != nil {
		m, err := tx.stored(id)
		if err != nil {
			return nil, err
		}
		tx.reads[id] = m.GetRevision()
	}
	return tx.peek(id)
}

func (tx *Tx) getJSON(id memoID, value any) (found bool, err error) {
	m, err := tx.get(id)
	if m == nil {
		return false, err
	}
	return true, json.Unmarshal(m.Value, value)
}

// counts returns the counters of a memo, with the writes so far.
func (tx *Tx) counts(id memoID) (counts [2]int64, err error) {
	m, err := tx.stored(id)
	counts = tx.writes[id].add
	for i, n := range m.GetCounts() {
		counts[i] += int64(n)
	}
	return counts, err
}

// each calls f with the rest of the key for the memos whose keys begin with prefix.key, until f
// fails or returns false. The stored ones come first, in the order of their keys.
func (tx *Tx) each(prefix memoID, f func(rest string, m *storepb.Memo) (bool, error)) (err error) {
	more := true
	walked := tx.view.EachMemo(prefix.account, prefix.kind, []byte(prefix.key), func(key []byte, m *storepb.Memo) bool {
		id := memoID{prefix.account, prefix.kind, string(key)}
		if _, written := tx.writes[id]; !written {
			more, err = f(id.key[len(prefix.key):], m)
		}
		return more && err == nil
	})
	for id, w := range tx.writes {
		if rest, ok := strings.CutPrefix(id.key, prefix.key); ok && more && err == nil && !w.remove && id.account == prefix.account && id.kind == prefix.kind {
			more, err = f(rest, &storepb.Memo{Value: w.value})
		}
	}
	return cmp.Or(err, walked)
}

// apply adds a write. Its counters add to those of an earlier write.
func (tx *Tx) apply(id memoID, w write) error {
	before := replaced{id: id, growth: tx.growth[id.account]}
	if earlier, ok := tx.writes[id]; ok {
		before.write = &earlier
	}
	tx.undo = append(tx.undo, before)
	if id.kind == state.CalendarMemo {
		old, err := tx.peek(id)
		if err != nil {
			return err
		}
		if old != nil {
			tx.growth[id.account] -= state.MemoCharge([]byte(id.key), old.Value)
		}
		if !w.remove {
			tx.growth[id.account] += state.MemoCharge([]byte(id.key), w.value)
		}
	}
	for i, n := range tx.writes[id].add {
		w.add[i] += n
	}
	tx.sizeBytes += len(w.value) - len(tx.writes[id].value)
	tx.writes[id] = w
	return nil
}

func (tx *Tx) set(id memoID, value []byte) error { return tx.apply(id, write{value: value}) }

func (tx *Tx) remove(id memoID) error { return tx.apply(id, write{remove: true}) }

func (tx *Tx) setJSON(id memoID, value any) error {
	raw, err := json.Marshal(value)
	return cmp.Or(err, tx.set(id, raw))
}

// Along adds changes of other records to the command.
func (tx *Tx) Along(changes ...record.Change) { tx.along = append(tx.along, changes...) }

// Atomically calls f, and takes back its writes if it fails.
func (tx *Tx) Atomically(f func() error) error {
	writes, along, sizeBytes := len(tx.undo), len(tx.along), tx.sizeBytes
	err := f()
	if err == nil {
		return nil
	}
	for _, r := range slices.Backward(tx.undo[writes:]) {
		tx.growth[r.id.account] = r.growth
		if r.write == nil {
			delete(tx.writes, r.id)
		} else {
			tx.writes[r.id] = *r.write
		}
	}
	tx.undo, tx.along, tx.sizeBytes = tx.undo[:writes], tx.along[:along], sizeBytes
	return err
}

// SizeBytes returns the size of the values that are written so far.
func (tx *Tx) SizeBytes() int { return tx.sizeBytes }

// IsFull reports whether a batch of independent changes should go on in another transaction.
func (tx *Tx) IsFull() bool {
	const batchWrites, batchBytes = 1000, 200 << 10
	return len(tx.writes) >= batchWrites || tx.sizeBytes >= batchBytes
}

// Growth returns by how many bytes the writes so far raise the usage of an account.
func (tx *Tx) Growth(a store.AccountID) int64 { return tx.growth[a] }

// Excess returns by how many bytes an account exceeds a percentage of its quota with the writes so
// far, or 0.
func (tx *Tx) Excess(a *storepb.Account, percent int64) (int64, error) {
	quota, _, err := tx.view.Quota(a)
	if err != nil || quota <= 0 {
		return 0, err
	}
	used, err := tx.view.Usage(store.AccountID(a.Id))
	return max(0, used.GetBytes()+tx.growth[store.AccountID(a.Id)]-(quota-quota/100*(100-percent))), err
}

// encodeWithText returns a value as one line of JSON, followed by a text that JSON would inflate.
func encodeWithText(value any, text []byte) ([]byte, error) {
	raw, err := json.Marshal(value)
	return slices.Concat(raw, []byte("\n"), text), err
}

func decodeWithText(raw []byte, value any) (text []byte, err error) {
	head, text, _ := bytes.Cut(raw, []byte("\n"))
	if err := json.Unmarshal(head, value); err != nil {
		return nil, fmt.Errorf("decode a stored calendar record: %w", err)
	}
	return text, nil
}
