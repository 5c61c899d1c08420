package replica

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Container is the encoded form of one body, held temporarily.
type Container interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// Tier reads bodies from the object store.
type Tier interface {
	// Open fetches and authenticates a whole body. Every error is a store.ErrUnavailable.
	Open(ctx context.Context, body *state.TieredBody) (Container, error)
}

// IsTiered reports whether this node's copy of the state locates a body in the object store.
func (r *Replica) IsTiered(id store.BodyID) bool {
	body, _ := r.locate(id) // a body that cannot be looked up is not known to be tiered
	return body != nil
}

// locate returns nil for a body that the nodes hold, and store.ErrNotFound for one without a message.
func (r *Replica) locate(id store.BodyID) (*state.TieredBody, error) {
	v := r.View()
	defer v.Close()
	body, err := v.TieredBody(id)
	if errors.Is(err, store.ErrNotFound) {
		if held := r.holds.tieredBody(id); held != nil {
			return held, nil
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open body %v: %w", id, err)
	}
	return body, nil
}

// fetchToRead fetches a body of which this node has no intact copy. The body may have been tiered,
// repacked or recalled since the state that this node has applied, so after a failure it looks again.
func (r *Replica) fetchToRead(ctx context.Context, id store.BodyID) (Container, error) {
	first, err := r.locate(id)
	if err != nil {
		return nil, err
	}
	if ctx.Err() != nil { // package bodywait asks for local bodies in this way
		return nil, store.Errorf(store.ErrUnavailable, "body %v is not on this node", id)
	}
	c, failure := r.fetchAt(ctx, id, first)
	if failure == nil || !r.hasTier() || r.ReadBarrier(ctx) != nil {
		return c, failure
	}
	second, err := r.locate(id)
	if err != nil {
		return nil, err
	}
	if packOf(first) == packOf(second) {
		return nil, failure
	}
	return r.fetchAt(ctx, id, second)
}

func packOf(body *state.TieredBody) uint64 {
	if body == nil {
		return 0
	}
	return body.Pack
}

func (r *Replica) hasTier() bool {
	v := r.View()
	defer v.Close()
	t, err := v.Tier()
	return err == nil && t.Generation > 0
}

// fetchAt fetches a body from the object store or, if tiered is nil, from another node.
func (r *Replica) fetchAt(ctx context.Context, id store.BodyID, tiered *state.TieredBody) (Container, error) {
	if tiered != nil {
		if r.cfg.Tier == nil {
			return nil, store.Errorf(store.ErrUnavailable, "body %v is in the object store, which this process cannot read", id)
		}
		return r.cfg.Tier.Open(ctx, tiered)
	}
	r.suspect(id)
	s, err := r.fetch(ctx, id, nil)
	if err != nil {
		return nil, err
	}
	return s, nil
}
