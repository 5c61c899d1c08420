package state

import (
	"errors"
	"math"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// withDeletedFolder returns an account, and a target for a folder that it has deleted.
func withDeletedFolder(t *testing.T) (*limited, *storepb.Target) {
	b := newLimited(t, mib)
	target := &storepb.Target{Account: b.id, Mailbox: b.folder(b.id, "Unwanted"), EnforceQuota: true}
	b.drop(b.id, "Unwanted")
	return b, target
}

func (b *limited) arrivingFor(targets ...*storepb.Target) *storepb.Command {
	return b.arriving(1000, func(op *storepb.AddMessage) { op.Targets = targets })
}

func (b *limited) enqueue(e *storepb.QueueEntry) *storepb.QueueRef {
	b.do(b.arriving(1000, func(op *storepb.AddMessage) { op.Queued = []*storepb.QueueEntry{e} }))
	e = b.queued()[0]
	return &storepb.QueueRef{Message: e.Message, Number: e.Number, Epoch: e.Epoch}
}

func TestMailForADeletedFolderGoesToInbox(t *testing.T) {
	for name, delivery := range map[string]func(*limited, *storepb.Target) *storepb.Command{
		"one recipient": func(b *limited, to *storepb.Target) *storepb.Command { return b.arrivingFor(to) },
		"several recipients": func(b *limited, to *storepb.Target) *storepb.Command {
			to.EnforceQuota = false
			return b.arrivingFor(&storepb.Target{Account: b.account("binh@example.test")}, to)
		},
		"invalid Sieve result": func(b *limited, to *storepb.Target) *storepb.Command {
			to.Ruling = &storepb.Ruling{Kind: uint32(store.RulingMade), Memos: []*storepb.MemoChange{{Account: b.id + 1}}}
			return b.arrivingFor(to)
		},
		"after filtering": func(b *limited, to *storepb.Target) *storepb.Command {
			ref := b.enqueue(waitingFor(store.QueueIn, limitedAddress, 0))
			return &storepb.Command{Server: "a", Op: &storepb.Command_QueueRoute{QueueRoute: &storepb.QueueRoute{Ref: ref, Targets: []*storepb.Target{to}}}}
		},
		"from the local queue": func(b *limited, to *storepb.Target) *storepb.Command {
			e := waitingFor(store.QueueLocal, limitedAddress, b.id)
			e.Mailbox = to.Mailbox
			return &storepb.Command{Server: "a", Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: []*storepb.QueueRef{b.enqueue(e)}}}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, to := withDeletedFolder(t)
			b.do(delivery(b, to))
			if n, queued := b.inbox(b.id).Messages, b.queued(); n != 1 || len(queued) > 0 {
				t.Errorf("INBOX has %d messages, want 1; still queued: %v", n, queued)
			}
		})
	}
}

func TestMailForAFolderWithoutUIDsGoesToInbox(t *testing.T) {
	b := newLimited(t, mib)
	folder := b.folder(b.id, "Unwanted")
	p := planter{t, b.db.NewBatch()}
	change(p, key(tabMailbox, b.id, folder), &storepb.Mailbox{}, func(m *storepb.Mailbox) { m.UidNext = math.MaxUint32 })
	if err := p.Commit(false); err != nil {
		t.Fatal(err)
	}
	b.do(b.arrivingFor(&storepb.Target{Account: b.id, Mailbox: folder, EnforceQuota: true}))
	if n := b.inbox(b.id).Messages; n != 1 {
		t.Errorf("INBOX has %d messages, want 1", n)
	}
}

func TestInboxDoesNotReplaceEveryDeletedFolder(t *testing.T) {
	for name, change := range map[string]func(*storepb.Command){
		"format 9": func(c *storepb.Command) { c.Version = 9 },
		"APPEND":   func(c *storepb.Command) { c.GetAddMessage().Origin = nil },
		"list archive": func(c *storepb.Command) {
			c.GetAddMessage().Targets[0].Ruling = &storepb.Ruling{Kind: uint32(store.RulingExempt)}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, to := withDeletedFolder(t)
			c := b.arrivingFor(to)
			change(c)
			if _, err := b.try(c); !errors.Is(err, store.ErrNotFound) {
				t.Errorf("got %v, want %v", err, store.ErrNotFound)
			}
		})
	}
}
