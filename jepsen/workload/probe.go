package workload

import (
	"context"

	"github.com/quorumail/quorumail/jepsen/client"
)

// probeProcess is the process number of a Probe's operations.
const probeProcess = 1 << 20

// Probe sends single messages for a fault scenario that needs to know a node's answer. The
// messages are recorded and checked like those of "deliver". One goroutine uses a Probe.
type Probe struct {
	s    sender
	used bool
}

// NewProbe returns a Probe that sends to the accounts of env.
func NewProbe(env *Env) *Probe {
	return &Probe{s: sender{proc: newProc(env, deliver{}.Name(), probeProcess), self: env.Accounts[0]}}
}

// Send sends one message of about sizeBytes at the node, once. It returns nil if the node
// acknowledged the message.
func (p *Probe) Send(ctx context.Context, n client.Node, sizeBytes int) error {
	const smtp = 0 // not submission: a login can fail before the message is offered
	p.used = true
	s := &p.s
	defer s.hangUp()
	id := s.newID()
	_, err := s.attemptAt(ctx, n, smtp, 1, id, stranger, []Account{s.self}, s.sized(id, stranger, sizeBytes))
	return err
}

// Final reads the inboxes if the Probe sent any message. See Workload.Final.
func (p *Probe) Final(ctx context.Context) error {
	if !p.used {
		return nil
	}
	return deliver{}.Final(ctx, p.s.env)
}
