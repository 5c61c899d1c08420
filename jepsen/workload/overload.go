package workload

import (
	"context"
	"sync"
)

const (
	// The clients of an Overload, and the first of their process numbers.
	overloadSenders = 48
	overloadCopiers = 32
	overloadProcess = 1 << 21
)

// Overload is more work than a cluster can do: senders and bulk IMAP clients that never pause. The
// messages are recorded and checked like those of "deliver".
type Overload struct {
	env   *Env
	storm storm
}

// NewOverload prepares an Overload while the cluster is healthy.
func NewOverload(ctx context.Context, env *Env) (*Overload, error) {
	o := &Overload{env: env, storm: storm{account: "overload"}}
	return o, o.storm.Setup(ctx, env)
}

// Run returns when ctx has ended and all clients have their answers.
func (o *Overload) Run(ctx context.Context) {
	var clients sync.WaitGroup
	for i := range overloadSenders + overloadCopiers {
		p := newProc(o.env, deliver{}.Name(), overloadProcess+i)
		p.eager = true
		clients.Go(func() {
			if i >= overloadSenders {
				p.run(ctx, func(whole context.Context) error { return o.storm.step(whole, p) })
				return
			}
			s := &sender{proc: p, self: o.env.Accounts[i%len(o.env.Accounts)]}
			defer s.hangUp()
			s.run(ctx, func(whole context.Context) error { return s.step(ctx, whole) })
		})
	}
	clients.Wait()
	o.env.probed.Store(true)
}
