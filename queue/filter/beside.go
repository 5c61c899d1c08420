package filter

import (
	"context"
	"errors"
	"sync"
)

// Beside asks checks at the same time, and merges what they say in their order. As soon as one rejects the message, the others are let go, unless
// it was taken already: then it is kept, and who releases what looks like spam must know that it has a virus.
type Beside []Checker

// NeedsContent implements Checker.
func (b Beside) NeedsContent(d Direction) bool { return Chain(b).NeedsContent(d) }

// Check implements Checker.
func (b Beside) Check(ctx context.Context, m *Message) (Verdict, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type said struct {
		verdict Verdict
		err     error
	}
	all := make([]said, len(b))
	var others sync.WaitGroup
	for i, c := range b {
		check := func() {
			v, err := ask(ctx, c, m)
			if all[i] = (said{v, err}); v.Action == Reject && err == nil && !m.Late {
				cancel()
			}
		}
		if i < len(b)-1 {
			others.Go(check)
		} else {
			check()
		}
	}
	others.Wait() // none may read the message after Check has returned
	var v, putOff Verdict
	var failed []error
	for _, a := range all {
		if a.err != nil {
			failed = append(failed, a.err)
		}
		if a.verdict.Action == Tempfail { // a milter says so when its own scanner is away
			a.verdict.Unchecked = true
			putOff = a.verdict
		}
		v.merge(a.verdict)
	}
	switch {
	case v.Action == Reject && !m.Late:
		return v, nil
	case v.Action >= Quarantine && (len(failed) > 0 || putOff.Action == Tempfail): // a release would overrule the check that was not made
		v = putOff
	}
	return v, errors.Join(failed...)
}
