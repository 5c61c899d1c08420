package state

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A list of this site, and where its members are.
const aList = "list@example.test"

func behind(name, address string) *storepb.QueueEntry {
	return &storepb.QueueEntry{Queue: uint32(store.QueueRemote), Address: address, Original: name}
}

// sendAgain sends the same message as every time.
func (b *bench) sendAgain(queued []*storepb.QueueEntry, accounts ...uint64) *storepb.Result {
	b.t.Helper()
	c := add(b.body("the same"), accounts...)
	m := c.GetAddMessage()
	m.QueueId, m.ResendKey, m.Origin = fmt.Sprint("q", b.seq), bytes.Repeat([]byte{5}, store.ResendKeyBytes), &storepb.Origin{}
	for _, e := range queued {
		m.Queued = append(m.Queued, proto.CloneOf(e))
	}
	return b.do(as("1", c))
}

// waits are the addresses for which a message waits.
func (b *bench) waits(message uint64) (addresses []string) {
	b.t.Helper()
	v := b.View()
	defer v.Close()
	if err := v.QueueEntries(message, 0, func(e *storepb.QueueEntry) bool {
		if e.Message == message && !WaitsForNotice(e) {
			addresses = append(addresses, e.Address)
		}
		return e.Message == message
	}); err != nil {
		b.t.Fatal(err)
	}
	return addresses
}

func (b *bench) ends(number uint32, result store.AttemptResult, notice store.Notice) {
	b.t.Helper()
	b.codes(as("1", attempt(ref(1, number, 1))), nil)
	b.codes(as("1", outcome(&storepb.QueueOutcome{Ref: ref(1, number, 1), Result: uint32(result), Notice: uint32(notice)})), nil)
}

func (b *bench) fails(number uint32)    { b.ends(number, store.AttemptFailed, store.NoticeFailed) }
func (b *bench) succeeds(number uint32) { b.ends(number, store.AttemptDelivered, store.NoticeNone) }

func (b *bench) act(action store.QueueAction, number uint32) {
	b.t.Helper()
	b.codes(as("1", &storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Action: uint32(action), Refs: []*storepb.QueueRef{ref(1, number, 1)}}}}), nil)
}

// Who did not get the message gets it when it is sent again, and nobody else does.
func TestMessageSentAgainGoesToThoseWhoMissedIt(t *testing.T) {
	one := []*storepb.QueueEntry{behind("", "a@elsewhere.test")}
	members := []*storepb.QueueEntry{behind(aList, "a@elsewhere.test"), behind(aList, "b@elsewhere.test"), behind(aList, "c@elsewhere.test")}
	for name, tc := range map[string]struct {
		queued []*storepb.QueueEntry
		first  func(b *bench) // what becomes of them
		want   []string       // who gets it at the second try
	}{
		"it came back":                 {one, func(b *bench) { b.fails(1) }, []string{"a@elsewhere.test"}},
		"and nobody was told":          {one, func(b *bench) { b.ends(1, store.AttemptFailed, store.NoticeNone) }, []string{"a@elsewhere.test"}},
		"a route discarded it":         {one, func(b *bench) { b.ends(1, store.AttemptDiscarded, store.NoticeNone) }, []string{"a@elsewhere.test"}},
		"an administrator deleted it":  {one, func(b *bench) { b.act(store.ActionDelete, 1) }, []string{"a@elsewhere.test"}},
		"an administrator returned it": {one, func(b *bench) { b.act(store.ActionBounce, 1) }, []string{"a@elsewhere.test"}},
		"an administrator held it":     {one, func(b *bench) { b.act(store.ActionHold, 1) }, nil},
		"it waits for the next try":    {one, func(b *bench) { b.ends(1, store.AttemptDeferred, store.NoticeNone) }, nil},
		"it was delivered":             {one, func(b *bench) { b.succeeds(1) }, nil},
		"it was delivered, its sender was to be told, and that was deleted": {one, func(b *bench) {
			b.ends(1, store.AttemptDelivered, store.NoticeRelayed)
			b.act(store.ActionDelete, 1)
		}, nil},
		"it was returned while it was delivered": {one, func(b *bench) {
			b.codes(as("1", attempt(ref(1, 1, 1))), nil)
			b.act(store.ActionBounce, 1)
			b.codes(as("1", outcome(&storepb.QueueOutcome{Ref: ref(1, 1, 1), Result: uint32(store.AttemptDelivered)})), nil)
		}, nil},
		"one of two":            {[]*storepb.QueueEntry{one[0], behind("", "b@elsewhere.test")}, func(b *bench) { b.fails(1); b.succeeds(2) }, []string{"a@elsewhere.test"}},
		"one behind a name":     {members, func(b *bench) { b.succeeds(2); b.fails(1); b.succeeds(3) }, []string{"a@elsewhere.test"}},
		"two behind a name":     {members, func(b *bench) { b.fails(1); b.fails(3) }, []string{"a@elsewhere.test", "c@elsewhere.test"}},
		"the others still wait": {members, func(b *bench) { b.fails(3) }, []string{"c@elsewhere.test"}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, "")
			b.sendAgain(tc.queued)
			tc.first(b)
			b.sendAgain(tc.queued)
			if got := b.waits(2); !slices.Equal(got, tc.want) {
				t.Errorf("the second try is for %q, want %q", got, tc.want)
			}
			b.sendAgain(tc.queued)
			if got := b.waits(3); got != nil {
				t.Errorf("the third try, while the second waits, is for %q", got)
			}
		})
	}
}

