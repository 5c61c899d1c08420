package imapd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Estimates of the memory that commands take.
const (
	recordsBytes = 256 << 10 // a chunk of entries and summaries, and one ordinary header parsed
	framesBytes  = 512 << 10 // an open body: one frame, plain and compressed
	sectionItem  = 24 << 10  // a section of FETCH, which may be cut from the summary in advance
	foundBytes   = 24        // each message that a search finds
	// ordinaryHeaderBytes is the largest header that recordsBytes covers.
	ordinaryHeaderBytes = 8 << 10
	// memoryStep is by how much SORT and THREAD reserve ahead.
	memoryStep = 256 << 10
)

// leaseMemory opens the lease of a command. IDLE has none, since it lasts for as long as the
// client likes.
func (s *session) leaseMemory(ctx context.Context, cmd *imap.Command) (_ context.Context, release func()) {
	if s.user == nil || cmd.Name == "IDLE" {
		return ctx, func() {}
	}
	ctx, lease := s.cfg.Memory.Lease(ctx, s.account())
	s.lease.Store(lease)
	return ctx, func() {
		s.stateLease().Settle(s.stateBytes(s.notify.hearing()))
		s.lease.Store(nil)
		lease.Release()
	}
}

// awaitClient is the connection's OnWait.
func (s *session) awaitClient(abort func()) (done func()) {
	command, state := s.lease.Load().AwaitClient(abort), s.kept.Load().AwaitClient(abort)
	return func() { command(); state() }
}

// stateLease returns the lease for what the session keeps between commands. A session that keeps
// much is disconnected if it is idle while others wait for memory.
func (s *session) stateLease() *membudget.Lease {
	if s.kept.Load() == nil {
		_, lease := s.cfg.Memory.Lease(s.draining, s.account())
		s.kept.Store(lease)
	}
	return s.kept.Load()
}

// stateBytes estimates what the session keeps of its selected mailbox and for NOTIFY, beyond what
// any connection may take. It is 0 for ordinary sessions.
func (s *session) stateBytes(known *hearing) int64 {
	const freeBytes, keywordBytes, mailboxBytes = 512 << 10, 150, 400
	n := 0
	if sel := s.sel; sel != nil {
		n += 4*cap(sel.saved) + keywordBytes*len(sel.spelled) + sel.contextBytes()
		if cap(sel.uids) > len(sel.uids) { // a shared list has no room
			n += 4 * cap(sel.uids)
		}
	}
	if known != nil {
		for _, m := range known.boxes {
			n += mailboxBytes + len(m.called)
		}
		for name := range known.subscribed {
			n += 50 + len(name)
		}
	}
	return int64(max(0, n-freeBytes))
}

// hearing returns what NOTIFY remembers, or nil.
func (n *notifier) hearing() *hearing {
	if n == nil {
		return nil
	}
	return n.known
}

// mayKeep reports whether there is memory for NOTIFY to remember a new state of the mailboxes.
func (s *session) mayKeep(now *hearing) bool {
	lease := s.stateLease()
	return lease.Grow(s.stateBytes(now)-lease.Held()) == nil
}

// reserveFor reserves what a command takes whichever messages it meets. LIST, APPEND and the
// reading of unusual messages reserve their own.
func (s *session) reserveFor(ctx context.Context, cmd *imap.Command) error {
	scratch := membudget.From(ctx).Scratch()
	if args, ok := cmd.Args.(*imap.FetchArgs); ok {
		return scratch.Need(fetchBytes(planFetch(args, cmd.UID, false)))
	}
	if key := searchKeyOf(cmd); key != nil {
		return scratch.Need(recordsBytes + framesBytes + searchKeyBytes(key) + foundBytes*int64(len(s.sel.uids)))
	}
	if args, ok := cmd.Args.(*imap.NotifyArgs); ok && len(args.Groups) > 0 {
		return s.view(func(v View) error { // the tree takes more than what NOTIFY reads
			_, err := s.tree(v)
			return err
		})
	}
	return nil
}

func fetchBytes(plan *fetchPlan) int64 {
	if !plan.withEmail {
		return recordsBytes / 4
	}
	n := int64(recordsBytes + framesBytes)
	for _, it := range plan.items {
		if it.Section != nil {
			n += sectionItem
		}
	}
	if plan.wantsBodies() {
		n += 2 * aheadBytes
	}
	return n
}

func searchKeyBytes(key *imap.SearchKey) int64 {
	n := int64(1 << 10)
	if key.Op == imap.SearchBody || key.Op == imap.SearchText {
		n += mime.SearcherMemory
	}
	for i := range key.Keys {
		n += searchKeyBytes(&key.Keys[i])
	}
	return n
}

// appendBytes is the memory for receiving a message: the frame being filled, the frames that are
// not spilled to disk yet, and the header being summarized.
func appendBytes(size int64) int64 { return 64<<10 + min(3*size, framesBytes+recordsBytes) }

// needAhead makes scratch hold at least n bytes, in steps.
func needAhead(scratch *membudget.Scratch, n int64) error {
	return scratch.Need((n/memoryStep + 1) * memoryStep)
}

// reserve makes the message hold n bytes for one purpose until it is closed.
func (m *message) reserve(ctx context.Context, scratch *membudget.Scratch, n int64) error {
	if *scratch == (membudget.Scratch{}) {
		*scratch = membudget.From(ctx).Scratch()
	}
	return scratch.Need(n)
}
