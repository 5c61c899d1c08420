package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
)

// jmap has all its processes work in one account, as a user does with several devices. Setup writes the fields above mu.
type jmap struct {
	kept       mailboxOf // what is imported here is never changed, so the checkers of deliveries can judge it
	keptID     string
	pair       [2]string // ids of the mailboxes between which the other emails are moved
	identity   string
	firstState string

	mu      sync.Mutex
	roaming []string // ids of those others, oldest first
}

// NewJMAP makes the workload "jmap": clients import, flag, move and send mail, and undo sendings. They read by Email/get, and follow the account by
// Email/changes, each time at any node. In the end IMAP must show what they imported and sent.
func NewJMAP() Workload { return &jmap{} }

// Name implements Workload.
func (*jmap) Name() string { return "jmap" }

// Setup implements Workload.
func (w *jmap) Setup(ctx context.Context, env *Env) error {
	if len(env.Accounts) == 0 {
		return errors.New("jmap: there are no accounts")
	}
	w.kept = mailboxOf{env.Accounts[len(env.Accounts)-1], "jmap-" + env.tag()}
	d := w.newDevice(env, setup)
	defer d.client.Close()
	n, err := d.proc.node()
	if err != nil {
		return err
	}
	for suffix, id := range map[string]*string{"": &w.keptID, "-a": &w.pair[0], "-b": &w.pair[1]} {
		if *id, err = d.client.Create(ctx, n, "Mailbox", client.Object{"name": w.kept.name + suffix}); err != nil {
			return fmt.Errorf("make a mailbox: %w", err)
		}
	}
	var identities struct{ List [1]struct{ ID string } }
	var emails struct{ State string }
	err = errors.Join(d.client.Call(ctx, n, "Identity/get", client.Object{}, &identities),
		d.client.Call(ctx, n, "Email/get", client.Object{"ids": []string{}}, &emails))
	w.identity, w.firstState = identities.List[0].ID, emails.State
	return err
}

// Process implements Workload.
func (w *jmap) Process(ctx context.Context, env *Env, p int) {
	d := w.newDevice(env, p)
	defer d.client.Close()
	d.run(ctx, func(whole context.Context) error { return d.step(ctx, whole) })
}

// Final implements Workload. At each node a new device follows all changes since the beginning. Drain must have been done.
func (w *jmap) Final(ctx context.Context, env *Env) error {
	patience, cancel := context.WithTimeout(ctx, env.finalWait())
	defer cancel()
	for i, n := range env.Nodes() {
		d := w.newDevice(env, finals-i)
		defer d.client.Close()
		for err := d.follow(patience, n, w.roaming); err != nil; err = d.follow(patience, n, w.roaming) {
			if d.sleep(patience, 4*insistPause); patience.Err() != nil {
				return fmt.Errorf("follow all changes at %s: %w", n.Name, err)
			}
		}
	}
	return errors.Join(finalReads(ctx, env, w.Name(), []mailboxOf{w.kept}), env.finalInboxes(ctx, w.Name()))
}

// recent are the emails that are worked on: few, so that devices meet, and ever new ones, so that unknown outcomes do not heap up on any.
func (w *jmap) recent() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.roaming[max(0, len(w.roaming)-4):])
}

// device is a process of jmap.
type device struct {
	sender
	w      *jmap
	client *client.JMAP
	copy   client.EmailCopy
}

func (w *jmap) newDevice(env *Env, p int) *device {
	self := w.kept.account
	return &device{sender: sender{proc: newProc(env, w.Name(), p), self: self}, w: w, client: client.NewJMAP(env.smtpOptions(), self.Address, self.Password),
		copy: client.EmailCopy{State: w.firstState, Emails: map[string]client.Email{}}}
}

// step changes something at the device's node, and mostly looks at another right away.
func (d *device) step(ctx, whole context.Context) error {
	n, err := d.proc.node()
	if err != nil {
		return err
	}
	switch recent, r := d.w.recent(), d.rng.IntN(10); {
	case r == 0 || len(recent) == 0:
		err = d.addRoaming(whole, n)
	case r <= 2:
		err = d.write(ctx, whole, n)
	default:
		err = d.change(whole, n, recent[d.rng.IntN(len(recent))])
	}
	if err != nil {
		return err
	}
	if d.rng.IntN(4) > 0 {
		if n, err = d.other(n.Name); err != nil {
			return err
		}
	}
	read := d.follow
	if d.rng.IntN(3) == 0 {
		read = d.get
	}
	_ = read(whole, n, d.w.recent()) // recorded; it says nothing of the device's own node
	return nil
}

// upload stores a new message at one node and imports it at any, which must have the blob by then.
func (d *device) upload(ctx context.Context, n client.Node, op *history.Op, mailboxID string) (emailID string, err error) {
	op.ID = d.newID()
	blobID, err := d.client.Upload(ctx, n, d.message(op.ID, d.self.Address))
	if err == nil && d.rng.IntN(4) == 0 {
		n, err = d.other(n.Name)
	}
	if err != nil {
		return "", &client.OpError{Outcome: history.Fail, Err: err}
	}
	op.Node = n.Name
	return d.client.Import(ctx, n, blobID, mailboxID)
}
