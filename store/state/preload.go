package state

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// minPreloadMessages is the size from which a mailbox is loaded in advance. Reading a smaller
	// one takes about as long as the read barrier of a SELECT.
	minPreloadMessages = 1000
	// maxPreloadBytes bounds what is loaded in advance, however large the cache is.
	maxPreloadBytes = 32 << 20
	// preloadLag is by how many mod-sequences a cached mailbox may fall behind before it is updated.
	preloadLag = 64
	// preloadDelay is how long changes are collected.
	preloadDelay = 100 * time.Millisecond
	// maxPreloadPending bounds the changed mailboxes that wait. Further ones are left to their readers.
	maxPreloadPending = 4096
)

// Preloader loads large mailboxes into the node's cache before a client asks for them: after the
// start, after a snapshot was installed, and when a mailbox grows. It uses at most half of the
// memory for mailboxes, and only while that is free. Readers never depend on it.
type Preloader struct {
	m    *Machine
	wake chan struct{}

	mu      sync.Mutex
	pending map[MailboxRef]bool // guarded by mu
	all     bool                // every mailbox must be looked at; guarded by mu
}

// NewPreloader returns a Preloader for m. Call it before the first Apply.
func NewPreloader(m *Machine) *Preloader {
	p := &Preloader{m: m, wake: make(chan struct{}, 1), pending: map[MailboxRef]bool{}, all: true}
	m.OnApplied(p.noteApplied)
	return p
}

func (p *Preloader) noteApplied(a Applied) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all = p.all || a.Restored
	for _, ref := range a.Changed {
		if ref.Mailbox != 0 && ref.Mailbox < store.Memos && len(p.pending) < maxPreloadPending {
			p.pending[ref] = true
		}
	}
	if p.all || len(p.pending) > 0 {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// Run works until ctx ends, and then returns nil. It sleeps while no mailbox changes. This package
// has no clock, so the caller provides sleep, which reports false if ctx ended.
func (p *Preloader) Run(ctx context.Context, sleep func(context.Context, time.Duration) bool) error {
	for {
		if err := p.preloadPending(ctx); err != nil && ctx.Err() == nil {
			p.m.cfg.Logger.Warn("failed to load a mailbox into the cache", "pkg", "state", "err", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-p.wake:
		}
		if !sleep(ctx, preloadDelay) {
			return nil
		}
	}
}

func (p *Preloader) preloadPending(ctx context.Context) (err error) {
	p.mu.Lock()
	refs, all := make([]MailboxRef, 0, len(p.pending)), p.all
	for ref := range p.pending {
		refs = append(refs, ref)
	}
	clear(p.pending)
	p.all = false
	p.mu.Unlock()
	if all {
		refs, err = p.largeMailboxes(ctx)
	}
	for _, ref := range refs {
		if ctx.Err() != nil {
			break
		}
		err = errors.Join(err, p.preload(ref))
	}
	return err
}

// largeMailboxes lists the mailboxes that are worth loading, the largest first: their readers
// would wait longest.
func (p *Preloader) largeMailboxes(ctx context.Context) ([]MailboxRef, error) {
	v := p.m.View()
	defer v.Close()
	var refs []MailboxRef
	sizes := map[MailboxRef]uint32{}
	mb := &storepb.Mailbox{}
	err := each(v, key(tabMailbox), func(rest, raw []byte) (bool, error) {
		if err := proto.Unmarshal(raw, mb); err != nil {
			return false, fmt.Errorf("decode a mailbox: %w", err)
		}
		if mb.Messages >= minPreloadMessages {
			ref := MailboxRef{store.AccountID(binary.BigEndian.Uint64(rest)), store.MailboxID(mb.Id)}
			refs, sizes[ref] = append(refs, ref), mb.Messages
		}
		return ctx.Err() == nil, nil
	})
	slices.SortFunc(refs, func(a, b MailboxRef) int { return cmp.Compare(sizes[b], sizes[a]) })
	return refs, err
}

// preload loads or updates one mailbox, if that is worth it.
func (p *Preloader) preload(ref MailboxRef) error {
	v := p.m.View()
	defer v.Close()
	mb, err := v.Mailbox(ref.Account, ref.Mailbox)
	if errors.Is(err, store.ErrNotFound) || err == nil && mb.Messages < minPreloadMessages {
		return nil
	}
	if err != nil {
		return err
	}
	cache := p.m.listings
	if x := cache.peek(ref); x != nil {
		if l := x.current(); l.of == v.of && l.modseq+preloadLag > mb.HighestModseq {
			return nil
		}
		if l, err := x.upTo(v, mb); l != nil || err != nil {
			return err
		}
	}
	if cache.size()+int64(mb.Messages)*entryBytes > min(cache.most/2, maxPreloadBytes) {
		return nil
	}
	_, err = v.loadListing(ref)
	return err
}
