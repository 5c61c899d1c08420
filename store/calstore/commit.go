package calstore

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Commit makes the writes durable, and returns the revision that they have. Without writes it
// returns 0. After store.ErrConflict nothing was written, and the caller starts again.
func (tx *Tx) Commit(ctx context.Context, p record.Proposer) (revision uint64, err error) {
	if len(tx.writes)+len(tx.along) == 0 {
		return 0, nil
	}
	changes, err := tx.changes()
	if err != nil {
		return 0, err
	}
	op, err := state.PackMemos(changes)
	if err != nil {
		return 0, err
	}
	res, err := p.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_ChangeMemos{ChangeMemos: op} })
	return res.GetId(), err
}

func (tx *Tx) changes() (changes []*storepb.MemoChange, err error) {
	for id, w := range tx.writes {
		c := &storepb.MemoChange{Account: uint64(id.account), Kind: id.kind, Key: []byte(id.key), Value: w.value, Remove: w.remove, KeepMs: w.keepMs}
		if w.add != [2]int64{} {
			c.Add = w.add[:]
		}
		if revision, ok := tx.reads[id]; ok {
			c.IfRevision = &revision
		}
		changes = append(changes, c)
	}
	for id, revision := range tx.reads {
		if _, written := tx.writes[id]; !written {
			changes = append(changes, &storepb.MemoChange{Account: uint64(id.account), Kind: id.kind, Key: []byte(id.key), IfRevision: &revision, OnlyCheck: true})
		}
	}
	slices.SortFunc(changes, func(a, b *storepb.MemoChange) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Kind, b.Kind), bytes.Compare(a.Key, b.Key))
	})
	for _, c := range tx.along {
		m, err := c.Memo()
		if err != nil {
			return nil, err
		}
		changes = append(changes, m)
	}
	return changes, nil
}
