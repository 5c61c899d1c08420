package state

import (
	"errors"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/internal/lru"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// listing is all entries of a mailbox at one mod-sequence, in memory. Every change of a mailbox gives it a new mod-sequence, so a view whose
// mailbox has the listing's shows exactly this. It is never changed: those who read it may keep what they got.
type listing struct {
	of      *generation
	modseq  uint64
	uids    []uint32      // ascending
	entries []*entryBlock // of uids, in blocks of listingBlock, so that a change copies little; the last one may be shorter
	bytes   int64         // about what it takes
}

const (
	// entryBytes is about what an entry without keywords takes in memory, with its UID.
	entryBytes = 56
	// firstAlone is how many entries a walk decodes one by one before it takes whole blocks: most walks are short.
	firstAlone = 4
)

func (l *listing) at(i int) *storepb.Entry { return l.read(i, &storepb.Entry{}) }

func (l *listing) read(i int, e *storepb.Entry) *storepb.Entry {
	return l.entries[i/listingBlock].read(i%listingBlock, e)
}

// walk calls f for the entries from a UID on, until it says no.
func (l *listing) walk(from store.UID, f func(store.UID, *storepb.Entry) bool) {
	i, _ := slices.BinarySearch(l.uids, uint32(from))
	for end := min(i+firstAlone, len(l.uids)); i < end; i++ {
		if !f(store.UID(l.uids[i]), l.at(i)) {
			return
		}
	}
	for i < len(l.uids) {
		entries := l.entries[i/listingBlock].all()
		for k := i % listingBlock; k < len(entries); k, i = k+1, i+1 {
			if !f(store.UID(l.uids[i]), &entries[k]) {
				return
			}
		}
	}
}

func (l *listing) add(uid uint32, e *storepb.Entry) {
	n := len(l.uids)
	if n%listingBlock == 0 {
		l.entries = append(l.entries, &entryBlock{rows: make([]entryRow, 0, min(n, listingBlock))}) // the first grows: most mailboxes are small
	}
	l.entries[n/listingBlock].set(n%listingBlock, e)
	l.uids = append(l.uids, uid)
	l.bytes += sizeOf(e)
}

func sizeOf(e *storepb.Entry) int64 {
	n := int64(entryBytes)
	for _, k := range e.GetKeywords() {
		n += int64(len(k)) + 24
	}
	return n
}

// listingChange is the new value of an entry; nil: the message was expunged.
type listingChange struct {
	uid   uint32
	entry *storepb.Entry
}

// with returns the listing after some changes, which are in UID order.
func (l *listing) with(modseq uint64, changes []listingChange) *listing {
	next := &listing{of: l.of, modseq: modseq, uids: l.uids, entries: slices.Clone(l.entries), bytes: l.bytes}
	var added []listingChange
	var gone []int // positions in l
	var scratch storepb.Entry
	i, copied := -1, -1 // the position of the last change, and the last block that was copied
	for _, c := range changes {
		known := i+1 < len(l.uids) && l.uids[i+1] == c.uid // mostly so in a large change
		if i++; !known {
			i, known = slices.BinarySearch(l.uids, c.uid)
		}
		switch b := i / listingBlock; {
		case known && c.entry != nil:
			if b != copied {
				next.entries[b], copied = next.entries[b].clone(), b
			}
			next.bytes += sizeOf(c.entry) - sizeOf(l.read(i, &scratch))
			next.entries[b].set(i%listingBlock, c.entry)
		case known:
			gone = append(gone, i)
		case c.entry != nil:
			added = append(added, c)
		}
	}
	if len(gone) > 0 {
		next = next.without(gone)
	} else if n := len(next.entries); n > 0 && len(added) > 0 && copied != n-1 {
		next.entries[n-1] = next.entries[n-1].toExtend()
	}
	// New messages have the highest UIDs. The array of UIDs is shared with the listing before, which ends sooner in it; nobody else adds to it.
	for _, c := range added {
		next.add(c.uid, c.entry)
	}
	return next
}

// without returns the listing without the entries at some positions, which are ascending.
func (l *listing) without(gone []int) *listing {
	same := gone[0] / listingBlock // blocks that stay as they are: people mostly delete new mail
	left := &listing{of: l.of, modseq: l.modseq, uids: slices.Clone(l.uids)[:same*listingBlock], entries: slices.Clone(l.entries[:same]), bytes: l.bytes}
	var scratch storepb.Entry
	for i := same * listingBlock; i < len(l.uids); i++ {
		left.bytes -= sizeOf(l.read(i, &scratch))
		if len(gone) > 0 && gone[0] == i {
			gone = gone[1:]
			continue
		}
		left.add(l.uids[i], &scratch)
	}
	return left
}

// listings are those of the mailboxes that were read last. They share the memory of the store's cache: while they take some, that has less.
type listings struct {
	cache *kv.Cache // nil: the store has one of its own
	most  int64     // bytes of all

	mu     sync.Mutex
	of     *lru.Cache[MailboxRef, *listed] // sized in bytes; guarded by mu, as all below
	taken  []func()                        // give back pieces of the cache
	closed bool
}

// listed is a mailbox in listings.
type listed struct {
	ref MailboxRef
	mu  sync.Mutex // held while the listing is brought up to date, so that of many sessions one does it
	now *listing   // guarded by mu
}

const (
	// defaultListingBytes bounds the listings where the store has a small cache of its own.
	defaultListingBytes = 8 << 20
	// listingPiece is by how much the cache becomes smaller at a time.
	listingPiece = 4 << 20
)

func newListings(cache *kv.Cache) *listings {
	l := &listings{cache: cache, most: defaultListingBytes}
	if cache != nil {
		l.most = max(l.most, cache.Capacity()/4)
	}
	l.of = lru.New[MailboxRef, *listed](l.most)
	return l
}

func (c *listings) find(ref MailboxRef) *listed {
	c.mu.Lock()
	defer c.mu.Unlock()
	x, _ := c.of.Get(ref)
	return x
}

// peek is find that does not count as a use.
func (c *listings) peek(ref MailboxRef) *listed {
	c.mu.Lock()
	defer c.mu.Unlock()
	x, _ := c.of.Peek(ref)
	return x
}

// size returns the bytes of all listings.
func (c *listings) size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.of.Size()
}

