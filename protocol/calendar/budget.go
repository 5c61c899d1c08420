package calendar

import "cmp"

// ObjectSteps is the budget for the work on one object: some tens of milliseconds.
const ObjectSteps = 300_000

// Budget bounds the work of expansion. A step is the test of one day or the creation of one
// instance. A Budget is not safe for concurrent use.
type Budget struct {
	left  int64
	cause error // given to Fail
}

// NewBudget returns a budget of so many steps.
func NewBudget(steps int64) *Budget { return &Budget{left: steps} }

// Spend takes steps from the budget, and reports whether it had them.
func (b *Budget) Spend(steps int) bool {
	b.left -= int64(steps)
	return b.left >= 0
}

func (b *Budget) exhaust() { b.left = min(b.left, -1) }

// Fail ends all work on the budget for another reason, such as a lack of memory.
func (b *Budget) Fail(cause error) {
	b.exhaust()
	b.cause = cause
}

// Err returns ErrTooComplex, or the cause given to Fail, once the budget is used up.
func (b *Budget) Err() error {
	if b.left < 0 {
		return cmp.Or(b.cause, ErrTooComplex)
	}
	return nil
}