// A mailbox that could not take the message at first is known by its account, whatever name leads to it the next time.
func TestMessageSentAgainIsInAMailboxOnce(t *testing.T) {
	for name, placed := range map[string]bool{"it waits": false, "it came": true} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, "")
			an := b.account("an@example.test")
			b.sendAgain([]*storepb.QueueEntry{{Queue: uint32(store.QueueLocal), Address: "an@example.test", Account: an}})
			if placed {
				b.codes(as("1", &storepb.Command{Op: &storepb.Command_QueuePlace{QueuePlace: &storepb.QueuePlace{Refs: []*storepb.QueueRef{ref(1, 1, 1)}}}}), nil)
			}
			b.sendAgain([]*storepb.QueueEntry{behind(aList, "a@elsewhere.test")}, an)
			if n := uint64(b.inbox(an).Messages) + b.queue().GetLocal(); n != 1 {
				t.Errorf("an has %d copies", n)
			}
		})
	}
}

// The second try waits for its checks as what the client named, and is routed afterwards: then, too, those who have the message are left out.
func TestRoutingLeavesOutWhoHasTheMessage(t *testing.T) {
	b := newBench(t, "")
	an, binh := b.account("an@example.test"), b.account("binh@example.test")
	in := []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: aList}}
	route := func(message uint64) {
		t.Helper()
		b.do(as("1", &storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: &storepb.QueueRoute{Ref: ref(message, 1, 1), Targets: []*storepb.Target{{Account: an}, {Account: binh}},
			Entries: []*storepb.QueueEntry{behind("", "a@elsewhere.test"), behind("", "b@elsewhere.test"), behind("", "c@elsewhere.test")}}}}))
	}
	b.sendAgain(in)
	route(1)
	b.fails(2)
	b.succeeds(3)
	b.sendAgain(in)
	if got := b.waits(2); !slices.Equal(got, []string{aList}) {
		t.Fatalf("the second try waits for %q", got)
	}
	route(2)
	if got := b.waits(2); !slices.Equal(got, []string{"a@elsewhere.test"}) {
		t.Errorf("the second try is for %q, want who missed the first", got)
	}
	if a, bb := b.inbox(an).Messages, b.inbox(binh).Messages; a != 1 || bb != 1 {
		t.Errorf("an has %d copies, binh %d", a, bb)
	}
}