// put keeps a listing that was read as a whole, unless it is too large.
func (c *listings) put(ref MailboxRef, l *listing) {
	x := &listed{ref: ref, now: l}
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.bytes > c.most || c.closed {
		return
	}
	c.of.AddSized(ref, x, l.bytes)
	c.balance()
}

// drop forgets a mailbox.
func (c *listings) drop(x *listed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached, _ := c.of.Peek(x.ref); cached == x {
		c.of.Remove(x.ref)
		c.balance()
	}
}

// grown notes that a listing has another size by now.
func (c *listings) grown(x *listed, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached, _ := c.of.Peek(x.ref); cached == x {
		c.of.AddSized(x.ref, x, bytes)
		c.balance()
	}
}

// balance takes from the cache what the listings need, and gives back the rest. It needs c.mu.
func (c *listings) balance() {
	if c.cache == nil {
		return
	}
	for c.of.Size() > int64(len(c.taken))*listingPiece {
		c.taken = append(c.taken, c.cache.Reserve(listingPiece))
	}
	for n := len(c.taken); n > 0 && c.of.Size() < int64(n-2)*listingPiece; n-- {
		c.taken[n-1]()
		c.taken = c.taken[:n-1]
	}
}

// close forgets everything, and keeps nothing from then on.
func (c *listings) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.of.Clear()
	for _, giveBack := range c.taken {
		giveBack()
	}
	c.taken = nil
}

// looked is the mailbox that a view looked at last: most look at one alone.
type looked struct {
	ref MailboxRef
	now *listing // nil: there is none for this view
}

