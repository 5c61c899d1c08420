package node

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// violation records a broken promise, unless the process is dead and nobody sees what it does.
func (p *simProcess) violation(format string, args ...any) {
	if p.alive() {
		p.s.violation(format, args...)
	}
}

func (p *simProcess) quorum() int { return len(p.voters())/2 + 1 }

// durableCopies counts the nodes on which a body would survive a power loss. It includes the copies
// that the simulator has destroyed, which are not the cluster's fault.
func durableCopies(nodes []*simNode, id store.BodyID, inline bool) (copies int) {
	for _, n := range nodes {
		if n.holdsDurably(id, inline) || inline && n.condemned.Load() || n.lostCopy(id) {
			copies++
		}
	}
	return copies
}

// checkAccepted runs at the moment when a client would get its 250.
func (p *simProcess) checkAccepted(m *simMessage, body *storepb.BodyRef, res *storepb.Result, quorum int) {
	if copies := durableCopies(voting(p.s.allNodes()), store.BodyID(body.Id), len(body.Inline) > 0); copies < quorum && !p.isTiered(store.BodyID(body.Id)) {
		p.violation("B1: %s acknowledged %s when it was durable on %d nodes instead of %d", p.on, m, copies, quorum)
	}
	v := p.replica.View()
	defer v.Close()
	for _, placed := range res.Placed {
		if _, err := v.Entry(store.AccountID(placed.Account), store.MailboxID(placed.Mailbox), store.UID(placed.Uid)); err != nil {
			p.violation("B2: %s acknowledged %s, but does not show it: %v", p.on, m, err)
		}
	}
}

// checkNotified checks that a client in IDLE would hear of a new message.
func (p *simProcess) checkNotified(m *simMessage, changed <-chan struct{}) {
	select {
	case <-changed:
	case <-p.ctx.Done():
	case <-time.After(time.Second):
		p.violation("hidden: %s did not notify the watchers of the mailbox of %s", p.on, m)
	}
}

// checkInlineRestored checks that a start has restored, from the log, the inline bodies that a crash took.
func (p *simProcess) checkInlineRestored(unsure []state.UnsureBody) {
	for _, b := range unsure {
		has, err := p.blobs.Has(b.ID)
		if _, truncated := p.cluster.Command(b.Index); truncated == nil && !has && p.isLive(b.ID) {
			p.violation("%s has not restored the inline body of entry %d (error %v)", p.on, b.Index, err)
		}
	}
}

func (p *simProcess) isLive(id store.BodyID) bool {
	v := p.machine.View()
	defer v.Close()
	_, err := v.BodyEmail(id)
	return err == nil
}

