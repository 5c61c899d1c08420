package record

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// The retry policy. In each round of a race one writer wins, so maxAttempts is also the number of
// concurrent writers that are certain to succeed.
const (
	maxAttempts = 64
	backoffStep = 5 * time.Millisecond
	maxBackoff  = 50 * time.Millisecond
)

// Viewer reads this node's copy of the state.
type Viewer interface{ View() *state.View }

// Reader can also wait until this node's copy is up to date.
type Reader interface {
	Viewer
	ReadBarrier(ctx context.Context) error
}

// Proposer writes to the replicated log.
type Proposer interface {
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
}

// Store reads and writes. *replica.Replica implements it.
type Store interface {
	Reader
	Proposer
}

// Change is a write that has not been committed yet. Its methods modify and return it.
type Change struct {
	memo   *storepb.MemoChange
	err    error // from encoding the value
	revoke bool
}

// FromMemo wraps a change that was built without a Table.
func FromMemo(m *storepb.MemoChange) Change { return Change{memo: m} }

// Memo returns the change for use in another command, such as the delivery of a message.
func (c Change) Memo() (*storepb.MemoChange, error) {
	if c.err != nil {
		return nil, fmt.Errorf("encode a %s record: %w", c.memo.Kind, c.err)
	}
	return c.memo, nil
}

// IfRevision makes the whole commit fail with store.ErrConflict unless the record has this
// revision. Revision 0 requires that the record does not exist.
func (c Change) IfRevision(revision uint64) Change {
	c.memo.IfRevision = &revision
	return c
}

// ExpireAfter overrides the table's TTL.
func (c Change) ExpireAfter(ttl time.Duration) Change {
	c.memo.KeepMs = uint64(ttl.Milliseconds())
	return c
}

// Add adds to the record's counters. Nodes can do this concurrently without a conflict.
func (c Change) Add(amounts ...int64) Change {
	c.memo.Add = amounts
	return c
}

// Revoke also makes every node recheck the open sessions of the record's account.
func (c Change) Revoke() Change {
	c.revoke = true
	return c
}

// Commit applies all changes or none, and returns the new revision of the records. Without changes
// it does nothing and returns 0.
func Commit(ctx context.Context, s Proposer, changes ...Change) (revision uint64, err error) {
	if len(changes) == 0 {
		return 0, nil
	}
	op := &storepb.ChangeMemos{}
	for _, c := range changes {
		m, err := c.Memo()
		if err != nil {
			return 0, err
		}
		if op.Changes = append(op.Changes, m); c.revoke {
			op.Revoke = m.Account
		}
	}
	res, err := s.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_ChangeMemos{ChangeMemos: op} })
	return res.GetId(), err
}

// CommitWithin is Commit with a timeout, for callers that do not need the revision.
func CommitWithin(ctx context.Context, timeout time.Duration, s Proposer, changes ...Change) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err := Commit(ctx, s, changes...)
	return err
}

// BarrierWithin waits at most timeout for this node's copy to be up to date.
func BarrierWithin(ctx context.Context, timeout time.Duration, s Reader) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.ReadBarrier(ctx)
}

// Latest returns a view that shows every write that was acknowledged before the call. The caller
// closes it.
func Latest(ctx context.Context, s Reader) (*state.View, error) {
	if err := s.ReadBarrier(ctx); err != nil {
		return nil, err
	}
	return s.View(), nil
}

// Read calls f with the Latest view.
func Read(ctx context.Context, s Reader, f func(*state.View) error) error {
	v, err := Latest(ctx, s)
	if err != nil {
		return err
	}
	defer v.Close()
	return f(v)
}

// Transact commits the changes that plan derives from the latest state, and starts again if a
// conditional change conflicts. An error from plan ends it and is returned unchanged.
func Transact(ctx context.Context, s Store, plan func(*state.View) ([]Change, error)) (revision uint64, err error) {
	var planErr error
	err = Retry(ctx, func() (err error) {
		var changes []Change
		if changes, planErr = planLatest(ctx, s, plan); planErr == nil {
			revision, err = Commit(ctx, s, changes...)
		}
		return err
	})
	if planErr != nil {
		return 0, planErr
	}
	return revision, err
}

func planLatest(ctx context.Context, s Reader, plan func(*state.View) ([]Change, error)) ([]Change, error) {
	v, err := Latest(ctx, s)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return plan(v)
}

// Retry calls attempt until it returns something other than store.ErrConflict, with a short random
// pause in between. It returns the conflict if ctx ends or the attempts are used up. Use it where
// Transact does not fit because the write is not a Commit.
func Retry(ctx context.Context, attempt func() error) error {
	for n := 1; ; n++ {
		err := attempt()
		if !errors.Is(err, store.ErrConflict) || n == maxAttempts {
			return err
		}
		if !task.Sleep(ctx, rand.N(min(time.Duration(n)*backoffStep, maxBackoff))) {
			return err
		}
	}
}