// What changed is remembered for as long as the message, and across the hours in which the two stand.
func TestWhoMissedAMessageIsForgottenWithIt(t *testing.T) {
	b := newBench(t, "")
	tick := func(ms uint64) {
		b.do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: ms}}})
	}
	one := []*storepb.QueueEntry{behind("", "a@elsewhere.test")}
	tick(hourMs - 1000)
	b.sendAgain(one)
	tick(2000)
	b.fails(1)
	b.sendAgain(one)
	if got := b.waits(2); len(got) != 1 {
		t.Errorf("in the next hour the second try is for %q", got)
	}
	for range 3 {
		tick(hourMs)
	}
	v := b.View()
	defer v.Close()
	if keys, err := keysOf(v, key(tabResend), after(key(tabResend)), 10); err != nil || len(keys) != 0 {
		t.Errorf("%d keys are left hours later (%v)", len(keys), err)
	}
}

func TestWhoIsBehindTwoNamesOfAHeldMessageGetsItOnce(t *testing.T) {
	for _, heldMs := range []uint64{1, 5 * hourMs} {
		b := newBench(t, "")
		an := b.account("an@example.test")
		b.sendAgain([]*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: aList}, {Queue: uint32(store.QueueIn), Address: "an@example.test"}})
		b.do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: heldMs}}})
		for number := range uint32(2) {
			b.do(as("1", &storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: &storepb.QueueRoute{Ref: ref(1, number+1, 1), Targets: []*storepb.Target{{Account: an}}}}}))
		}
		if n := b.inbox(an).Messages; n != 1 || len(b.waits(1)) != 0 {
			t.Errorf("after %d ms an has %d copies, and there waits %q", heldMs, n, b.waits(1))
		}
	}
}

func TestNamesThatAreRoutedDaysApartGiveOneCopy(t *testing.T) {
	const far = "x@elsewhere.test"
	for _, order := range [][]uint32{{1, 2, 3}, {3, 2, 1}} {
		b := newBench(t, "")
		an := b.account("an@example.test")
		c := add(b.body("without a Message-ID"))
		m := c.GetAddMessage()
		m.QueueId, m.Origin = "q", &storepb.Origin{}
		for _, name := range []string{aList, "an@example.test", far} {
			m.Queued = append(m.Queued, &storepb.QueueEntry{Queue: uint32(store.QueueIn), Address: name})
		}
		b.do(as("1", c))
		for _, number := range order {
			op := &storepb.QueueRoute{Ref: ref(1, number, 1)}
			if number != 3 {
				op.Targets = []*storepb.Target{{Account: an}}
			}
			if number != 2 {
				op.Entries = []*storepb.QueueEntry{behind("", far)}
			}
			for range 48 {
				b.do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: hourMs}}})
			}
			b.do(as("1", &storepb.Command{Op: &storepb.Command_QueueRoute{QueueRoute: op}}))
		}
		v := b.View()
		left, err := keysOf(v, key(tabMemo), after(key(tabMemo)), 1)
		v.Close()
		if n := b.inbox(an).Messages; n != 1 || !slices.Equal(b.waits(1), []string{far}) || len(left) > 0 || err != nil {
			t.Errorf("%v: an has %d copies, there waits %q, and %q is left (%v)", order, n, b.waits(1), left, err)
		}
	}
}

// Or a later hold would have it deleted with the quarantine.
func TestReleaseEndsTheQuarantine(t *testing.T) {
	b := newBench(t, "")
	b.sendAgain([]*storepb.QueueEntry{{Queue: uint32(store.QueueRemote), Address: "x@elsewhere.test", Held: true, Quarantined: true}})
	b.act(store.ActionRelease, 1)
	b.act(store.ActionHold, 1)
	v, e := b.View(), &storepb.QueueEntry{}
	defer v.Close()
	if err := must(v, entryOf(1, 1), e); err != nil || e.Quarantined {
		t.Errorf("there waits %v (%v)", e, err)
	}
}
