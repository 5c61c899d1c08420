package state

import (
	"context"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
)

// cached returns the listing of a mailbox if it belongs to the current state, or nil.
func (b *bench) cached(account, mailbox uint64) *listing {
	x := b.listings.peek(MailboxRef{store.AccountID(account), store.MailboxID(mailbox)})
	if x == nil || x.current().of != b.db {
		return nil
	}
	return x.current()
}

func TestPreloaderLoadsLargeMailboxes(t *testing.T) {
	// A compressor that is created in the bubble crashes outside it. Two collections empty its pool.
	t.Cleanup(func() { runtime.GC(); runtime.GC() })
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, "")
		an, binh := b.account("an@example.test"), b.account("binh@example.test")
		large, small := b.crowd(an, minPreloadMessages), b.crowd(binh, minPreloadMessages-1)
		p := NewPreloader(b.Machine)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go p.Run(ctx, task.Sleep)
		expect := func(when string, account, mailbox uint64, messages int) {
			t.Helper()
			<-time.After(2 * preloadDelay)
			got := 0
			if l := b.cached(account, mailbox); l != nil {
				got = len(l.uids)
			}
			if got != messages {
				t.Errorf("%s: %d messages are cached, want %d", when, got, messages)
			}
		}
		expect("after the start", an, large.Id, minPreloadMessages)
		expect("in a small mailbox", binh, small.Id, 0)
		b.crowd(binh, minPreloadMessages)
		expect("after it has grown", binh, small.Id, minPreloadMessages)
		b.crowd(an, minPreloadMessages+preloadLag)
		expect("after many deliveries", an, large.Id, minPreloadMessages+preloadLag)
		b.checkpointTo(b.Machine)
		expect("after a snapshot", an, large.Id, minPreloadMessages+preloadLag)
	})
}

func TestPreloaderLeavesHalfOfTheCacheToReaders(t *testing.T) {
	b := newBench(t, "")
	b.listings.most = 3 * minPreloadMessages * entryBytes
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	smaller, larger := b.crowd(an, minPreloadMessages), b.crowd(binh, minPreloadMessages+1)
	if err := NewPreloader(b.Machine).preloadPending(t.Context()); err != nil {
		t.Fatal(err)
	}
	if b.cached(an, smaller.Id) != nil || b.cached(binh, larger.Id) == nil {
		t.Error("want the larger mailbox alone in the cache")
	}
}
