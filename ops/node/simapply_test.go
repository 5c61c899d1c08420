package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// This file makes Apply take time, compares the states during a run, and overloads the cluster.

// applyTimePerUID is spent for each UID that a flag change names, whether the message exists or not. A
// small mailbox can thus stand for a large one.
const applyTimePerUID = 20 * time.Microsecond

// watchedMachine is a state machine that takes time, and is checked between entries.
type watchedMachine struct {
	machine.Machine
	p *simProcess
}

func (m watchedMachine) Apply(entries []cluster.Entry) error {
	var perCommand, spent time.Duration
	m.p.on.disk.set(func(f *diskFaults) { perCommand = m.p.s.plan.applyTime + f.applyTime })
	from := 0
	for i, e := range entries {
		c := &storepb.Command{}
		_ = proto.Unmarshal(e.Command, c) // Apply reports what cannot be decoded
		uids, _ := store.UnpackUIDs(c.GetStoreFlags().GetUids())
		spent += perCommand + time.Duration(uids.Len())*applyTimePerUID
		compares := m.p.s.plan.hashEvery > 0 && e.Index%m.p.s.plan.hashEvery == 0
		if !compares && c.GetRecallPack() == nil && i < len(entries)-1 {
			continue
		}
		task.Sleep(m.p.ctx, spent)
		if err := m.Machine.Apply(entries[from : i+1]); err != nil {
			return err
		}
		from, spent = i+1, 0
		if c.GetRecallPack() != nil && m.p.alive() && m.Position().Index == e.Index {
			m.p.noteRecalled(e.Index)
		}
		if compares {
			m.p.checkHash()
		}
	}
	return nil
}

// checkHash compares the state with that of every node that has been at the same index.
func (p *simProcess) checkHash() {
	index, hash, err := p.machine.Hash()
	if err != nil || !p.alive() {
		return // checkContents reports a state that cannot be read
	}
	p.s.ledger.locked(func() {
		if other, seen := p.s.ledger.hashes[index]; seen && other != hash {
			p.violation("the state of %s differs from another node's at entry %d", p.on, index)
		}
		p.s.ledger.hashes[index] = hash
	})
}

func (s *sim) slowApply() {
	d := upTo(s.rng, 500*time.Millisecond)
	for _, n := range s.someNodes() {
		s.note(lineFault, "%s takes %v to apply a command", n, d)
		n.disk.set(func(f *diskFaults) { f.applyTime = d })
	}
}

const (
	// Each of these commands takes 400 ms, so together they take longer than a node may be behind.
	overloadClients = 32
	overloadUIDs    = 20_000
	// overloadLatency bounds a delivery during an overload of a healthy cluster.
	overloadLatency = 2 * time.Second
)

// overload offers more bulk commands than the nodes can apply: on top of the other faults, or to a
// healthy cluster, which must then go on accepting mail promptly.
func (s *sim) overload() {
	if s.rng.IntN(2) == 0 {
		s.startOverload(upTo(s.rng, 10*time.Second))
		return
	}
	s.settle()
	wait := s.startOverload(5 * time.Second)
	for range 8 {
		n, m, began := pick(s.rng, s.servers()...), s.newMessage(s.rng, smallMessage), time.Now()
		if outcome := s.deliver(n, m); outcome != acknowledged || time.Since(began) > overloadLatency {
			s.violation("during an overload, the delivery of %s to %s was %s after %v", m, n, outcome, time.Since(began))
		}
		s.pass(upTo(s.rng, time.Second))
	}
	wait()
}

// settle ends all faults, and waits until they have no effect any more.
func (s *sim) settle() {
	s.repair()
	s.awaitWhole()
	s.awaitService(s.servers())
	s.pass(5 * time.Second)
}

func (s *sim) startOverload(d time.Duration) (wait func()) {
	s.note(lineFault, "%d clients send bulk commands for %v", overloadClients, d)
	var clients sync.WaitGroup
	until, a := time.Now().Add(d), &s.ledger.sender
	for _, n := range slices.Repeat(s.servers(), overloadClients)[:overloadClients] {
		clients.Go(func() {
			for time.Now().Before(until) && s.sleep(100*time.Millisecond) {
				n.do(func(p *simProcess) {
					ctx, cancel := context.WithTimeout(p.ctx, time.Minute)
					defer cancel()
					_, _ = p.replica.Propose(ctx, func(c *storepb.Command) { c.Op = replaceKeywords(a, overloadUIDs, "$load").Op }) // only its cost matters
				})
			}
		})
	}
	s.background.Go(clients.Wait)
	return clients.Wait
}
