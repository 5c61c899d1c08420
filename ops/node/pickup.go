package node

import "context"

func (n *node) runPickup(ctx context.Context) error {
	<-ctx.Done()
	return nil
}
