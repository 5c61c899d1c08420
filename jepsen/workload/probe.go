package workload

import (
	"context"
	"sync"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
)

// probeProcess is the process number of a Probe's operations.
const probeProcess = 1 << 20

// Probe sends single messages for a fault scenario that needs to know a node's answer. The
// messages are recorded and checked like those of "deliver". One goroutine uses a Probe.
type Probe struct {
	s sender
}

// NewProbe returns a Probe that sends to the accounts of env.
func NewProbe(env *Env) *Probe { return newProbe(env, probeProcess) }

func newProbe(env *Env, process int) *Probe {
	return &Probe{s: sender{proc: newProc(env, deliver{}.Name(), process), self: env.Accounts[0]}}
}

// Send sends one message of about sizeBytes at the node, once. It returns nil if the node
// acknowledged the message.
func (p *Probe) Send(ctx context.Context, n client.Node, sizeBytes int) error {
	const smtp = 0 // not submission: a login can fail before the message is offered
	p.s.env.probed.Store(true)
	s := &p.s
	defer s.hangUp()
	id := s.newID()
	_, err := s.attemptAt(ctx, n, smtp, 1, id, stranger, []Account{s.self}, s.sized(id, stranger, sizeBytes))
	return err
}

const (
	// probeAfter is the pause in acknowledged writes after which ProbeInPauses sends mail.
	probeAfter = 200 * time.Millisecond
	probeBytes = 500
)

// ProbeInPauses offers a message to each node whenever no write has been acknowledged for a moment,
// until ctx ends. The other clients may all be waiting for a node that is cut off, so without this a
// pause would not show that the cluster refuses writes.
func ProbeInPauses(ctx context.Context, env *Env) {
	var sending sync.WaitGroup
	defer sending.Wait()
	var idle []chan *Probe // one for each node; empty while a message is on its way
	for tick := time.Tick(probeAfter / 4); ctx.Err() == nil; <-tick {
		if env.History.Now()-env.History.LastWrite() < probeAfter {
			continue
		}
		for i, n := range env.Nodes() {
			if i == len(idle) {
				idle = append(idle, make(chan *Probe, 1))
				idle[i] <- newProbe(env, probeProcess+len(idle))
			}
			back := idle[i]
			select {
			case p := <-back:
				sending.Go(func() {
					_ = p.Send(context.WithoutCancel(ctx), n, probeBytes) // it is recorded
					back <- p
				})
			default:
			}
		}
	}
}

// Final reads the inboxes if any Probe or Overload sent a message. See Workload.Final.
func (p *Probe) Final(ctx context.Context) error {
	if !p.s.env.probed.Load() {
		return nil
	}
	return deliver{}.Final(ctx, p.s.env)
}
