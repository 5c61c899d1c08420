package workload

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/jepsen/client"
)

const (
	// stormSessions is how many connections a process has that all do what they can.
	stormSessions = 4
	// stormMost is how many messages the mailboxes get, about, until they are emptied: with their keywords a copy writes some megabytes at each node.
	stormMost = 1500
	// stormKeywords is how many keywords a message gets, of stormKeyword bytes each.
	stormKeywords = 50
	stormKeyword  = 60
)

// storm is one user who does to his own mail all that he can.
type storm struct {
	account string // the beginning of its address
	user    Account
	boxes   []string
}

// NewStorm makes the workload "storm": one user copies, moves, flags and expunges whole mailboxes at all nodes, from many sessions at once. Nothing of it is
// in the history: what counts is that no node ends or stands still, that the others' work is as fast and right as ever, and that the nodes agree in the end.
func NewStorm() Workload { return &storm{account: "storm"} }

// Name implements Workload.
func (*storm) Name() string { return "storm" }

// Setup implements Workload.
func (w *storm) Setup(ctx context.Context, env *Env) error {
	if len(env.Accounts) == 0 {
		return errors.New("storm: there are no accounts")
	}
	_, domain, _ := strings.Cut(env.Accounts[0].Address, "@")
	w.user = Account{fmt.Sprintf("%s.%s@%s", w.account, env.tag(), domain), "all that I can"}
	p := newProc(env, w.Name(), setup)
	defer p.close()
	admin, err := p.admin()
	if err != nil {
		return err
	}
	if err := admin.AddAccount(ctx, w.user.Address, w.user.Password); err != nil {
		return err
	}
	for i := range 3 {
		m := mailboxOf{w.user, fmt.Sprint("storm-", i)}
		if err := p.create(ctx, m); err != nil {
			return err
		}
		w.boxes = append(w.boxes, m.name)
	}
	return nil
}

// Process implements Workload.
func (w *storm) Process(ctx context.Context, env *Env, p int) {
	var wg sync.WaitGroup
	for i := range stormSessions {
		wg.Go(func() {
			c := newProc(env, w.Name(), p*stormSessions+i)
			c.run(ctx, func(whole context.Context) error { return w.step(whole, c) })
		})
	}
	wg.Wait()
}

// step does one thing to one whole mailbox.
func (w *storm) step(ctx context.Context, p *proc) error {
	n, err := p.node()
	if err != nil {
		return err
	}
	s, err := p.session(ctx, n, w.user)
	if err != nil {
		return err
	}
	from, to := w.boxes[p.rng.IntN(len(w.boxes))], w.boxes[p.rng.IntN(len(w.boxes))]
	messages, err := s.Open(ctx, from)
	switch {
	case err != nil:
		return err
	case messages == 0:
		_, err = s.Append(ctx, from, client.Message(p.newID(), w.user.Address, 500, p.rng))
		return err
	case messages > stormMost/uint32(len(w.boxes)):
		return empty(ctx, s)
	}
	switch p.rng.IntN(8) {
	case 0:
		return s.MoveAll(ctx, to)
	case 1:
		return s.FlagAll(ctx, false, p.keywords()...)
	case 2, 3:
		return s.FlagAll(ctx, true, p.keywords()...)
	}
	return s.CopyAll(ctx, to)
}

// empty removes all messages of the mailbox that is selected.
func empty(ctx context.Context, s *session) error {
	if err := s.FlagAll(ctx, true, `\Deleted`); err != nil {
		return err
	}
	return s.ExpungeAll(ctx)
}

// keywords are long, and the same for all processes.
func (p *proc) keywords() (list []string) {
	for i := range 1 + p.rng.IntN(stormKeywords) {
		word := fmt.Sprintf("$storm%d.", i)
		list = append(list, word+strings.Repeat("x", stormKeyword-len(word)))
	}
	return list
}

// Final implements Workload: the user can still get rid of all of it, and then every node shows that.
func (w *storm) Final(ctx context.Context, env *Env) error {
	ctx, cancel := context.WithTimeout(ctx, env.finalWait())
	defer cancel()
	p := newProc(env, w.Name(), finals)
	defer p.close()
	for _, name := range w.boxes {
		if err := p.until(ctx, func(s *session) error {
			messages, err := s.Open(ctx, name)
			if err != nil || messages == 0 {
				return err
			}
			return empty(ctx, s)
		}, w.user); err != nil {
			return fmt.Errorf("empty %s: %w", name, err)
		}
	}
	for _, n := range env.Nodes() {
		s, err := p.session(ctx, n, w.user)
		if err != nil {
			return err
		}
		for _, name := range w.boxes {
			if messages, err := s.Open(ctx, name); err != nil || messages > 0 {
				return fmt.Errorf("%s at %s has %d messages after all were expunged: %w", name, n.Name, messages, err)
			}
		}
	}
	return nil
}

// until does something at one node after the other, until it succeeds.
func (p *proc) until(ctx context.Context, f func(*session) error, a Account) error {
	for {
		n, err := p.node()
		if err != nil {
			return err
		}
		s, err := p.session(ctx, n, a)
		if err == nil {
			err = f(s)
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
		p.moveOn()
		p.sleep(ctx, homeAfter/10)
	}
}
