package textindex

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// pair is a node, and the node that indexes the account. Each has its own copy of the mail.
type pair struct {
	*rig
	indexer *rig
	random  *rand.Rand
	fault   func(ctx context.Context, request []byte) ([]byte, error) // answers while broken
	broken  atomic.Bool
}

func (p *pair) Nodes() (store.ServerID, []store.ServerID) { return "a", []store.ServerID{"a", "b"} }

func (p *pair) Ask(ctx context.Context, _ store.ServerID, request []byte) ([]byte, error) {
	if p.broken.Load() {
		return p.fault(ctx, request)
	}
	return p.indexer.x.Answer(request)
}

func simulatePair(t *testing.T, test func(*pair)) {
	simulate(t, func(r *rig) {
		p := &pair{rig: r, indexer: &rig{T: r.T, mail: newFakeMail(), fs: vfs.NewMem()}, random: rand.New(rand.NewPCG(1, 2))}
		p.indexer.open()
		p.indexer.run()
		defer p.indexer.stop()
		p.x.cfg.Peers, p.mail.dated, p.indexer.mail.dated = p, true, true
		p.run()
		synctest.Wait()
		test(p)
	})
}

func (p *pair) deliver(messages int) {
	for range messages {
		raw := madeUp(p.random)
		p.indexer.mail.add(1, raw)
		p.mail.add(1, raw)
	}
}

// expectExact checks that the index decides about every message as a scan does. It returns how many
// messages the node has read since the last call.
func (p *pair) expectExact() (read int64) {
	p.Helper()
	waiting, _ := p.scrape()
	for _, q := range []Query{{Pattern: mime.NewPattern("bán")}, {Pattern: mime.NewPattern("hoa"), Field: "subject"}} {
		if sure := checkFind(p.T, p.x, p.mail, 1, q, q.Pattern.Plain()); sure != len(p.mail.entries[1]) || waiting > 0 {
			p.Fatalf("the index decides about %d of %d messages, and %d wait", sure, len(p.mail.entries[1]), waiting)
		}
	}
	return p.mail.opened.Swap(0)
}

func TestOneNodeReadsNewMailButEachRebuilds(t *testing.T) {
	simulatePair(t, func(p *pair) {
		for range 70 { // the indexer merges these
			p.deliver(1)
			p.pass(2 * time.Second)
		}
		p.deliver(300)
		p.pass(2 * time.Second)
		if n := p.expectExact(); n > 0 {
			p.Errorf("%d messages were read twice", n)
		}
		p.expect("after copying", 0, 370)
		p.x.failed(errDamaged)
		p.pass(time.Minute)
		if n := p.expectExact(); n != 370 {
			p.Errorf("the rebuild read %d messages", n)
		}
	})
}

func TestLongImportIsReadOnce(t *testing.T) {
	simulatePair(t, func(p *pair) {
		p.mail.dated, p.indexer.mail.dated = false, false
		p.indexer.mail.onOpen = func() { p.pass(takeOverAfter / 2 / maxMessages) }
		p.deliver(3 * maxMessages)
		p.pass(2 * takeOverAfter)
		if n := p.expectExact(); n > 0 {
			p.Errorf("%d messages were read twice", n)
		}
	})
}

