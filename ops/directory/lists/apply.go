package lists

import (
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/i18n"
)

const (
	// stepsAtOnce commands share their writes to the log.
	stepsAtOnce = 64
	// stepTimeout outlasts an election, and a wait behind the hashes of the other steps.
	stepTimeout = time.Minute
)

// apply takes the steps, round by round.
func (p *plan) apply(ctx context.Context) error {
	defer p.weak.add(p.steps) // also when it breaks off; not sooner, for the import needs the processors
	rounds := map[int][]*step{}
	for _, s := range p.steps {
		if s.do != nil {
			rounds[s.round] = append(rounds[s.round], s)
		}
	}
	for _, round := range slices.Sorted(maps.Keys(rounds)) {
		if err := takeSteps(ctx, rounds[round]); err != nil {
			return i18n.Errorf(nil, "lists.interrupted", "the import was interrupted; run it again to continue: %w", err)
		}
	}
	return nil
}

func takeSteps(ctx context.Context, steps []*step) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(stepsAtOnce)
	for _, s := range steps {
		g.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			ctx, cancel := context.WithTimeout(ctx, stepTimeout)
			defer cancel()
			return s.settle(s.do(ctx))
		})
	}
	return g.Wait()
}
