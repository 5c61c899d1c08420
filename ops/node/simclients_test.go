package node

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/jobs"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// startClients runs the plan's workload until stop is called. Stop waits for the last answers.
func (s *sim) startClients() (stop func()) {
	ctx, cancel := context.WithCancel(s.ctx)
	var clients sync.WaitGroup
	repeat := func(pause time.Duration, operation func(*rand.Rand, *simNode)) {
		rng := s.newRand(s.rng.Uint64())
		clients.Go(func() {
			for task.Sleep(ctx, upTo(rng, pause)) && ctx.Err() == nil {
				if !s.idle.Load() {
					operation(rng, pick(rng, s.servers()...))
				}
			}
		})
	}
	for range s.plan.load.Clients {
		repeat(2*s.plan.load.Pause, s.randomOperation)
	}
	if slices.Contains(s.plan.shape.roles, store.RoleReplica) {
		repeat(time.Second, s.checkRecoveryPoints)
	}
	if s.plan.load.Features {
		repeat(4*time.Second, s.changeAllFlags)
		repeat(4*time.Second, s.changeMeeting)
		repeat(6*time.Second, s.recallAndUndo)
		repeat(20*time.Second, s.placeHold)
	}
	if s.plan.load.Backups {
		repeat(40*time.Second, s.backUp)
	}
	s.background.Go(clients.Wait)
	return func() { cancel(); clients.Wait() }
}

func (s *sim) randomOperation(rng *rand.Rand, n *simNode) {
	switch x := rng.IntN(100); {
	case x < s.plan.load.ChangePercent:
		s.change(rng, n)
	case x < s.plan.load.ChangePercent+15:
		s.read(rng, n)
	case s.deliver(n, s.randomMessage(rng)) == acknowledged && x%4 == 0:
		s.read(rng, pick(rng, s.servers()...)) // a stale read is most likely right after a write
	}
}

// The random bytes in a message whose body travels inside the command, and outside the log.
const (
	smallMessage = 200
	largeMessage = 3000
)

func (s *sim) randomMessage(rng *rand.Rand) *simMessage {
	size := smallMessage
	if rng.IntN(100) < s.plan.load.LargePercent {
		size = largeMessage
		if rng.IntN(20) == 0 {
			size = pick(rng, 40<<10, 40<<10, 300<<10) // a segment of its own; several frames
		}
	}
	m := s.newMessage(rng, size)
	s.ledger.mu.Lock()
	defer s.ledger.mu.Unlock()
	if rng.IntN(4) == 0 {
		m.copies = append(m.copies, &simCopy{account: &s.ledger.users[1]})
	}
	if rng.IntN(100) < s.plan.load.RemotePercent {
		m.remote = pick(rng, remoteAccepts, remoteAccepts, remoteAccepts, remoteDefers, remoteRejects) + "-" + m.name + "@" + remoteDomain
	}
	return m
}

// newMessage returns a message for the first user, with an attachment that does not compress.
func (s *sim) newMessage(rng *rand.Rand, size int) *simMessage {
	noise := make([]byte, size)
	for i := range noise {
		noise[i] = byte(rng.Uint32())
	}
	l := s.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	m := &simMessage{name: fmt.Sprintf("m%d", len(l.messages)+1), outcome: unknown, kept: s.plan.load.Archive, copies: []*simCopy{{account: &l.users[0]}}}
	m.raw = fmt.Appendf(nil, "Subject: %s\r\nContent-Transfer-Encoding: base64\r\n\r\n", m.name)
	for line := range slices.Chunk(noise, 57) {
		m.raw = append(base64.StdEncoding.AppendEncode(m.raw, line), "\r\n"...)
	}
	l.messages, l.byName[m.name] = append(l.messages, m), m
	return m
}

func (s *sim) commandFor(m *simMessage) *storepb.AddMessage {
	sender := &s.ledger.sender
	add := &storepb.AddMessage{QueueId: m.name, EnvelopeFrom: sender.address, Origin: &storepb.Origin{Account: uint64(sender.id), Listener: "submission"}}
	for _, c := range m.copies {
		add.Targets = append(add.Targets, &storepb.Target{Account: uint64(c.account.id)})
	}
	if m.remote != "" {
		add.Queued = []*storepb.QueueEntry{{Queue: uint32(store.QueueRemote), Address: m.remote}}
	}
	return add
}