func TestNodeReadsWhatTheIndexerFailsToProvide(t *testing.T) {
	for name, fault := range map[string]func(context.Context, *Index, []byte) ([]byte, error){
		"down or old": func(context.Context, *Index, []byte) ([]byte, error) { return nil, errors.New("no") },
		"hanging":     func(ctx context.Context, _ *Index, _ []byte) ([]byte, error) { <-ctx.Done(); return nil, ctx.Err() },
		"slow":        func(context.Context, *Index, []byte) ([]byte, error) { return []byte{answerLater}, nil },
		"empty":       func(context.Context, *Index, []byte) ([]byte, error) { return nil, nil },
		"other format": func(_ context.Context, x *Index, req []byte) ([]byte, error) {
			return x.Answer(bytes.Replace(req, []byte(`"Format":`), []byte(`"Format":1`), 1))
		},
		"other settings": func(_ context.Context, x *Index, req []byte) ([]byte, error) {
			return x.Answer(bytes.Replace(req, []byte("false"), []byte("true"), 1))
		},
		"damaged": func(_ context.Context, x *Index, req []byte) ([]byte, error) {
			answer, err := x.Answer(req)
			answer[len(answer)/2] ^= 1
			return answer, err
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulatePair(t, func(p *pair) {
				p.fault = func(ctx context.Context, req []byte) ([]byte, error) { return fault(ctx, p.indexer.x, req) }
				for _, want := range []int64{5, 0} {
					p.broken.Store(want > 0)
					p.deliver(5)
					p.pass(25 * time.Second)
					if n := p.expectExact(); n != want {
						p.Errorf("%d messages were read, want %d", n, want)
					}
					p.pass(peerPause)
				}
			})
		})
	}
}

func TestIncompleteBlocksAreNotCopied(t *testing.T) {
	for _, err := range []error{store.ErrUnavailable, errors.New("the disk is gone")} {
		simulatePair(t, func(p *pair) {
			p.indexer.mail.unread = err
			p.deliver(3)
			p.pass(2 * time.Second)
			p.expectExact()
		})
	}
}

func TestExpungedMessagesAreNotCopied(t *testing.T) {
	for node := range 2 { // that knows of the expunge first
		simulatePair(t, func(p *pair) {
			p.mail.setReady(errors.New("busy"))
			p.deliver(3)
			p.pass(2 * time.Second)
			mail := []*fakeMail{p.mail, p.indexer.mail}[node]
			mail.expunge(1, 2)
			p.mail.setReady(nil)
			p.pass(3 * time.Second)
			if n := p.expectExact(); int(n) != len(p.mail.entries[1]) {
				p.Errorf("%d messages were read", n)
			}
		})
	}
}

// Pauses and expunges make the nodes cut their blocks at different messages.
func TestCopiesStayExactWhenBlocksDiffer(t *testing.T) {
	simulatePair(t, func(p *pair) {
		for range 200 {
			p.deliver(1 + p.random.IntN(3))
			if uid := store.UID(len(p.mail.raw) - p.random.IntN(9)); p.random.IntN(8) == 0 && p.mail.entries[1][uid] != nil {
				p.mail.expunge(1, uid)
				p.indexer.mail.expunge(1, uid)
			}
			for _, mail := range []*fakeMail{p.mail, p.indexer.mail} {
				mail.setReady(map[int]error{0: store.ErrUnavailable}[p.random.IntN(6)])
			}
			p.pass(time.Duration(p.random.IntN(3000)) * time.Millisecond)
			p.scrape()
		}
		p.mail.setReady(nil)
		p.pass(time.Minute)
		if n := p.expectExact(); n == 0 || int(n) > len(p.mail.raw)*2/3 {
			p.Errorf("%d of %d messages were read", n, len(p.mail.raw))
		}
		m, err := readMeta(p.x.db, boxKey(account, 1))
		if found := p.find("e"); err != nil || len(found.Has) != m.messages {
			p.Errorf("the blocks have %d messages, want %d; %v", len(found.Has), m.messages, err)
		}
	})
}

func TestNodeStopsAskingAnIndexerThatAnswersSlowly(t *testing.T) {
	simulatePair(t, func(p *pair) {
		p.fault = func(ctx context.Context, req []byte) ([]byte, error) {
			task.Sleep(ctx, askTimeout/2)
			return p.indexer.x.Answer(req)
		}
		p.broken.Store(true)
		for mailbox := range uint64(100) {
			p.indexer.mail.add(1+mailbox, small)
			p.mail.add(1+mailbox, small)
		}
		p.pass(takeOverAfter)
		if waiting, _ := p.gather(); waiting > 0 {
			p.Errorf("%d messages wait", waiting)
		}
	})
}
