package textindex

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait/bodytest"
)

// deliverNumbered adds messages to mailbox 1. Each has a word of its own: "w", its UID and "w".
func (r *rig) deliverNumbered(messages int) {
	for range messages {
		r.mail.add(1, fmt.Appendf(nil, "Subject: s\r\n\r\ncommon w%dw\r\n", len(r.mail.raw)+1))
	}
}

// tier puts the emails from first to last into an object store.
func (r *rig) tier(first, last int) *bodytest.Remote {
	remote := &bodytest.Remote{}
	r.mail.fetch = func(ctx context.Context, email int) error {
		if email < first || email > last {
			return nil
		}
		return remote.Fetch(ctx)
	}
	return remote
}

func (r *rig) find(word string) Found {
	r.Helper()
	synctest.Wait()
	found, err := r.x.Find(r.Context(), account, 1, Query{Pattern: mime.NewPattern(word)})
	if err != nil {
		r.Fatal(err)
	}
	return found
}

// expectIndexed checks how many messages are indexed, and that the others wait and may match.
func (r *rig) expectIndexed(indexed, waiting int) {
	r.Helper()
	found := r.find("common")
	if gauge, _ := r.gather(); len(found.Has) != indexed || len(found.May) != waiting || gauge != waiting {
		r.Fatalf("%d messages match, %d may match and %d wait; want %d, %d and %[5]d", len(found.Has), len(found.May), gauge, indexed, waiting)
	}
	if !slices.IsSorted(found.Has) || !slices.IsSorted(found.May) {
		r.Fatalf("the UIDs are out of order: %v", found)
	}
}

func TestOutageDefersOldMailAndNewMailIsIndexed(t *testing.T) {
	simulate(t, func(r *rig) {
		var log strings.Builder
		r.x.outage.logger = slog.New(slog.NewTextHandler(&log, nil))
		remote := r.tier(11, 600)
		remote.Hanging.Store(true)
		r.deliverNumbered(610)
		r.run()
		r.pass(time.Second)
		if found := r.find("common"); len(found.Has)+len(found.May) > 0 { // it must not wait for Run
			t.Errorf("found %v before any block was built", found)
		}
		r.pass(time.Minute)
		r.expectIndexed(20, 590)
		for range 20 { // these are merged with a block that has deferred messages
			r.deliverNumbered(5)
			r.pass(2 * time.Minute)
		}
		r.mail.expunge(1, 20)
		r.pass(time.Minute)
		if r.expectIndexed(120, 590); remote.Requests.Load() > 10 || strings.Count(log.String(), "\n") != 1 {
			t.Errorf("%d requests in 42 minutes, and this log:\n%s", remote.Requests.Load(), &log)
		}
		r.stop()
		remote.Hanging.Store(false)
		r.open()
		r.run()
		r.pass(time.Minute)
		r.expectIndexed(709, 0)
		for _, uid := range []store.UID{1, 11, 21, 256, 257, 600, 601, 710} {
			if found := r.find(fmt.Sprintf("w%dw", uid)); !slices.Equal(found.Has, []store.UID{uid}) {
				t.Errorf("the word of UID %d is in %v", uid, found.Has)
			}
		}
	})
}

func TestDamagedBodiesStopNoOthers(t *testing.T) {
	for _, damaged := range []int{1, 150} {
		simulate(t, func(r *rig) {
			var intact, broken bodytest.Remote
			broken.Down.Store(true)
			r.mail.fetch = func(ctx context.Context, email int) error {
				if email >= 5 && email < 5+damaged {
					return broken.Fetch(ctx)
				}
				return intact.Fetch(ctx)
			}
			r.deliverNumbered(400)
			r.run()
			r.pass(7 * 24 * time.Hour)
			r.expectIndexed(400-damaged, damaged)
			broken.Down.Store(false)
			r.pass(maxRevisitPause + time.Minute)
			r.expectIndexed(400, 0)
		})
	}
}

func TestRebuiltBlockIsSplitWhenItIsFull(t *testing.T) {
	simulate(t, func(r *rig) {
		const messages = 12
		random := rand.New(rand.NewPCG(1, 2))
		for range messages {
			text := []byte("Subject: s\r\n\r\ncommon ")
			for range 15_000 {
				text = fmt.Appendf(text, "%x ", random.Uint64())
			}
			r.mail.add(1, text)
		}
		remote := r.tier(1, messages)
		remote.Down.Store(true)
		r.run()
		r.pass(30 * time.Second)
		r.expectIndexed(0, messages)
		remote.Down.Store(false)
		r.pass(2 * time.Minute)
		r.expectIndexed(messages, 0)
		blocks := 0
		err := r.x.eachSection(r.x.db, boxKey(account, 1), sectionMessages, func(store.UID, []byte) error { blocks++; return nil })
		if err != nil || blocks < 2 {
			t.Errorf("%d blocks, %v", blocks, err)
		}
	})
}
