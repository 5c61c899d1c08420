package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
)

const (
	popAccounts = 3 // few, so that sessions meet
	// popLive is how many messages a maildrop holds, about.
	popLive = 12
	// popDeletes is how many messages a session deletes at most.
	popDeletes = 6
)

// pop3 fetches mail as programs do that leave nothing, or a part of it, on the server.
type pop3 struct {
	accounts []Account // set by Setup

	mu  sync.Mutex
	ids map[string]string // unique ids by account and message; guarded by mu
}

// NewPOP3 makes the workload "pop3": processes send mail to a few accounts of their own, and fetch and delete it by POP3 at all nodes. Some of the
// sessions end without QUIT. Setup makes the accounts.
func NewPOP3() Workload { return &pop3{ids: map[string]string{}} }

// Name implements Workload.
func (*pop3) Name() string { return "pop3" }

// Setup implements Workload.
func (w *pop3) Setup(ctx context.Context, env *Env) error {
	if len(env.Accounts) == 0 {
		return errors.New("pop3: there are no accounts")
	}
	p := newProc(env, w.Name(), setup)
	admin, err := p.admin()
	if err != nil {
		return err
	}
	_, domain, _ := strings.Cut(env.Accounts[0].Address, "@")
	for i := range popAccounts {
		a := Account{fmt.Sprintf("pop%d.%s@%s", i, env.tag(), domain), fmt.Sprintf("%016x", p.rng.Uint64())}
		if err := admin.AddAccount(ctx, a.Address, a.Password); err != nil {
			return err
		}
		w.accounts = append(w.accounts, a)
	}
	return nil
}

// Process implements Workload.
func (w *pop3) Process(ctx context.Context, env *Env, p int) {
	s := &sender{proc: newProc(env, w.Name(), p), self: env.Accounts[p%len(env.Accounts)]}
	defer s.hangUp()
	few := false // the last session found few messages
	s.run(ctx, func(whole context.Context) error {
		a := w.accounts[s.rng.IntN(len(w.accounts))]
		if few || s.rng.IntN(3) == 0 {
			few = false
			for range 1 + s.rng.IntN(3) {
				if err := s.send(ctx, whole, s.rng.IntN(2), []Account{a}); err != nil {
					return err
				}
			}
			return nil
		}
		left, err := w.fetch(whole, s.proc, a)
		few = left < popLive
		return err
	})
}

// Final implements Workload.
func (w *pop3) Final(ctx context.Context, env *Env) error {
	var boxes []mailboxOf
	for _, a := range w.accounts {
		boxes = append(boxes, mailboxOf{a, inbox})
	}
	return finalReads(ctx, env, w.Name(), boxes)
}

// fetch looks at a whole maildrop at the process's node, reads some messages and deletes them, and goes on to the next node. It tells how many there were.
func (w *pop3) fetch(ctx context.Context, p *proc, a Account) (found int, err error) {
	n, err := p.node()
	if err != nil {
		return 0, err
	}
	read := p.startOperation(history.Read, n.Name)
	read.Box = box(a.Address, inbox)
	c, err := client.DialPOP3(ctx, p.env.options(), n, a.Address, a.Password)
	if client.IsInUse(err) {
		p.sleep(ctx, time.Duration(p.rng.Int64N(int64(20*time.Millisecond))))
		p.moveOn()
		return popLive, nil // another process is at it, which is no failure of the system
	}
	if err != nil {
		return 0, p.recordOutcome(read, &client.OpError{Outcome: history.Fail, Err: err})
	}
	defer c.Close()
	read.Session = p.env.newSession()
	list, ids, err := w.list(ctx, p, c, n, a)
	if err != nil {
		return 0, p.recordOutcome(read, err)
	}
	read.Mailbox = &history.Mailbox{}
	for _, id := range ids {
		read.Mailbox.Messages = append(read.Mailbox.Messages, history.Message{ID: id})
	}
	_ = p.recordOutcome(read, nil)
	deleted, err := w.delete(ctx, p, c, read, list, ids)
	if err != nil {
		return len(list), err
	}
	if p.rng.IntN(5) == 0 {
		return len(list), nil // the client loses its connection: nothing is deleted
	}
	quit := p.startOperation(history.Quit, n.Name)
	quit.Box, quit.Session = read.Box, read.Session
	if err := p.recordOutcome(quit, c.Quit(ctx)); err != nil {
		return len(list), err
	}
	p.moveOn()
	return len(list) - deleted, nil
}

// list lists the messages with the ids that the harness knows them by. Their unique ids must be those that any session told before.
func (w *pop3) list(ctx context.Context, p *proc, c *client.POP3, n client.Node, a Account) (list []client.POP3Message, ids []string, err error) {
	if list, err = c.List(ctx); err != nil {
		return nil, nil, err
	}
	for _, m := range list {
		id, err := c.ID(ctx, m.Number)
		if err != nil {
			return nil, nil, err
		}
		ids = append(ids, id)
		if before := w.known(a, id, m.UIDL); before != m.UIDL {
			w.corrupt(p, n, a, fmt.Sprintf("message %s had the unique id %s and has %s", id, before, m.UIDL))
		}
	}
	return list, ids, nil
}

// known is the unique id that a message had first.
func (w *pop3) known(a Account, id, now string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	key := a.Address + " " + id
	if w.ids[key] == "" {
		w.ids[key] = now
	}
	return w.ids[key]
}

func (w *pop3) corrupt(p *proc, n client.Node, a Account, text string) {
	p.env.History.Note(history.Note{At: p.env.History.Now(), Node: n.Name, Kind: "corrupt", Text: a.Address + ": " + text})
}

// delete reads some of the messages whole, and marks them as deleted.
func (w *pop3) delete(ctx context.Context, p *proc, c *client.POP3, read history.Op, list []client.POP3Message, ids []string) (deleted int, err error) {
	chosen := p.rng.Perm(len(list))
	chosen = chosen[:min(len(chosen), p.rng.IntN(popDeletes+1))]
	slices.Sort(chosen)
	for _, i := range chosen {
		raw, err := c.Retrieve(ctx, list[i].Number)
		if err != nil {
			p.noteUnreadable(read.Node, err)
			return deleted, err
		}
		if id, err := client.Check(raw); err != nil || id != ids[i] {
			p.env.History.Note(history.Note{At: p.env.History.Now(), Node: read.Node, Kind: "corrupt", Text: fmt.Sprintf("%s: message %s by POP3 is %q: %v", read.Box, ids[i], id, err)})
		}
		op := p.startOperation(history.Delete, read.Node)
		op.Box, op.Session, op.ID = read.Box, read.Session, ids[i]
		if err := p.recordOutcome(op, c.Delete(ctx, list[i].Number)); err != nil {
			return deleted, err
		}
		deleted++
	}
	return deleted, nil
}
