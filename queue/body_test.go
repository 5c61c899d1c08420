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
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const oldText = "Subject: old\r\n\r\nhello\r\n"

// tieredStore has the messages with oldText elsewhere: in an object store after tier, else on a peer.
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

func (w *world) oldBodies() (ids [][]byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, text := range w.bodies {
		if string(text) == oldText {
			ids = append(ids, []byte(id))
		}
	}
	return ids
}

// tier records the messages with oldText as being in pack 1.
func (w *world) tier() {
	target := &storepb.TierTarget{Location: "s3://bucket", Key: make([]byte, state.TierKeyBytes)}
	w.do(&storepb.Command{Op: &storepb.Command_SetTier{SetTier: &storepb.SetTier{Target: target}}})
	pack := &storepb.AddPack{Generation: 1, Name: "pack"}
	for _, id := range w.oldBodies() {
		pack.Bodies = append(pack.Bodies, &storepb.PackedBody{Id: id, Length: 100})
	}
	w.do(&storepb.Command{Op: &storepb.Command_AddPack{AddPack: pack}})
}

// keepAll are rules that keep every message.
type keepAll struct{ Rules }

func (keepAll) Rule(context.Context, *storepb.QueueMessage, *storepb.QueueEntry, *io.SectionReader) (*storepb.Ruling, error) {
	return &storepb.Ruling{Kind: uint32(store.RulingExempt)}, nil
}

// addRules gives an account rules that keep every message.
func (w *world) addRules(account uint64) Rules {
	change := &storepb.MemoChange{Account: account, Kind: state.RulesMemo, Value: []byte("rules")}
	w.do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{change}}}})
	return keepAll{}
}

// startInOutage starts a node whose remote bodies are unavailable, and whose mail expires after two hours.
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
				w.accept(mail{id: "q1", from: "an@here.test", text: oldText, queued: c.queued})
				w.tier()
				remote := w.startInOutage(judging(Verdict{}, nil))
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

func TestBounceFollowsABriefOutageWithinTheFirstRetryStep(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		an := w.account("an@here.test")
		w.accept(mail{id: "q1", from: "an@here.test", text: oldText, queued: elsewhere("unknown@far.test")})
		w.tier()
		remote := w.startInOutage(func(*Config) {})
		w.pass(bodytest.Timeout + 10*time.Second)
		if len(w.inbox(an)) > 0 {
			t.Fatalf("during the outage the sender got %q", w.inbox(an))
		}
		remote.Hanging.Store(false)
		if w.pass(90 * time.Second); len(w.inbox(an)) != 1 {
			t.Errorf("90 seconds after the outage %v waits", w.entries())
		}
	})
}

func TestUnavailableBodiesDoNotHoldUpOtherMail(t *testing.T) {
	bubble(t, func(t *testing.T, w *world) {
		for i := range 50 {
			w.accept(mail{id: fmt.Sprint("old", i), from: "an@here.test", text: oldText, queued: elsewhere("x@far.test")})
		}
		w.tier()
		w.startInOutage(func(c *Config) { c.Jobs = 2 })
		w.accept(mail{id: "new", from: "an@here.test", queued: elsewhere("x@far.test")})
		w.pass(2*bodytest.Timeout + 5*time.Second)
		if n := w.sender.copies("new x@far.test"); n != 1 || len(w.entries()) != 50 {
			t.Errorf("%d copies of the new message were sent, and %d entries wait", n, len(w.entries()))
		}
	})
}

// queuePaths are the ways on which a message from an@here.test needs its body.
var queuePaths = map[string]func(binh uint64) []*storepb.QueueEntry{
	"delivery":  func(uint64) []*storepb.QueueEntry { return elsewhere("x@far.test") },
	"filtering": func(uint64) []*storepb.QueueEntry { return one(store.QueueIn, "binh@here.test", 0, 0) },
	"rules":     func(binh uint64) []*storepb.QueueEntry { return one(store.QueueLocal, "binh@here.test", binh, 0) },
	"bounce":    func(uint64) []*storepb.QueueEntry { return elsewhere("unknown@far.test") },
}

func TestBriefPeerFailureIsRetriedPromptly(t *testing.T) {
	for _, path := range []string{"filtering", "rules", "bounce"} {
		t.Run(path, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *world) {
				an, binh := w.account("an@here.test"), w.account("binh@here.test")
				rules := w.addRules(binh)
				remote := w.startInOutage(func(c *Config) { c.Rules = rules })
				remote.Hanging.Store(false)
				remote.Down.Store(true)
				w.accept(mail{id: "q1", from: "an@here.test", text: oldText, queued: queuePaths[path](binh)})
				w.pass(10 * time.Second)
				if remote.Requests.Load() == 0 || len(w.entries()) != 1 {
					t.Fatalf("after %d requests %v waits", remote.Requests.Load(), w.entries())
				}
				remote.Down.Store(false)
				w.pass(10 * time.Second)
				if len(w.entries()) > 0 || len(w.inbox(an))+len(w.inbox(binh)) != 1 {
					t.Errorf("10 seconds after the failure %v waits", w.entries())
				}
			})
		})
	}
}

func TestLostBodyIsBounced(t *testing.T) {
	losses := map[string]func(*world){
		"on no node": func(w *world) {
			server := &storepb.Server{Id: "a", Name: "a", DataIncarnation: make([]byte, 16), MaxVersion: state.CommandVersion}
			w.do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: server}}})
			w.do(&storepb.Command{Op: &storepb.Command_Lost{Lost: &storepb.Lost{Server: "a", Bodies: w.oldBodies()}}})
		},
		"in a salvaged pack": func(w *world) {
			w.tier()
			w.do(&storepb.Command{Op: &storepb.Command_MarkPack{MarkPack: &storepb.MarkPack{Pack: 1, Damaged: true, Salvaged: true}}})
		},
	}
	for loss, lose := range losses {
		for path, queued := range queuePaths {
			t.Run(loss+"/"+path, func(t *testing.T) {
				bubble(t, func(t *testing.T, w *world) {
					an, binh := w.account("an@here.test"), w.account("binh@here.test")
					rules := w.addRules(binh)
					w.accept(mail{id: "q1", from: "an@here.test", text: oldText, queued: queued(binh)})
					lose(w)
					w.startInOutage(func(c *Config) { c.Rules = rules })
					w.pass(4 * time.Hour)
					if len(w.entries()) > 0 || len(w.inbox(binh)) > 0 || count(w.inbox(an), "Action: failed") != 1 {
						t.Errorf("%v waits, and the sender has %q", w.entries(), w.inbox(an))
					}
				})
			})
		}
	}
}