// deliver hands a message to a node, as the SMTP server does at the end of DATA.
func (s *sim) deliver(n *simNode, m *simMessage) simOutcome {
	add, began := s.commandFor(m), time.Now()
	var res *storepb.Result
	err := errNotRunning
	answered := n.do(func(p *simProcess) {
		watch := p.replica.Watch(m.copies[0].account.id, m.copies[0].account.inbox)
		defer watch.Close()
		quorum := p.quorum()
		if res, err = p.addMessage(m.raw, add); err == nil {
			p.checkAccepted(m, add.Body, res, min(quorum, p.quorum()))
			p.checkNotified(m, watch.C)
		}
	})
	outcome := outcomeOf(answered || err == errNotRunning, err)
	s.note(lineClient, "%s: deliver %s (%d bytes) %s: %s", n, m, len(m.raw), m.remote, describeOutcome(outcome, began, err))
	l := s.ledger
	l.mu.Lock()
	defer l.mu.Unlock()
	if m.outcome = outcome; outcome != acknowledged {
		return outcome
	}
	m.ackedAt, m.body, m.inline = l.tick(), store.BodyID(add.Body.Id), len(add.Body.Inline) > 0
	m.ackedTime, m.index = time.Now(), res.Index
	if other := l.byBody[m.body]; other != nil {
		s.violation("B6: %s and %s have the same body ID", m, other)
	}
	l.byBody[m.body] = m
	for i, placed := range res.Placed {
		m.copies[i].at = placeOf(placed)
		l.sawUID(n, m.copies[i].at, m.name)
	}
	return outcome
}

var errNotRunning = errors.New("the node is not running")

func placeOf(p *storepb.PlacedMessage) simPlace {
	return simPlace{store.MailboxID(p.Mailbox), store.UID(p.Uid)}
}

func describeOutcome(o simOutcome, began time.Time, err error) string {
	text := fmt.Sprintf("%s after %v", o, time.Since(began).Round(100*time.Microsecond))
	if err != nil {
		text += ": " + err.Error()
	}
	return text
}

func (p *simProcess) addMessage(raw []byte, add *storepb.AddMessage) (*storepb.Result, error) {
	body, err := p.replica.NewBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort()
	if _, err := body.Write(raw); err != nil {
		return nil, err
	}
	return p.replica.AddMessage(p.ctx, body, add)
}

// change moves or expunges an acknowledged message.
func (s *sim) change(rng *rand.Rand, n *simNode) {
	m, c, move := s.ledger.beginChange(rng)
	if m == nil {
		return
	}
	account, from, uids := uint64(c.account.id), uint64(c.at.mailbox), store.PackUIDs(store.UIDSet{{First: c.at.uid, Last: c.at.uid}})
	verb, cmd := "expunge", &storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: account, Mailbox: from, Uids: uids}}}
	held := false
	s.ledger.locked(func() { held = s.ledger.holdPlaced && c.account == &s.ledger.users[1] })
	if !move && s.plan.load.Features && rng.IntN(3) == 0 {
		verb, cmd.Op = "recall", &storepb.Command_RecallMessages{RecallMessages: &storepb.RecallMessages{Recall: 1, Copies: c.recallRefs()}}
	}
	if move {
		verb, cmd.Op = "move", &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: account, Mailbox: from, Uids: uids,
			DestMailbox: uint64(c.account.kept), Move: true}}
	}
	var res *storepb.Result
	began, err := time.Now(), errNotRunning
	answered := n.do(func(p *simProcess) { res, err = p.propose(cmd) })
	outcome := outcomeOf(answered || err == errNotRunning, err)
	s.note(lineClient, "%s: %s %s of %s: %s", n, verb, m, c.account.address, describeOutcome(outcome, began, err))
	s.ledger.locked(func() {
		switch m.kept = m.kept || held; {
		case outcome == refused:
			c.moving, c.expunging = false, false
		case outcome == unknown:
		case !move:
			c.expungedAt = s.ledger.tick()
		case len(res.Placed) != 1:
			s.violation("lost: %s did not find %s, which was acknowledged, to move it", n, m)
		default:
			c.at, c.moving = placeOf(res.Placed[0]), false
		}
	})
}

// beginChange chooses a copy whose place is known, and marks it. It returns nil if it finds none.
func (l *simLedger) beginChange(rng *rand.Rand) (m *simMessage, c *simCopy, move bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for range min(10, len(l.messages)) {
		m = pick(rng, l.messages...)
		if c = pick(rng, m.copies...); m.outcome == acknowledged && !c.moving && !c.expunging {
			c.moving = c.at.mailbox == c.account.inbox && rng.IntN(3) == 0
			c.expunging = !c.moving
			return m, c, c.moving
		}
	}
	return nil, nil, false
}

