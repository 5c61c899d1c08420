package state

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

var promotionTime = time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)

func newRolesBench(t *testing.T) *bench {
	b := newBench(t, "")
	for _, s := range servers {
		server := &storepb.Server{Id: s.Id, DataIncarnation: disk(s.Id), MaxVersion: store.FormatRoles}
		b.do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: server}}})
	}
	b.do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatRoles}}})
	return b
}

func (b *bench) promote(at time.Time, behind time.Duration, bodiless ...store.EmailID) {
	b.t.Helper()
	err := errors.Join(b.Persist(), b.GoOnAlone(Survivor{ClusterID: at.String(), Server: &storepb.ConfiguredServer{Id: "z", Voter: true}, TimeUnixMs: at.UnixMilli(),
		Promotion: &Promotion{RecoveryPointUnixMs: at.Add(-behind).UnixMilli(), Bodiless: bodiless}}), b.Check())
	if err != nil {
		b.t.Fatal(err)
	}
}

// counters are the last numbers that a cluster has issued.
func (b *bench) counters(account uint64) (all map[string]uint64) {
	mb := b.inbox(account)
	b.read(func(v *View) error {
		c, err := v.Cluster()
		all = map[string]uint64{"UID": uint64(mb.UidNext), "mod-sequence": mb.HighestModseq, "email": c.NextEmail, "mailbox": c.NextMailbox,
			"queued message": c.NextQueued, "UIDVALIDITY": uint64(c.NextUidValidity)}
		return err
	})
	return all
}

func TestR3NumbersAreNotReused(t *testing.T) {
	const month = 30 * 24 * time.Hour
	promoted := func(at time.Time, behind time.Duration) (b *bench, an uint64, before map[string]uint64) {
		b = newRolesBench(t)
		an = b.account("an@example.test")
		b.do(add(b.body("first"), an))
		before = b.counters(an)
		b.promote(at, behind)
		return b, an, before
	}
	wantAbove := func(what string, got, issued map[string]uint64, more uint64) {
		t.Helper()
		for name, n := range issued {
			if name != "UIDVALIDITY" {
				n += more
			}
			if got[name] <= n {
				t.Errorf("%s: the %s is %d, and %d may have been issued", what, name, got[name], n)
			}
		}
	}

	// The old site went on for a month, with ten messages per second in one mailbox. Its UIDVALIDITY
	// follows its clock, which is a day ahead.
	b, an, before := promoted(promotionTime, month)
	before["UIDVALIDITY"] = uint64(promotionTime.Add(24 * time.Hour).Unix())
	first := b.counters(an)
	wantAbove("after a long outage", first, before, 10*uint64(month.Seconds()))

	// Another replica of the same site is promoted a day after the first.
	sibling, _, _ := promoted(promotionTime.Add(24*time.Hour), month)
	wantAbove("a second replica", sibling.counters(an), first, 50_000)

	b.promote(promotionTime.Add(time.Minute), time.Second)
	wantAbove("a replica of the promoted cluster", b.counters(an), first, 1_000_000)

	wrongClock, _, before := promoted(time.Unix(1, 0), -month)
	wantAbove("with a wrong clock", wrongClock.counters(an), before, 1_000_000)
}

func TestR3MailboxWithoutSpareUIDsGetsANewUIDValidity(t *testing.T) {
	c, mb := &storepb.ClusterRecord{NextUidValidity: 9}, &storepb.Mailbox{UidValidity: 7, UidNext: maxUIDNext - 5}
	if (gaps{}).raise(c, mb); mb.UidValidity != 10 || c.NextUidValidity != 10 || mb.UidNext != maxUIDNext-5 {
		t.Errorf("the mailbox is %v, and the cluster %v", mb, c)
	}
}

// A mod-sequence of the old site may stand for flags that the replica never got.
func TestR3ConditionalStoreRejectsAnOldModSeq(t *testing.T) {
	b := newRolesBench(t)
	an := b.account("an@example.test")
	b.do(add(b.body("first"), an))
	old := b.inbox(an).HighestModseq + 3
	b.promote(promotionTime, time.Second)
	mb := b.inbox(an)
	for _, since := range []uint64{old, mb.HighestModseq} {
		res := b.do(&storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: an, Mailbox: mb.Id, Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: 1}}),
			Flags: uint32(store.FlagSeen), HasUnchangedSince: true, UnchangedSince: since}}})
		if rejected := len(res.Uids) > 0; rejected != (since == old) {
			t.Errorf("UNCHANGEDSINCE %d, with the promotion at %d: rejected is %v", since, mb.HighestModseq, rejected)
		}
	}
}

func TestR3MessagesWithoutBodiesAreRemoved(t *testing.T) {
	b := newRolesBench(t)
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	var bodiless []store.EmailID
	lose := func(res *storepb.Result) { bodiless = append(bodiless, store.EmailID(res.Placed[0].Email)) }
	lose(b.do(add(b.body("also deleted"), an, binh)))
	b.expungeInbox(binh)
	const kept = 10 * firstSearchUIDs // the search must go beyond the newest UIDs
	for i := range kept {
		b.do(add(b.body(fmt.Sprint(i)), an))
	}
	lose(b.send("q1", remoteTo("a@remote.test", "b@remote.test"), an))
	b.send("q2", remoteTo("a@remote.test"))

	b.promote(promotionTime, time.Second, bodiless...)
	if messages, queue := b.inbox(an).Messages, b.queue(); messages != kept || queue.Remote != 1 {
		t.Errorf("%d messages are left, want %d; the queue has %v", messages, kept, queue)
	}
	b.read(func(v *View) error {
		for _, id := range bodiless {
			if _, err := v.Email(id); !errors.Is(err, store.ErrNotFound) {
				t.Errorf("email %d is still there (%v), so backups and new nodes would wait for its body", id, err)
			}
		}
		return nil
	})
}

func TestR1AnEarlierVersionReplacesAMessageWithoutABody(t *testing.T) {
	b := newRolesBench(t)
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	accepted := store.EmailID(b.do(add(b.body("as accepted"), binh)).Placed[0].Email)
	filtered := store.EmailID(b.send("q1", remoteTo("a@remote.test", "b@remote.test"), an).Placed[0].Email)
	err := errors.Join(b.Persist(), b.GoOnAlone(Survivor{ClusterID: "new", Server: &storepb.ConfiguredServer{Id: "z", Voter: true}, TimeUnixMs: promotionTime.UnixMilli(),
		Promotion: &Promotion{Bodiless: []store.EmailID{filtered}, Earlier: map[store.EmailID]store.EmailID{filtered: accepted}}}), b.Check())
	if err != nil {
		t.Fatal(err)
	}
	if messages, queue := b.inbox(an).Messages, b.queue(); messages != 1 || queue.Remote != 2 {
		t.Errorf("%d messages, and the queue has %v", messages, queue)
	}
	b.read(func(v *View) error {
		if _, err := v.Email(filtered); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("the email without a body: %v", err)
		}
		refs, err := v.References([]store.EmailID{accepted})
		if err == nil && (len(refs.Mailboxes) != 2 || len(refs.Queued) != 1) {
			t.Errorf("the earlier version is in %d mailboxes and %d queued messages", len(refs.Mailboxes), len(refs.Queued))
		}
		return err
	})
}
