package replica

import (
	"context"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/store"
)

// A node that is being rebuilt needs very many bodies, and most are small. With one request at a
// time on each stream, the round trip to a busy peer would set the speed, far below the pace that
// clients can bear. So these requests are pipelined. serveGet needs no change for that.
const (
	prefetchStreams = 4
	// prefetchDepth is how many requests are sent at once. They fit into one streamBuffer, so sending
	// them never waits for the answers to be read.
	prefetchDepth = 64
)

// prefetch stores as many of the bodies as it can get without a retry, and does not sync them. The
// caller then passes the same ids to bring, which fetches the rest and reports any error.
func (r *Replica) prefetch(ctx context.Context, ids []store.BodyID) {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(prefetchStreams)
	for group := range slices.Chunk(ids, prefetchDepth) {
		g.Go(func() error { return r.prefetchGroup(ctx, group) })
	}
	if err := g.Wait(); err != nil {
		r.cfg.Logger.Debug("pipelined fetching of message bodies stopped", "err", err)
	}
}

func (r *Replica) prefetchGroup(ctx context.Context, ids []store.BodyID) (err error) {
	peers := r.fetchOrder()
	if len(peers) == 0 {
		return errNobody
	}
	if err := r.pace.awaitNextBody(ctx); err != nil {
		return err
	}
	s, err := r.pools.get(ctx, peers[0], methodGet)
	if err != nil {
		return err
	}
	defer func() { s.release(err == nil) }() // after an error, answers may still be on their way
	var requests []byte
	for _, id := range ids {
		requests = append(requests, id[:]...)
	}
	for _, id := range ids {
		if err := r.storeNextAnswer(ctx, s, requests, id); err != nil {
			return err
		}
		requests = nil // they have all been sent
	}
	return nil
}

// storeNextAnswer sends the requests, if any, and stores the next body that arrives. It is no error
// if the peer has no intact copy.
func (r *Replica) storeNextAnswer(ctx context.Context, s *stream, requests []byte, id store.BodyID) error {
	if err := r.roomFor(r.arriving.Load()); err != nil {
		return err
	}
	if err := r.pace.awaitBytes(ctx, pacePipelinedBody); err != nil {
		return err
	}
	body := &fetchedBody{}
	defer body.Close()
	status, err := s.ask(ctx, requests, func(size int64) (io.Writer, error) {
		return paced{ctx, r.pace, body}, body.create(r.cfg.SpoolDir, size, r.spoolRepair)
	})
	if err != nil || status != statusOK || body.verify(id) != nil {
		return err
	}
	return r.storeFetched(ctx, id, body)
}
