package node

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// readiness tells whether clients should come to this node.
type readiness struct {
	replica *replica.Replica
	stage   atomic.Int32
}

// errLeaving and errStarting are why a node is no target for clients although its replica could serve.
var (
	errLeaving  = fmt.Errorf("this node is stopping: %w", store.ErrUnavailable)
	errStarting = fmt.Errorf("this node does not listen for clients yet: %w", store.ErrUnavailable)
)

// The stages of a node's life for its clients.
const (
	stageStarting int32 = iota
	stageServing
	stageLeaving
)

// check tells whether clients should come to this node, and why not. Sessions that are there go by the replica's own answer.
func (r *readiness) check() error {
	switch r.stage.Load() {
	case stageStarting:
		if err := r.replica.Ready(); err != nil {
			return err
		}
		return errStarting
	case stageLeaving:
		return errLeaving
	}
	return r.replica.Ready()
}

// wait returns when the node can serve: a client that came earlier would be sent away. A full disk is no reason to wait, for
// those who read.
func (r *readiness) wait(ctx context.Context) error {
	for {
		if r.servesReaders() {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// servesReaders tells whether the node has a majority and is up to date, however full its disk is.
func (r *readiness) servesReaders() bool {
	err := r.replica.Ready()
	return err == nil || errors.Is(err, store.ErrNoSpace)
}
