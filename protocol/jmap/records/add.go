package records

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Add gives the changes that create a record under an id that none has had. Unlike a Tx's they conflict with nothing, so they suit a command that is
// costly to repeat. Records that are added in the same moment can pass the table's limits by that much.
func (t *Table) Add(v *state.View, a store.AccountID, id string, record any) ([]*storepb.MemoChange, error) {
	tx, err := t.Begin(v, a)
	if err != nil {
		return nil, err
	}
	if err := tx.Put(id, record); err != nil {
		return nil, err
	}
	return []*storepb.MemoChange{
		{Account: uint64(a), Kind: t.Kind, Key: []byte(keyHead), Add: []int64{tx.records, tx.bytes}},
		{Account: uint64(a), Kind: t.Kind, Key: []byte(keyRecord + id), Value: tx.changed[id]},
	}, nil
}
