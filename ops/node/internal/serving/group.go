package serving

import (
	"context"
	"fmt"
	"sync"
)

// Group runs the parts of a node concurrently. The first part that fails calls Fail.
type Group struct {
	sync.WaitGroup
	Fail context.CancelCauseFunc
}

// Start runs serve in a new goroutine.
func (g *Group) Start(ctx context.Context, name string, serve func(context.Context) error) {
	g.Go(func() {
		if err := serve(ctx); err != nil {
			g.Fail(fmt.Errorf("%s: %w", name, err)) // has no effect if the node is already stopping
		}
	})
}
