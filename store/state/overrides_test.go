package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func storeCommand(account, mailbox uint64, set store.UIDSet, mode uint32, flags store.Flags, keywords ...string) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{
		Account: account, Mailbox: mailbox, Uids: store.PackUIDs(set), Mode: mode, Flags: uint32(flags), Keywords: keywords}}}
}

// table returns the keys and values of a table.
func (b *bench) table(table byte) map[string]string {
	v := b.View()
	defer v.Close()
	all := map[string]string{}
	if err := each(v, key(table), func(k, raw []byte) (bool, error) { all[string(k)] = string(raw); return true, nil }); err != nil {
		b.t.Fatal(err)
	}
	return all
}

// shown returns what readers see of a mailbox, with the changes after a mod-sequence.
func (b *bench) shown(account, mailbox uint64, since store.ModSeq) (entries [][]byte, changes []Change) {
	v := b.View()
	defer v.Close()
	a, m := store.AccountID(account), store.MailboxID(mailbox)
	if err := v.ScanEntries(a, m, func(uid store.UID, e *storepb.Entry) bool {
		raw, _ := marshal.MarshalAppend(binary.BigEndian.AppendUint32(nil, uint32(uid)), e)
		entries = append(entries, raw)
		if uid%50 == 0 {
			if single, err := v.Entry(a, m, uid); err != nil || !proto.Equal(single, e) {
				b.t.Fatalf("UID %d is %v alone (%v), and %v in a walk", uid, single, err, e)
			}
		}
		return true
	}); err != nil {
		b.t.Fatal(err)
	}
	if err := v.ChangesSince(a, m, since, func(c Change) bool { changes = append(changes, c); return true }); err != nil {
		b.t.Fatal(err)
	}
	return entries, changes
}

// randomFlagCommand returns a command about few or many of the messages below next.
func randomFlagCommand(r *rand.Rand, account, guest uint64, mb *storepb.Mailbox) *storepb.Command {
	var set store.UIDSet
	for uid := store.UID(1 + r.IntN(int(mb.UidNext))); uid < store.UID(mb.UidNext) && len(set) < 3; uid += store.UID(2 + r.IntN(90)) {
		last := uid + store.UID(r.IntN([]int{1, 20, 400, 400}[r.IntN(4)]))
		set.AddRange(uid, last)
		uid = last
	}
	var keywords []string
	for range r.IntN(3) {
		keywords = append(keywords, []string{"$A", "$a", "$B", "Work", strings.Repeat("long", 20)}[r.IntN(5)])
	}
	c := storeCommand(account, mb.Id, set, uint32(r.IntN(3)), store.Flags(r.IntN(32)), keywords...)
	switch op := c.GetStoreFlags(); r.IntN(12) {
	case 0:
		op.HasUnchangedSince, op.UnchangedSince = true, mb.HighestModseq-uint64(r.IntN(5))
	case 1:
		op.Reader, op.Rights = guest, uint32(store.AllRights)
	case 2:
		c.Op = &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: account, Mailbox: mb.Id, Uids: op.Uids, OnlyDeleted: true}}
	case 3:
		c.Op = &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: account, Mailbox: mb.Id, DestMailbox: mb.Id, Uids: op.Uids, Move: mb.Messages > 700}}
	}
	return c
}

// Commands of format 8 rewrite each entry. With overrides, readers must see exactly the same.
func TestOverridesShowWhatRewritingShows(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	r := rand.New(rand.NewPCG(seed, 1))
	plain, fast := newBench(t, ""), newBench(t, t.TempDir())
	var account, guest uint64
	for _, b := range []*bench{plain, fast} {
		account, guest = b.account("an@example.test"), b.account("guest@example.test")
		b.crowd(account, 700)
	}
	both := func(c *storepb.Command) {
		old := proto.CloneOf(c)
		old.Version = store.FormatGuards - 1
		want, _ := plain.try(old)
		if got, _ := fast.try(c); !proto.Equal(got, want) {
			t.Fatalf("%v: result %v, want %v", c, got, want)
		}
	}
	id := fast.inbox(account).Id
	for uid := range store.UID(2 * maxRowOverrides) { // more distinct values than a row holds
		both(storeCommand(account, id, store.UIDSet{{First: uid + 1, Last: uid + 1}}, FlagsAdd, 0, fmt.Sprint("k", uid)))
	}
	both(storeCommand(account, id, store.UIDSet{{First: 1, Last: 700}}, FlagsAdd, store.FlagSeen))
	if len(fast.table(tabOverride)) == 0 {
		t.Fatal("a large STORE wrote no overrides")
	}
	for step := range 80 {
		mb := fast.inbox(account)
		c := randomFlagCommand(r, account, guest, mb)
		both(c)
		since := store.ModSeq(mb.HighestModseq - min(mb.HighestModseq, uint64(r.IntN([]int{3, 2000}[step%2]))))
		wantEntries, wantChanges := plain.shown(account, id, since)
		entries, changes := fast.shown(account, id, since)
		if !slices.EqualFunc(entries, wantEntries, bytes.Equal) || !slices.Equal(changes, wantChanges) || !proto.Equal(fast.inbox(account), plain.inbox(account)) {
			t.Fatalf("after %v: the entries, the mailbox or the changes since %d differ", c, since)
		}
		if step >= 40 { // the first half reads without the cache
			v := fast.View()
			checkListing(t, v, account, store.MailboxID(id))
			v.Close()
		}
		if step%10 == 0 {
			if err := fast.Check(); err != nil {
				t.Fatalf("after %v: %v", c, err)
			}
		}
	}
	if n := len(plain.table(tabOverride)); n > 0 {
		t.Errorf("commands of format 8 wrote %d records that older versions do not know", n)
	}
	if !maps.Equal(fast.table(tabEvents), plain.table(tabEvents)) {
		t.Error("the journals differ")
	}
}

