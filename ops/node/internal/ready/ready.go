package ready

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// State is the readiness of a node. It begins in the stage Starting.
type State struct {
	Replica *replica.Replica

	stage                atomic.Int32
	probed, probedBefore atomic.Pointer[time.Time] // times of the last two requests for /readyz
}

// Stage is a stage in the life of a node, as its clients see it.
type Stage int32

// The stages.
const (
	Starting Stage = iota
	Serving
	Drained
	Stopping
)

// Reasons why a node takes no clients although its replica could serve them.
var (
	ErrDrained  = store.Errorf(store.ErrUnavailable, "%s", i18n.Stored("node.drained", "this node is drained"))
	ErrStarting = store.Errorf(store.ErrUnavailable, "%s", i18n.Stored("node.not-listening", "this node is not listening for clients yet"))
	errStopping = store.Errorf(store.ErrUnavailable, "%s", i18n.Stored("node.stopping", "this node is stopping"))
)

// Stage returns the current stage.
func (r *State) Stage() Stage { return Stage(r.stage.Load()) }

// SetStage changes the stage.
func (r *State) SetStage(s Stage) { r.stage.Store(int32(s)) }

// Check returns nil if new clients should come to this node, and otherwise the reason. Established
// sessions depend on the replica alone.
func (r *State) Check() error {
	switch r.Stage() {
	case Starting:
		if err := r.Replica.Ready(); err != nil {
			return err
		}
		return ErrStarting
	case Drained:
		return ErrDrained
	case Stopping:
		return errStopping
	}
	return r.Replica.Ready()
}

// Probe is Check for /readyz. It records the request for Watched.
func (r *State) Probe() error {
	now := time.Now()
	r.probedBefore.Store(r.probed.Swap(&now))
	return r.Check()
}

// Watched reports whether /readyz is being polled, for example by a load balancer.
func (r *State) Watched() bool {
	at := r.probedBefore.Load()
	return at != nil && time.Since(*at) < 2*time.Minute
}

// Wait returns when ServesReaders is true or ctx ends.
func (r *State) Wait(ctx context.Context) error {
	for !r.ServesReaders() {
		if !task.Sleep(ctx, 20*time.Millisecond) {
			return ctx.Err()
		}
	}
	return nil
}

// ServesReaders reports whether the node has a quorum and is up to date, even if its disk is full.
func (r *State) ServesReaders() bool {
	err := r.Replica.Ready()
	return err == nil || errors.Is(err, store.ErrNoSpace)
}

// Fitness is Check in the form that front ends receive.
func (r *State) Fitness() gateway.Fitness {
	switch err := r.Check(); {
	case err == nil:
		return gateway.Fit
	case r.Stage() == Serving && errors.Is(err, store.ErrNoSpace):
		return gateway.ReadsOnly
	}
	return gateway.Unfit
}