// read lists an account behind a read barrier, as SELECT does, and fetches one of its messages.
func (s *sim) read(rng *rand.Rand, n *simNode) {
	a, since, which := &s.ledger.users[rng.IntN(4)/3], s.ledger.now(), rng.Int()
	var listing []simEntry
	var err error
	if !n.is(func(p *simProcess) bool {
		if p.replica.ReadBarrier(p.ctx) != nil {
			return false
		}
		listing, err = listAccount(p.machine, a)
		return true
	}) {
		return
	}
	s.note(lineClient, "%s: list %s: %d messages", n, a.address, len(listing))
	if err != nil {
		s.violation("%s cannot list %s: %v", n, a.address, err)
		return
	}
	s.ledger.checkListing(n, a, since, listing)
	if len(listing) > 0 {
		s.fetch(n, listing[which%len(listing)])
	}
}

// fetch reads a message through a node. That may fail during faults, but must not give wrong bytes.
func (s *sim) fetch(n *simNode, e simEntry) {
	var raw []byte
	var err error
	if !n.do(func(p *simProcess) { raw, err = readAll(p.replica.OpenBody(p.ctx, e.body)) }) {
		return
	}
	s.ledger.locked(func() {
		switch m := s.ledger.byName[e.name]; {
		case m == nil: // checkListing has reported it
		case err == nil && !bytes.Equal(raw, m.raw):
			s.violation("B9: %s served wrong bytes for %s", n, m)
		case errors.Is(err, store.ErrNotFound) && m.wanted():
			s.violation("B3: %s says that the body of %s does not exist: %v", n, m, err)
		case err != nil:
			s.note(lineClient, "%s: fetch %s: %v", n, m, err)
		}
	})
}

func readAll(r io.ReadCloser, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

// simEntry is a message in a listing.
type simEntry struct {
	at   simPlace
	name string
	body store.BodyID
}

func listAccount(m *state.Machine, a *simAccount) (listing []simEntry, err error) {
	v := m.View()
	defer v.Close()
	var emails []store.EmailID
	for _, mailbox := range []store.MailboxID{a.inbox, a.kept} {
		err = errors.Join(err, v.Entries(a.id, mailbox, 1, func(uid store.UID, e *storepb.Entry) bool {
			listing, emails = append(listing, simEntry{at: simPlace{mailbox, uid}}), append(emails, store.EmailID(e.Email))
			return true
		}))
	}
	return listing, errors.Join(err, v.Emails(emails, func(i int, e *storepb.Email) bool {
		listing[i].name, listing[i].body = e.QueueId, store.BodyID(e.BodyId)
		return true
	}))
}

// backUp takes a backup while mail is expunged and collected. A backup may fail during faults, but
// one that succeeds must be complete (B8).
func (s *sim) backUp(_ *rand.Rand, n *simNode) {
	dir, err := os.MkdirTemp(s.dir, "backup")
	if err != nil {
		s.violation("create a directory for a backup: %v", err)
		return
	}
	s.ledger.locked(func() { s.ledger.held = true })
	if !n.do(func(p *simProcess) {
		source := jobs.NodeSource{Self: store.ServerID(n.serverID), Machine: p.machine, Replica: p.replica, Members: p.roster.Servers,
			Pacer: backup.NewPacer(func() int64 { return 0 })}
		_, err = backup.Take(p.ctx, slowBackupSource{source, 3 * s.plan.limits.Collect}, dir, p.log)
	}) {
		return
	}
	s.note(lineClient, "%s: back up: error %v", n, err)
	if errors.Is(err, store.ErrNotFound) {
		s.violation("B8: a body vanished during the backup on %s: %v", n, err)
	}
	if err != nil {
		return
	}
	if manifest, err := backup.Verify(context.WithoutCancel(s.ctx), dir); err != nil || manifest.Lost > 0 {
		s.violation("B8: the backup from %s is incomplete: %d bodies are lost, error %v", n, manifest.Lost, err)
	}
}

// slowBackupSource leaves time for garbage collection between the snapshot and its bodies.
type slowBackupSource struct {
	jobs.NodeSource
	delay time.Duration
}

func (b slowBackupSource) Bodies(ctx context.Context, ids []store.BodyID) (io.ReadCloser, error) {
	task.Sleep(ctx, b.delay)
	var stream bytes.Buffer
	return io.NopCloser(&stream), backup.SendBodies(ctx, &stream, ids, b.OpenBody)
}
