package queue

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Proposer carries out commands.
type Proposer interface {
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
}

// actAtOnce is how many entries one command is about: all others wait while it is applied.
const actAtOnce = 500

// Act does with any number of entries what an administrator could. Their traces tell who and why.
func Act(ctx context.Context, s Proposer, refs []*storepb.QueueRef, action store.QueueAction, who, why string) error {
	for part := range slices.Chunk(refs, actAtOnce) {
		op := &storepb.QueueAdmin{Refs: part, Action: uint32(action), Who: who, Reason: why}
		if _, err := s.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_QueueAdmin{QueueAdmin: op} }); err != nil {
			return fmt.Errorf("update %d queue entries (%s): %w", len(part), why, err)
		}
	}
	return nil
}
