package imapd

import (
	"bytes"
	"context"
	"io"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

const (
	// aheadMessages and aheadBytes bound the bodies that are read together. Two such groups are in memory: one is written while the next is read.
	aheadMessages = 64
	aheadBytes    = 256 << 10
	// aheadPiece is how many bodies one goroutine takes at a time.
	aheadPiece = 4
)

// readAhead reads the bodies of messages that a FETCH shows before it is their turn, by as many goroutines as the server has to spare; where it has none,
// each message opens its own. A body that cannot be read is left out: its message tries again when its turn comes, and says what is wrong.
type readAhead struct {
	s    *session
	show func(*item, *memoryBody) error
	next *aheadGroup // collects
	last *aheadGroup // is read, and comes next
}

// aheadGroup are messages with their bodies.
type aheadGroup struct {
	items   []item
	bodies  []*memoryBody // nil for one that was not read
	size    int64
	room    []byte // for the bodies
	taken   atomic.Int32
	helpers sync.WaitGroup
}

// wantsBodies tells whether a FETCH shows bodies as a whole, or nearly.
func (p *fetchPlan) wantsBodies() bool {
	return slices.ContainsFunc(p.items, func(it imap.FetchItem) bool {
		sec := it.Section
		return it.Kind == imap.FetchSection && len(sec.Path) == 0 && (sec.Spec == mime.SpecAll || sec.Spec == mime.SpecText) && !sec.HasPartial
	})
}

// add takes the next message.
func (a *readAhead) add(ctx context.Context, it *item) error {
	size := it.email.GetRawBytes()
	if len(a.next.items) > 0 && a.next.size+size > aheadBytes || len(a.next.items) == aheadMessages {
		if err := a.turn(ctx); err != nil {
			return err
		}
	}
	a.next.items = append(a.next.items, *it)
	a.next.size += size
	return nil
}

// turn begins to read the group that was collected, and shows the one before it.
func (a *readAhead) turn(ctx context.Context) error {
	a.last.helpers.Wait() // or the next group would find all helpers taken
	a.next.read(ctx, a.s)
	a.next, a.last = a.last, a.next
	return a.next.show(a.show)
}

// finish shows what is left. After an error, it waits for the goroutines only.
func (a *readAhead) finish(ctx context.Context, err error) error {
	for range 2 {
		if err == nil {
			err = a.turn(ctx)
		}
	}
	a.next.helpers.Wait()
	a.last.helpers.Wait()
	return err
}

// read begins to read the group's bodies, if anybody can.
func (g *aheadGroup) read(ctx context.Context, s *session) {
	g.bodies = append(g.bodies[:0], make([]*memoryBody, len(g.items))...)
	g.taken.Store(0)
	if g.size > aheadBytes || len(g.items) < 2 {
		return
	}
	if int64(cap(g.room)) < g.size {
		g.room = make([]byte, g.size+g.size/4)
	}
	for range (len(g.items) + aheadPiece - 1) / aheadPiece {
		if !s.searchers.TryAcquire(1) {
			return
		}
		g.helpers.Go(func() {
			defer s.searchers.Release(1)
			defer func() {
				if p := recover(); p != nil { // only the message may suffer from it, not the process
					s.log.Error("failed to read message body: panic", "err", p, "stack", string(debug.Stack()))
				}
			}()
			g.work(ctx, s.cfg.Store)
		})
	}
}

// work reads bodies until all are taken.
func (g *aheadGroup) work(ctx context.Context, st Store) {
	for {
		last := int(g.taken.Add(aheadPiece))
		first := last - aheadPiece
		if first >= len(g.items) || ctx.Err() != nil {
			return
		}
		at := int64(0)
		for i := range g.items[:first] {
			at += g.items[i].email.GetRawBytes()
		}
		for i := first; i < min(last, len(g.items)); i++ {
			size := g.items[i].email.GetRawBytes()
			g.bodies[i] = readBody(ctx, st, g.items[i].email.GetBodyId(), g.room[at:at+size:at+size])
			at += size
		}
	}
}

// readBody reads a body into memory of its size; nil if that fails.
func readBody(ctx context.Context, st Store, rawID, b []byte) *memoryBody {
	id, err := store.BodyIDFromBytes(rawID)
	if err != nil {
		return nil
	}
	r, err := st.OpenBody(ctx, id)
	if err != nil {
		return nil
	}
	defer r.Close()
	if r.Size() != int64(len(b)) {
		return nil
	}
	if n, err := r.ReadAt(b, 0); n < len(b) || err != nil && err != io.EOF {
		return nil
	}
	return &memoryBody{*bytes.NewReader(b), b}
}

// show waits for the group's bodies and hands over its messages.
func (g *aheadGroup) show(f func(*item, *memoryBody) error) error {
	g.helpers.Wait()
	for i := range g.items {
		if err := f(&g.items[i], g.bodies[i]); err != nil {
			return err
		}
	}
	clear(g.items)
	g.items, g.size = g.items[:0], 0
	return nil
}

// memoryBody is a body that was read as a whole. It is good until its message was shown.
type memoryBody struct {
	bytes.Reader
	raw []byte
}

// Close implements BodyReader.
func (*memoryBody) Close() error { return nil }
