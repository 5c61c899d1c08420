package nemesis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/jepsen/db"
	"github.com/quorumail/quorumail/jepsen/net"
)

// witnessFaults are the scenarios in which two store nodes depend on their witness. Each verifies
// that it reached its situation (ErrUntested). Any other error is a violated guarantee.
func witnessFaults() []Fault {
	return []Fault{
		onTrio("store node down and then the other's disk lost", trio.downThenDiskLost),
		onTrio("witness elected", trio.witnessElected),
		onTrio("witness's disk full", trio.witnessFull),
	}
}

// trio is two store nodes and their witness. The node "away" fails first.
type trio struct {
	*Target
	stays, away, witness *db.Node
}

func onTrio(name string, scenario func(trio, context.Context, *Done) error) Fault {
	return Fault{Name: name, Family: "process", Heavy: true, Planned: true, Needs: db.Witness, Inject: func(ctx context.Context, t *Target) (Done, error) {
		stores, witnesses := t.Cluster.Stores(), t.Cluster.WithRole(db.Witness)
		if len(stores) != 2 || len(witnesses) != 1 {
			return Done{}, fmt.Errorf("%w: it needs two store nodes and a witness", ErrNotHere)
		}
		i := t.Rand.IntN(2)
		c := trio{t, stores[i], stores[1-i], witnesses[0]}
		d := Done{Nodes: nameList([]*db.Node{c.away, c.stays, c.witness})}
		err := scenario(c, ctx, &d)
		return d, err
	}}
}

// Sizes of messages whose bodies travel in the Raft log, and outside it.
const (
	inlineBytes = 2 << 10
	largeBytes  = 100 << 10
)

// sendTries is how often a message is offered before the node counts as not accepting mail. The
// first tries may meet an election.
const sendTries = 60

// deliver has the node acknowledge one small and one large message.
func (c trio) deliver(ctx context.Context, n *db.Node) error {
	for _, size := range []int{inlineBytes, largeBytes} {
		err := c.Send(ctx, n.Client(), size)
		for try := 1; err != nil && try < sendTries && ctx.Err() == nil; try++ {
			pause(ctx, 500*time.Millisecond)
			err = c.Send(ctx, n.Client(), size)
		}
		if err != nil {
			return fmt.Errorf("%s does not accept a message of %d bytes: %w", n.Name(), size, err)
		}
	}
	return nil
}

const (
	// longOutage is longer than a witness keeps a body that both store nodes have.
	longOutage = 20 * time.Second
	// longestOutage bounds the wait for the log to grow on a slow machine.
	longestOutage = 2 * time.Minute
)

// downThenDiskLost keeps one store node down until the log that it needs is truncated, and then
// destroys the other. The mail of the outage now exists only at the witness.
func (c trio) downThenDiskLost(ctx context.Context, d *Done) error {
	before, err := c.away.Status(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUntested, err)
	}
	if err := c.crash(c.away); err != nil {
		return err
	}
	began, missed, held := time.Now(), uint64(0), 0
	for time.Since(began) < longOutage || missed <= c.Cluster.LogKeeps() && time.Since(began) < longestOutage {
		if err := c.deliver(ctx, c.stays); err != nil {
			return err
		}
		for i := 0; i < 20 && missed <= c.Cluster.LogKeeps(); i++ {
			_ = c.Send(ctx, c.stays.Client(), inlineBytes) // only to make the log grow; the checkers judge it
		}
		if now, err := c.witness.Status(ctx); err == nil && now.Witness != nil {
			missed, held = now.Last-min(before.Last, now.Last), now.Witness.HeldBodies
		}
		pause(ctx, 100*time.Millisecond)
	}
	d.Detail = fmt.Sprintf("%s was down for %v and missed %d entries; the witness held %d bodies", c.away.Name(), time.Since(began).Round(time.Second), missed, held)
	if err := c.loseDisk(ctx); err != nil {
		return err
	}
	if !c.away.Logged("installed a snapshot") {
		return fmt.Errorf("%w: %s caught up from the log", ErrUntested, c.away.Name())
	}
	return nil
}

// crash cuts the power of nodes, or kills them if their disks cannot lose power.
func (c trio) crash(nodes ...*db.Node) error {
	if _, err := power(c.Target, nodes...); !errors.Is(err, ErrNotHere) {
		return err
	}
	kill(nodes...)
	return nil
}

// loseDisk destroys the store node that stayed, and cuts the witness's power. The node that was away
// must then get every message from what the witness had made durable.
func (c trio) loseDisk(ctx context.Context) error {
	if err := c.crash(c.stays, c.witness); err != nil {
		return err
	}
	if err := errors.Join(c.stays.Destroy(), c.witness.Start(ctx), c.away.Start(ctx)); err != nil {
		return err
	}
	if err := haveAllBodies(ctx, []*db.Node{c.away}); err != nil {
		return err
	}
	if err := c.deliver(ctx, c.away); err != nil {
		return err
	}
	return c.Cluster.ReplaceBy(ctx, c.stays, c.stays)
}

