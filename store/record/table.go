package record

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Site is the owner of records that belong to no account.
const Site store.AccountID = 0

// Table describes one kind of record. Kind and the encoding are stored data and must never change.
// Create it with Declare: a literal has no owner and no lifecycle.
type Table[T any] struct {
	Kind   string                  // lower-case letters, digits and "-"
	TTL    time.Duration           // counted from each write; 0: records do not expire
	Encode func(T) ([]byte, error) // default: JSON
	Decode func([]byte) (T, error) // default: JSON

	declaration Declaration
}

// Strings is DeclareStrings without an owner and a lifecycle, for programs outside the server.
func Strings(kind string, ttl time.Duration) Table[string] {
	return Table[string]{Kind: kind, TTL: ttl,
		Encode: func(s string) ([]byte, error) { return []byte(s), nil },
		Decode: func(raw []byte) (string, error) { return string(raw), nil }}
}

// Row is a record as it was read.
type Row[T any] struct {
	Account  store.AccountID
	Key      string // any bytes
	Value    T
	Counts   []uint64 // see Change.Add
	Revision uint64   // changes with each write; 0: the record does not exist
}

// Exists reports whether the record was found.
func (r Row[T]) Exists() bool { return r.Revision != 0 }

// Count returns the record's first counter, or 0 if it has none.
func (r Row[T]) Count() int64 {
	if len(r.Counts) == 0 {
		return 0
	}
	return int64(r.Counts[0])
}

// Get reads a record. A missing record is not an error: its row has the zero Value.
func (t Table[T]) Get(v *state.View, account store.AccountID, key string) (Row[T], error) {
	m, err := v.Memo(account, t.Kind, []byte(key))
	if err != nil || m == nil {
		return Row[T]{Account: account, Key: key}, err
	}
	return t.row(account, key, m)
}

// Local is Get on this node's current copy, which may lag behind the cluster.
func (t Table[T]) Local(s Viewer, account store.AccountID, key string) (Row[T], error) {
	v := s.View()
	defer v.Close()
	return t.Get(v, account, key)
}

// Each calls f in key order for the records whose keys begin with prefix, until f returns false.
func (t Table[T]) Each(v *state.View, account store.AccountID, prefix string, f func(Row[T]) bool) error {
	var undecodable error
	err := v.EachMemo(account, t.Kind, []byte(prefix), func(key []byte, m *storepb.Memo) bool {
		var row Row[T]
		row, undecodable = t.row(account, string(key), m)
		return undecodable == nil && f(row)
	})
	return cmp.Or(err, undecodable)
}

// List returns the records whose keys begin with prefix, in key order.
func (t Table[T]) List(v *state.View, account store.AccountID, prefix string) (rows []Row[T], err error) {
	err = t.Each(v, account, prefix, func(row Row[T]) bool {
		rows = append(rows, row)
		return true
	})
	return rows, err
}

// Update reads the latest value of a record, lets edit change it, and writes it back. If another
// write came in between, it starts again, so edit may run several times. An error from edit ends
// the update and is returned unchanged.
func (t Table[T]) Update(ctx context.Context, s Store, account store.AccountID, key string, edit func(*Row[T]) error) (row Row[T], err error) {
	revision, err := Transact(ctx, s, func(v *state.View) (_ []Change, err error) {
		if row, err = t.Get(v, account, key); err != nil {
			return nil, err
		}
		if err := edit(&row); err != nil {
			return nil, err
		}
		return []Change{t.Save(row)}, nil
	})
	row.Revision = revision
	return row, err
}

// Put returns the change that creates or overwrites a record.
func (t Table[T]) Put(account store.AccountID, key string, value T) Change {
	c := Change{memo: &storepb.MemoChange{Account: uint64(account), Kind: t.Kind, Key: []byte(key)}}
	if t.Encode != nil {
		c.memo.Value, c.err = t.Encode(value)
	} else {
		c.memo.Value, c.err = json.Marshal(value)
	}
	return c.ExpireAfter(t.TTL)
}

// Save returns the change that writes a row back, unless the record has changed since it was read.
func (t Table[T]) Save(row Row[T]) Change {
	return t.Put(row.Account, row.Key, row.Value).IfRevision(row.Revision)
}

// Delete returns the change that deletes a record, whether or not it exists.
func (t Table[T]) Delete(account store.AccountID, key string) Change {
	return Change{memo: &storepb.MemoChange{Account: uint64(account), Kind: t.Kind, Key: []byte(key), Remove: true}}
}

func (t Table[T]) row(account store.AccountID, key string, m *storepb.Memo) (Row[T], error) {
	row := Row[T]{Account: account, Key: key, Counts: m.Counts, Revision: m.Revision}
	var err error
	if t.Decode != nil {
		row.Value, err = t.Decode(m.Value)
	} else {
		err = json.Unmarshal(m.Value, &row.Value)
	}
	if err != nil {
		return row, fmt.Errorf("decode a stored %s record: %w", t.Kind, err)
	}
	return row, nil
}
