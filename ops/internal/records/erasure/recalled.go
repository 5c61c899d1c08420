package erasure

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// eraseRecalled discards the copies that recalls have taken from the account's folders. Recalled queue
// entries and deleted items are erased with the others of their kind.
func (e *erasure) eraseRecalled(ctx context.Context) error {
	byRecall := map[uint64][]*storepb.RecallRef{}
	err := e.read(ctx, func(v *state.View) error {
		return v.AllRecalledCopies(func(c *storepb.RecalledCopy) bool {
			if c.Entry != nil && c.Ref.Account == uint64(e.person.Account) {
				byRecall[c.Recall] = append(byRecall[c.Recall], c.Ref)
			}
			return true
		})
	})
	if err != nil {
		return err
	}
	for recall, refs := range byRecall {
		for some := range slices.Chunk(refs, state.MaxRecallRefs) {
			if err := e.discardCopies(ctx, recall, some); err != nil {
				return err
			}
		}
	}
	return nil
}

func (e *erasure) discardCopies(ctx context.Context, recall uint64, refs []*storepb.RecallRef) error {
	if e.held {
		e.kept[kindRecalled] += len(refs)
		return nil
	}
	if e.preview {
		e.erased[kindRecalled] += len(refs)
		return nil
	}
	res, err := e.propose(ctx, &storepb.Command{Op: &storepb.Command_EndRecall{EndRecall: &storepb.EndRecall{Recall: recall, Copies: refs}}})
	e.erased[kindRecalled] += int(res.GetCount())
	return err
}
