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
)

const (
	// aheadMessages and aheadBytes bound the bodies that are read together. Two such groups are in memory: one is written while the next is read.
	aheadMessages = 64
	aheadBytes    = 256 << 10
	// openAheadBytes bounds a single larger body that is opened, but not read, while the group
	// before it is written. That hides the round trip to the object store.
	openAheadBytes = 1 << 20
	// aheadPiece is how many bodies one goroutine takes at a time.
	aheadPiece = 4
)

// readAhead shows the messages of a FETCH in groups. If whole bodies are wanted, it reads those of
// the next group meanwhile, with as many goroutines as the server has to spare; if there are none,
// each message opens its own. Each body is opened once, in nearly ascending order, and closed as soon
// as it is copied: an open body from the object store holds all its bytes.
type readAhead struct {
	s      *session
	whole  bool        // whole bodies are wanted
	marker *seenMarker // nil: the FETCH does not set \Seen
	show   func(*item, openedBody) error
	cancel context.CancelFunc // stops the goroutines
	next   *aheadGroup        // collects
	last   *aheadGroup        // is read, and comes next
}

// openedBody is the result of opening a body. It is zero if there was no attempt.
type openedBody struct {
	reader BodyReader
	err    error
}

// aheadGroup are messages with their bodies.
type aheadGroup struct {
	items   []item
	bodies  []openedBody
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
	a.next.bodies = append(a.next.bodies[:0], make([]openedBody, len(a.next.items))...)
	if a.whole {
		a.next.read(ctx, a.s, len(a.last.items) > 0)
	}
	a.next, a.last = a.last, a.next
	if err := a.marker.markGroup(ctx, a.next); err != nil {
		return err
	}
	return a.next.show(a.show)
}

// finish shows what is left. After an error, it only stops the goroutines and closes the bodies.
func (a *readAhead) finish(ctx context.Context, err error) error {
	for range 2 {
		if err == nil {
			err = a.turn(ctx)
		}
	}
	a.cancel()
	for _, g := range []*aheadGroup{a.next, a.last} {
		g.helpers.Wait()
		for _, body := range g.bodies {
			if body.reader != nil {
				_ = body.reader.Close() // it was not even read
			}
		}
	}
	return err
}

// read begins to read the group's bodies, if anybody can. continues says that another group is
// written meanwhile, so that even a single body is worth a goroutine.
func (g *aheadGroup) read(ctx context.Context, s *session, continues bool) {
	g.taken.Store(0)
	if g.size > openAheadBytes || len(g.items) < 2 && !continues {
		return
	}
	if g.size <= aheadBytes && int64(cap(g.room)) < g.size {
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
			g.work(ctx, s.bodies)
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
			size, body := g.items[i].email.GetRawBytes(), &g.bodies[i]
			if body.reader, body.err = openBody(ctx, st, g.items[i].email, false); body.err == nil && g.size <= aheadBytes {
				body.reader = intoMemory(body.reader, g.room[at:at+size:at+size])
			}
			at += size
		}
	}
}

// intoMemory copies a body into b, which has its size, and closes it. If that fails, it returns the
// body as it is, and the error comes again when its message is shown.
func intoMemory(r BodyReader, b []byte) BodyReader {
	if r.Size() != int64(len(b)) {
		return r
	}
	if n, err := r.ReadAt(b, 0); n < len(b) || err != nil && err != io.EOF {
		return r
	}
	_ = r.Close() // it was only read
	return &memoryBody{*bytes.NewReader(b), b}
}

// show hands the group's messages to f, which closes their bodies.
func (g *aheadGroup) show(f func(*item, openedBody) error) error {
	for i := range g.items {
		body := g.bodies[i]
		g.bodies[i] = openedBody{}
		if err := f(&g.items[i], body); err != nil {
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
