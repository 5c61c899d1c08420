package jmaptest

import (
	"context"
	"net"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// Self is the rig's one server.
const Self = "s1"

// alone is the log and the membership of a cluster of one: what is proposed is applied at once.
type alone struct {
	machine *state.Machine
	cutOff  atomic.Bool

	mu    sync.Mutex
	index uint64 // guarded by mu
}

func (a *alone) apply(e state.Entry) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.index++
	e.Index, e.Term = a.index, 1
	return a.machine.Apply([]state.Entry{e})
}

func (a *alone) Propose(_ context.Context, cmd []byte) error {
	return a.apply(state.Entry{Command: cmd})
}

func (a *alone) ReadBarrier(context.Context) error {
	if a.cutOff.Load() {
		return store.ErrUnavailable
	}
	return nil
}

func (*alone) IsLeader() bool                       { return true }
func (*alone) Servers() []store.ServerID            { return []store.ServerID{Self} }
func (a *alone) Voters() ([]store.ServerID, uint64) { return a.Servers(), 1 }

func (*alone) Handle(string, func(context.Context, store.ServerID, []byte) ([]byte, error)) {}
func (*alone) HandleStream(string, func(context.Context, store.ServerID, net.Conn) error)   {}

func (*alone) Call(context.Context, store.ServerID, string, []byte) ([]byte, error) {
	return nil, store.ErrUnavailable
}

func (*alone) OpenStream(context.Context, store.ServerID, string) (net.Conn, error) {
	return nil, store.ErrUnavailable
}
