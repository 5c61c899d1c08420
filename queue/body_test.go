package queue

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait/bodytest"
	"github.com/quorumail/quorumail/store/storepb"
)

const oldText = "Subject: old\r\n\r\nhello\r\n"

// tieredStore has the messages with oldText in an object store.
type tieredStore struct {
	*process
	remote *bodytest.Remote
}

func (s tieredStore) OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error) {
	s.w.mu.Lock()
	text := string(s.w.bodies[string(id[:])])
	s.w.mu.Unlock()
	if text == oldText {
		if err := s.remote.Fetch(ctx); err != nil {
			return nil, err
		}
	}
	return struct {
		*strings.Reader
		io.Closer
	}{strings.NewReader(text), io.NopCloser(nil)}, nil
}

// startInOutage starts a node whose object store hangs, and whose mail expires after two hours.
func (w *world) startInOutage(change func(*Config)) *bodytest.Remote {
	remote := &bodytest.Remote{}
	remote.Hanging.Store(true)
	w.sender.set(func(ctx context.Context, m *Message, e *storepb.QueueEntry) Outcome {
		if strings.HasPrefix(e.Address, "unknown@") {
			return unknownUser(ctx, m, e)
		}
		if _, err := m.Open(ctx); err != nil {
			return localError(err)
		}
		return Outcome{Result: store.AttemptDelivered, Code: 250}
	})
	w.start("a", func(c *Config) {
		c.Store = tieredStore{c.Store.(*process), remote}
		c.Policy = func() Policy { return Policy{MaxAge: 2 * time.Hour} }
		change(c)
	})
	return remote
}

func TestUnavailableBodyIsDeferredPastItsExpiry(t *testing.T) {
	for _, c := range []struct {
		name                  string
		queued                []*storepb.QueueEntry
		sent, placed, notices int // after the outage
	}{
		{name: "delivery", queued: elsewhere("x@far.test"), sent: 1},
		{name: "filtering", queued: one(store.QueueIn, "binh@here.test", 0, 0), placed: 1},
		{name: "bounce", queued: elsewhere("unknown@far.test"), notices: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				an, binh := w.account("an@here.test"), w.account("binh@here.test")
				remote := w.startInOutage(judging(Verdict{}, nil))
				w.accept(mail{id: "q1", from: "an@here.test", text: oldText, queued: c.queued})
				w.pass(6 * time.Hour)
				if len(w.entries()) != 1 || len(w.inbox(an))+len(w.inbox(binh)) > 0 || remote.Requests.Load() > 20 {
					t.Fatalf("after %d requests %v waits, and the sender has %q", remote.Requests.Load(), w.entries(), w.inbox(an))
				}
				remote.Hanging.Store(false)
				w.pass(5 * time.Hour)
				if len(w.entries()) > 0 || w.sender.copies("q1 x@far.test") != c.sent || len(w.inbox(binh)) != c.placed || len(w.inbox(an)) != c.notices {
					t.Errorf("after the outage %v waits, %q was sent, and the sender has %q", w.entries(), w.sender.sent(), w.inbox(an))
				}
			})
		})
	}
}

func TestUnavailableBodiesDoNotHoldUpOtherMail(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		w.startInOutage(func(c *Config) { c.Jobs = 2 })
		for i := range 50 {
			w.accept(mail{id: fmt.Sprint("old", i), from: "an@here.test", text: oldText, queued: elsewhere("x@far.test")})
		}
		w.accept(mail{id: "new", from: "an@here.test", queued: elsewhere("x@far.test")})
		w.pass(2*bodytest.Timeout + 5*time.Second)
		if n := w.sender.copies("new x@far.test"); n != 1 || len(w.entries()) != 50 {
			t.Errorf("%d copies of the new message were sent, and %d entries wait", n, len(w.entries()))
		}
	})
}