// witnessElected leaves the witness with a store node whose log is shorter, so that only the
// witness can win the election. It must then hand leadership over to that node.
func (c trio) witnessElected(ctx context.Context, d *Done) error {
	c.away.Kill()
	if err := c.deliver(ctx, c.stays); err != nil {
		return err
	}
	c.stays.Kill()
	if sw, err := c.network(); err == nil { // the delay makes the witness's term long enough to observe
		slow, err := apply(sw, net.Mesh([]string{c.witness.Name(), c.away.Name()}, net.Rule{Delay: 25 * time.Millisecond}))
		if d.Undo = slow.Undo; err != nil {
			return err
		}
	}
	old, err := c.witness.Status(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUntested, err)
	}
	if err := c.away.Start(ctx); err != nil {
		return err
	}
	term, err := c.awaitHandover(ctx, old.Term)
	if err != nil {
		return err
	}
	if term == 0 {
		return fmt.Errorf("%w: the witness was not seen as the leader", ErrUntested)
	}
	d.Detail = fmt.Sprintf("the witness led in term %d and handed over to %s", term, c.away.Name())
	return c.deliver(ctx, c.away)
}

// awaitHandover waits until the returning store node leads. It returns the term, from the given one
// on, in which it saw the witness lead, or 0.
func (c trio) awaitHandover(ctx context.Context, from uint64) (witnessTerm uint64, err error) {
	for ; ctx.Err() == nil; pause(ctx, 10*time.Millisecond) {
		if s, err := c.witness.Status(ctx); err == nil && s.State == "leader" && s.Term >= from {
			witnessTerm = s.Term
		}
		if s, err := c.away.Status(ctx); err == nil && s.State == "leader" {
			return witnessTerm, nil
		}
	}
	return 0, fmt.Errorf("%s does not become the leader (the witness led in term %d): %w", c.away.Name(), witnessTerm, context.Cause(ctx))
}

const (
	// nearlyFull is below half of limits.min_free_disk, which a node reserves for its log and state.
	// The witness refuses bodies but keeps voting, so only the missing second copy can stop mail.
	nearlyFull = 6 << 20
	// refusals is how many messages must get 451.
	refusals = 3
)

// witnessFull fills the witness's disk. Mail must flow while both store nodes run, and get 451 when
// one is down. The other's disk is then lost, which would reveal mail acknowledged with one copy.
func (c trio) witnessFull(ctx context.Context, d *Done) error {
	free, err := c.fillWitness(ctx)
	d.Undo = func(context.Context) error { return free() }
	if err != nil {
		return err
	}
	if err := errors.Join(c.deliver(ctx, c.stays), c.deliver(ctx, c.away)); err != nil {
		return fmt.Errorf("both store nodes are healthy and the witness's disk is full: %w", err)
	}
	if err := c.crash(c.away); err != nil {
		return err
	}
	refused := c.expect451(ctx)
	if refused != nil && !errors.Is(refused, ErrUntested) {
		return refused
	}
	d.Detail = fmt.Sprintf("%s answered 451 while %s was down, and then lost its disk", c.stays.Name(), c.away.Name())
	c.stays.Kill() // before there is space again
	if err := free(); err != nil {
		return err
	}
	if err := c.loseDisk(ctx); err != nil {
		return err
	}
	return refused
}

// fillWitness returns once the witness reports that its disk is full.
func (c trio) fillWitness(ctx context.Context) (free func() error, err error) {
	undo, err := c.witness.Volume().Fill(nearlyFull)
	if err != nil {
		return func() error { return nil }, notHere(err)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ; ctx.Err() == nil; pause(ctx, 100*time.Millisecond) {
		if s, err := c.witness.Status(ctx); err == nil && s.Witness != nil && s.Witness.UsableBytes == 0 {
			return undo, nil
		}
	}
	return undo, fmt.Errorf("%w: the witness does not report a full disk", ErrUntested)
}

// expect451 offers large messages until enough of them got 451 from a node that had a quorum.
func (c trio) expect451(ctx context.Context) error {
	var last error
	for try, refused := 0, 0; try < sendTries && ctx.Err() == nil && c.witness.Alive(); try++ {
		if _, err := c.witness.Volume().Fill(nearlyFull); err != nil { // it may have freed some space
			return err
		}
		if last = c.Send(ctx, c.stays.Client(), largeBytes); last == nil {
			return fmt.Errorf("%s acknowledged a large message while %s was down and the witness's disk was full", c.stays.Name(), c.away.Name())
		}
		reply, answered := errors.AsType[*smtp.SMTPError](last)
		if answered && reply.Code != 451 && reply.Code != 421 { // 421 is the answer during an election
			return fmt.Errorf("%s must answer 451 while a message can have only one copy: %w", c.stays.Name(), last)
		}
		if s, err := c.stays.Status(ctx); answered && reply.Code == 451 && err == nil && s.Leader != "" {
			if refused++; refused == refusals {
				return nil
			}
		}
		pause(ctx, 200*time.Millisecond)
	}
	return fmt.Errorf("%w: %s did not answer 451 while it had a quorum: %w", ErrUntested, c.stays.Name(), last)
}
