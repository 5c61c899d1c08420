package workload

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/quorumail/quorumail/jepsen/history"
)

// ownerScript files and flags a message as it asks to be, forwards it, and answers it. One that rules meet twice also goes into INBOX.
const ownerScript = `require ["fileinto", "mailbox", "imap4flags", "variables", "copy", "vacation", "duplicate", "editheader"];
if duplicate { keep; }
if header :is "X-Jepsen-Folder" "edited" { addheader "X-Jepsen-Edited" "yes"; }
if header :matches "X-Jepsen-Folder" "*" { fileinto :create :flags "in-${1}" "${1}"; }
redirect :copy %q;
vacation "Tôi đi vắng.";
`

// writerScript gives each answer a keyword that says from whom it is, and to which of the writer's addresses.
const writerScript = `require ["imap4flags", "variables", "envelope", "subaddress"];
if address :localpart :matches "from" "*" { set "owner" "${1}"; }
if envelope :detail :matches "to" "*" { addflag "${owner}-${1}"; }
`

var ruledFolders = []string{"work", "home", "edited"}

// perAddress is how many messages in a row, of all processes, come from one address: so several nodes are about to answer it at once.
const perAddress = 6

// deliverRules delivers to accounts of its own, which have rules.
type deliverRules struct {
	owners []Account
	writer Account
	sent   atomic.Int64
}

// NewDeliverRules makes the workload that --rules adds: mail as that of "deliver", sent again as that of "resend", to accounts whose rules file, flag,
// answer and forward it.
func NewDeliverRules() Workload { return &deliverRules{} }

// Name implements Workload.
func (*deliverRules) Name() string { return history.RulesWorkload }

// deputy is to whom an owner forwards.
func deputy(owner Account) Account { return Account{"deputy." + owner.Address, owner.Password} }

// Setup implements Workload.
func (w *deliverRules) Setup(ctx context.Context, env *Env) error {
	admin, err := newProc(env, w.Name(), setup).admin()
	if err != nil {
		return err
	}
	_, domain, _ := strings.Cut(env.Accounts[0].Address, "@")
	named := func(name string) Account { return Account{name + "@" + domain, env.Accounts[0].Password} }
	w.writer, w.owners = named("writer"), []Account{named("away0"), named("away1")}
	texts := map[Account]string{w.writer: writerScript}
	for _, a := range w.owners {
		texts[a], texts[deputy(a)] = fmt.Sprintf(ownerScript, deputy(a).Address), ""
	}
	for a, text := range texts {
		if err = admin.AddAccount(ctx, a.Address, a.Password); err == nil && text != "" {
			err = admin.Call(ctx, "sieve.put", map[string]any{"account": a.Address, "name": "jepsen", "text": []byte(text), "activate": true}, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Process implements Workload.
func (w *deliverRules) Process(ctx context.Context, env *Env, p int) {
	s := &sender{proc: newProc(env, w.Name(), p), self: w.writer, again: true}
	defer s.hangUp()
	s.run(ctx, func(whole context.Context) error { return w.step(ctx, whole, s) })
}

// step sends one message until it is taken, and now and then looks for it at another node.
func (w *deliverRules) step(ctx, whole context.Context, s *sender) (err error) {
	id, detail, folder := s.newID(), fmt.Sprint(w.sent.Add(1)/perAddress), ruledFolders[s.rng.IntN(len(ruledFolders))]
	from := strings.Replace(w.writer.Address, "@", "+"+detail+"@", 1)
	msg := fmt.Appendf(nil, "Cc: %s, %s\r\nX-Jepsen-Folder: %s\r\n%s", w.owners[0].Address, w.owners[1].Address, folder, s.message(id, from))
	s.ruled = func(op history.Op, a Account) history.Op {
		name, _, _ := strings.Cut(a.Address, "@")
		op.Box, op.Flag, op.Dest, op.Answer = box(a.Address, folder), "in-"+folder, box(deputy(a).Address, inbox), name+"-"+detail
		return op
	}
	to, submit := w.owners[s.rng.IntN(2):], s.rng.IntN(2)
	for attempt := 1; attempt <= maxAttempts && len(to) > 0 && ctx.Err() == nil; attempt++ {
		if attempt > 1 {
			s.moveOn()
		}
		s.deaf = attempt == 1 && s.rng.IntN(6) == 0
		to, err = s.attempt(whole, submit, attempt, id, from, to, msg)
	}
	if n, alone := s.other(s.at); alone == nil && len(to) == 0 && s.rng.IntN(4) == 0 {
		_ = s.readAfter(whole, n, mailboxOf{w.owners[1], folder}) // recorded
	}
	return err
}

// Final implements Workload. Drain must have been done.
func (w *deliverRules) Final(ctx context.Context, env *Env) error {
	p := newProc(env, w.Name(), setup)
	defer p.close()
	list := []mailboxOf{{w.writer, inbox}}
	for _, a := range w.owners {
		list = append(list, mailboxOf{a, inbox}, mailboxOf{deputy(a), inbox})
		for _, name := range ruledFolders {
			_ = p.create(ctx, mailboxOf{a, name}) // in case no message made it; else its read fails
			list = append(list, mailboxOf{a, name})
		}
	}
	return finalReads(ctx, env, w.Name(), list)
}