// listing finds the mailbox in memory as this view shows it; nil where that is not there, or would cost more than it saves.
func (v *View) listing(ref MailboxRef) (*listing, error) {
	if l := v.last.Load(); l != nil && l.ref == ref {
		return l.now, nil
	}
	x := v.m.listings.find(ref)
	if x == nil {
		return nil, nil
	}
	mb, err := v.Mailbox(ref.Account, ref.Mailbox)
	if errors.Is(err, store.ErrNotFound) {
		v.m.listings.drop(x)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	l, err := x.upTo(v, mb)
	if err == nil {
		v.last.Store(&looked{ref, l})
	}
	return l, err
}

func (x *listed) current() *listing {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.now
}

// upTo brings the listing up to what a view shows of the mailbox. A view that is older than what others have seen since gets nil.
func (x *listed) upTo(v *View, mb *storepb.Mailbox) (*listing, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	l := x.now
	switch {
	case l.of != v.of || mb.ForgottenModseq > l.modseq:
		v.m.listings.drop(x)
		return nil, nil
	case l.modseq == mb.HighestModseq:
		return l, nil
	case l.modseq > mb.HighestModseq:
		return nil, nil
	}
	next, err := v.follow(l, x.ref, mb)
	if err != nil {
		return nil, err
	}
	if next == nil || next.bytes > v.m.listings.most {
		v.m.listings.drop(x)
		return nil, nil
	}
	x.now = next
	v.m.listings.grown(x, next.bytes)
	return next, nil
}

// follow returns a listing after what changed since; nil if it is too large to be kept.
func (v *View) follow(l *listing, ref MailboxRef, mb *storepb.Mailbox) (*listing, error) {
	var uids []store.UID
	err := v.ChangesSince(ref.Account, ref.Mailbox, store.ModSeq(l.modseq), func(c Change) bool {
		uids = append(uids, c.UID)
		return len(uids) <= MaxMessages
	})
	if err != nil {
		return nil, err
	}
	if len(uids) > MaxMessages {
		return v.readListing(ref, mb)
	}
	slices.Sort(uids)
	var set store.UIDSet
	changes := make([]listingChange, len(uids))
	for i, uid := range uids {
		set.Add(uid)
		changes[i].uid = uint32(uid)
	}
	i, bytes := 0, int64(0)
	err = eachEntryIn(v, uint64(ref.Account), uint64(ref.Mailbox), set, &entryDecoder{}, func(uid store.UID, e *storepb.Entry) bool {
		for uids[i] < uid {
			i++
		}
		changes[i].entry = e
		bytes += sizeOf(e)
		return bytes <= v.m.listings.most
	})
	if err != nil || bytes > v.m.listings.most {
		return nil, err
	}
	return l.with(mb.HighestModseq, changes), nil
}

// readListing reads a mailbox as a whole; nil if it is too large to be kept.
func (v *View) readListing(ref MailboxRef, mb *storepb.Mailbox) (*listing, error) {
	if int64(mb.Messages)*entryBytes > v.m.listings.most {
		return nil, nil
	}
	l := &listing{of: v.of, modseq: mb.HighestModseq, uids: make([]uint32, 0, mb.Messages+mb.Messages/8)}
	d := &entryDecoder{scratch: &storepb.Entry{}}
	err := eachEntryIn(v, uint64(ref.Account), uint64(ref.Mailbox), store.UIDSet{everyEntry(1)}, d, func(uid store.UID, e *storepb.Entry) bool {
		l.add(uint32(uid), e)
		return l.bytes <= v.m.listings.most
	})
	if err != nil || l.bytes > v.m.listings.most {
		return nil, err
	}
	return l, nil
}

// loadListing is listing, but reads a mailbox that is not in memory, and keeps it.
func (v *View) loadListing(ref MailboxRef) (*listing, error) {
	l, err := v.listing(ref)
	if l != nil || err != nil || v.m.listings.peek(ref) != nil { // in the last case the view is older than the cache
		return l, err
	}
	mb, err := v.Mailbox(ref.Account, ref.Mailbox)
	if err != nil {
		return nil, err
	}
	if l, err = v.readListing(ref, mb); l != nil {
		v.m.listings.put(ref, l)
		v.last.Store(&looked{ref, l})
	}
	return l, err
}

func everyEntry(from store.UID) store.UIDRange { return store.UIDRange{First: from, Last: 1<<32 - 1} }

// readAndKeep walks the mailbox from its beginning, and keeps what it read if f goes to the end.
func (v *View) readAndKeep(ref MailboxRef, f func(store.UID, *storepb.Entry) bool) error {
	mb, err := v.Mailbox(ref.Account, ref.Mailbox)
	if errors.Is(err, store.ErrNotFound) {
		return nil // it has no messages
	}
	if err != nil {
		return err
	}
	l := &listing{of: v.of, modseq: mb.HighestModseq}
	keep := int64(mb.Messages)*entryBytes <= v.m.listings.most && v.m.listings.find(ref) == nil // else this view is older than what others saw
	whole := true
	err = eachEntry(v, uint64(ref.Account), uint64(ref.Mailbox), everyEntry(1), func(uid store.UID, e *storepb.Entry) bool {
		if keep {
			l.add(uint32(uid), e)
		}
		if keep && l.bytes > v.m.listings.most { // messages with many keywords take more than others
			keep, l = false, nil
		}
		whole = f(uid, e)
		return whole
	})
	if err == nil && keep && whole {
		v.m.listings.put(ref, l)
		v.last.Store(&looked{ref, l})
	}
	return err
}

// SharedUIDs lists the messages of a mailbox, ascending, in an array that others have, too, and nobody changes; nil where none is in memory.
func (v *View) SharedUIDs(a store.AccountID, m store.MailboxID) []uint32 {
	l, err := v.listing(MailboxRef{a, m})
	if err != nil || l == nil { // whoever needs the mailbox meets the error there
		return nil
	}
	return slices.Clip(l.uids)
}