func TestLargeStoreRewritesNoEntries(t *testing.T) {
	b := newBench(t, "")
	account := b.account("an@example.test")
	mb := b.crowd(account, 1000)
	entries, notes := b.table(tabEntry), b.table(tabChange)
	if res := b.do(storeCommand(account, mb.Id, everyUID(mb), FlagsAdd, store.FlagSeen, "$Label1")); res.Count != 1000 {
		t.Fatalf("%d messages changed", res.Count)
	}
	if !maps.Equal(b.table(tabEntry), entries) || !maps.Equal(b.table(tabChange), notes) || len(b.table(tabOverride)) != 1+4 {
		t.Errorf("entries or notes were rewritten, or there are %d records of overrides", len(b.table(tabOverride)))
	}
}

func TestOverridesEndWithTheirMailbox(t *testing.T) {
	b := newBench(t, "")
	account := b.account("an@example.test")
	inbox := b.crowd(account, 300)
	other := b.do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: "other"}}}).Id
	all := everyUID(inbox)
	b.do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: account, Mailbox: inbox.Id, DestMailbox: other, Uids: store.PackUIDs(all)}}})
	b.do(storeCommand(account, inbox.Id, all, FlagsAdd, store.FlagSeen))
	b.do(storeCommand(account, other, all, FlagsAdd, store.FlagSeen))
	b.do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: account, Mailbox: other}}})
	if n := len(b.table(tabOverride)); n != 1+2 {
		t.Errorf("%d records are left, want those of INBOX", n)
	}
	b.do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: account}}})
	if n := len(b.table(tabOverride)); n != 0 {
		t.Errorf("%d records are left of a removed account", n)
	}
}

func FuzzOverrideRow(f *testing.F) {
	var row overrideRow
	row.put(3, &override{modseq: 7, flags: 1, keywords: encodeKeywords([]string{"a", "b"})})
	row.put(255, &override{modseq: 1 << 40})
	f.Add(row.encode())
	f.Fuzz(func(t *testing.T, raw []byte) {
		var row, again overrideRow
		if row.decode(raw) != nil || row.encode() == nil {
			return
		}
		if err := again.decode(row.encode()); err != nil {
			t.Fatal(err)
		}
		for uid := range store.UID(overrideRowUIDs) {
			if a, b := row.at(uid), again.at(uid); (a == nil) != (b == nil) || a != nil && !a.equal(b) {
				t.Fatalf("UID %d has %v, and %v after encoding", uid, a, b)
			}
		}
	})
}

// checkpointTo installs a snapshot of the state on another machine.
func (b *bench) checkpointTo(to *Machine) {
	b.t.Helper()
	_, _, r, err := b.Checkpoint()
	if err != nil {
		b.t.Fatal(err)
	}
	defer r.Close()
	if err := to.Restore(r); err != nil {
		b.t.Fatal(err)
	}
}

func TestCheckpointCarriesOverrides(t *testing.T) {
	from, to := newBench(t, ""), newBench(t, "")
	account := from.account("an@example.test")
	mb := from.crowd(account, 100)
	from.do(storeCommand(account, mb.Id, everyUID(mb), FlagsAdd, store.FlagSeen, "$Label1"))
	from.checkpointTo(to.Machine)
	wantEntries, wantChanges := from.shown(account, mb.Id, 0)
	if entries, changes := to.shown(account, mb.Id, 0); !slices.EqualFunc(entries, wantEntries, bytes.Equal) || !slices.Equal(changes, wantChanges) {
		t.Error("the restored mailbox differs")
	}
}