// checkApplied runs after each batch that a node applies. All nodes must apply the same log.
func (p *simProcess) checkApplied(a state.Applied) {
	pos, l := p.machine.Position(), p.s.ledger
	if !p.alive() {
		return
	}
	p.s.bucket.noteTiered(a.Tiered, pos.Index)
	if a.Restored {
		p.on.snapshots.Add(1)
		p.on.snapshotsInARow.Add(1)
		p.checkRestartAfterSnapshot(pos.Index)
	} else {
		p.on.snapshotsInARow.Store(0)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if term, seen := l.terms[pos.Index]; seen && term != pos.Term {
		p.violation("%s applied entry %d of term %d, but it has been applied with term %d", p.on, pos.Index, pos.Term, term)
	}
	l.terms[pos.Index] = pos.Term
	if a.Restored && p.opened.Load() {
		p.checkLogIsDispensable()
	}
	if pos.ConfigurationIndex > l.voters {
		l.voters = pos.ConfigurationIndex
		p.checkNewVoters(pos)
	}
}

// checkLogIsDispensable runs when a snapshot is about to replace the log. The log must not hold a
// copy of a body that the quorum needs. It needs the ledger's mutex.
func (p *simProcess) checkLogIsDispensable() {
	others := without(voting(p.s.allNodes()), p.on)
	for _, m := range p.s.ledger.messages {
		if !m.wanted() || !m.inline || p.on.holdsDurably(m.body, false) || !p.on.holdsDurably(m.body, true) || p.isTiered(m.body) {
			continue
		}
		if copies := durableCopies(others, m.body, true); copies < p.copiesNeeded(p.s.votersAt(p.machine.Position())) {
			p.violation("B3: a snapshot on %s discards a copy of %s, which is durable on only %d other nodes", p.on, m, copies)
		}
	}
}

// checkRestartAfterSnapshot requires a restart if a snapshot replaces a longer log. Raft would go on
// claiming entries that the node no longer has (see cluster.ErrStartAgain).
func (p *simProcess) checkRestartAfterSnapshot(index uint64) {
	if !p.opened.Load() {
		return
	}
	if last := p.cluster.Status().Last; last >= index {
		p.s.background.Go(func() {
			if task.Sleep(p.ctx, time.Second) {
				p.violation("%s keeps running after a snapshot at entry %d replaced its log, which reached entry %d", p.on, index, last)
			}
		})
	}
}

func (s *sim) votersAt(pos *storepb.LogPosition) (voters []*simNode) {
	for _, x := range pos.Servers {
		if x.Voter {
			voters = append(voters, s.nodeByID(store.ServerID(x.Id)))
		}
	}
	return voters
}

// checkNewVoters checks that a new configuration leaves every body on a quorum. It needs the ledger's mutex.
func (p *simProcess) checkNewVoters(pos *storepb.LogPosition) {
	voters := p.s.votersAt(pos)
	p.s.note(lineNode, "the voters are %v from entry %d on", voters, pos.ConfigurationIndex)
	needed := p.copiesNeeded(voters)
	for _, m := range p.s.ledger.messages {
		if !m.wanted() || m.inline || p.tieredBody(m.body) != nil {
			continue
		}
		if copies := durableCopies(voters, m.body, false); copies < needed {
			p.violation("B4: %s is durable on only %d of the new voters %v", m, copies, voters)
		}
	}
}

// watchedBodies is a body store whose deletions are checked.
type watchedBodies struct {
	*blob.Disk
	p *simProcess
}

func (b watchedBodies) Delete(id store.BodyID) error {
	l := b.p.s.ledger
	l.locked(func() {
		switch m := l.byBody[id]; {
		case m == nil || !m.wanted():
		case b.p.tieredBody(id) != nil:
			b.p.checkTieredDrop(m)
		case b.p.on.wasWitness.Load():
			b.p.checkWitnessDrop(m)
		default:
			b.p.violation("B7: %s deletes the body of %s, which is in a mailbox", b.p.on, m)
		}
	})
	return b.Disk.Delete(id)
}

// checkContents compares everything on a whole node with the ledger, once the queue is empty. It
// reads each body from the node's own store, except on a witness or if it is tiered.
func (p *simProcess) checkContents() {
	if err := p.machine.Check(); err != nil {
		p.violation("the state of %s is inconsistent: %v", p.on, err)
	}
	l := p.s.ledger
	for i := range l.users {
		listing, bodies := p.readAccount(&l.users[i])
		l.checkListing(p.on, &l.users[i], l.now(), listing)
		l.locked(func() {
			for k, e := range listing {
				if m := l.byName[e.name]; m != nil && !bytes.Equal(bodies[k], m.raw) {
					p.violation("B9: %s holds wrong bytes for %s", p.on, m)
				}
			}
		})
	}
	p.checkFeatures()
	_, bounces := p.readAccount(&l.sender)
	l.locked(func() {
		for _, m := range l.messages {
			p.checkRemoteOutcome(m, bounces)
		}
	})
}

func (p *simProcess) readAccount(a *simAccount) (listing []simEntry, bodies [][]byte) {
	listing, err := listAccount(p.machine, a)
	if err != nil {
		p.violation("%s cannot list %s: %v", p.on, a.address, err)
	}
	for _, e := range listing {
		raw, err := readAll(p.blobs.Open(e.body))
		if p.on.role() == store.RoleWitness || p.tieredBody(e.body) != nil {
			raw, err = readAll(p.replica.OpenBody(p.ctx, e.body))
		}
		if err != nil {
			p.violation("B3: %s cannot read %s from its own store: %v", p.on, e.name, err)
		}
		bodies = append(bodies, raw)
	}
	return listing, bodies
}

// checkRemoteOutcome checks that a remote recipient got the message, or its sender exactly one bounce.
func (p *simProcess) checkRemoteOutcome(m *simMessage, bounces [][]byte) {
	if m.remote == "" {
		return
	}
	bounced := len(slices.DeleteFunc(slices.Clone(bounces), func(raw []byte) bool { return !bytes.Contains(raw, []byte(m.remote)) }))
	handled := bounced > 0 || p.s.remote.received(m.remote)
	switch {
	case bounced > 1 || bounced == 1 && !strings.HasPrefix(m.remote, remoteRejects):
		p.violation("%s shows %d bounces of %s to %s", p.on, bounced, m, m.remote)
	case m.outcome == acknowledged && !handled:
		p.violation("lost: %s was neither delivered to %s nor bounced", m, m.remote)
	case m.outcome == refused && handled:
		p.violation("%s was refused, but sent to %s", m, m.remote)
	}
}
