package state

import (
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// checkListing demands that a view shows of a mailbox what it has stored, whatever is in memory.
func checkListing(t *testing.T, v *View, account uint64, mailbox store.MailboxID) (uids []uint32) {
	t.Helper()
	var want []*storepb.Entry
	if err := eachEntry(v, account, uint64(mailbox), everyEntry(0), func(uid store.UID, e *storepb.Entry) bool {
		uids, want = append(uids, uint32(uid)), append(want, e)
		return true
	}); err != nil {
		t.Fatal(err)
	}
	i := 0
	if err := v.Entries(store.AccountID(account), mailbox, 1, func(uid store.UID, e *storepb.Entry) bool {
		if i >= len(uids) || uint32(uid) != uids[i] || !proto.Equal(e, want[i]) {
			t.Fatalf("entry %d is UID %d, %v", i, uid, e)
		}
		i++
		return true
	}); err != nil || i != len(uids) {
		t.Fatalf("%d entries, want %d (%v)", i, len(uids), err)
	}
	if got := v.SharedUIDs(store.AccountID(account), mailbox); got != nil && !slices.Equal(got, uids) {
		t.Fatalf("UIDs %v, want %v", got, uids)
	}
	return uids
}

// TestListingShowsEachViewItsOwnMoment changes a mailbox in many ways while views of former moments stay open.
func TestListingShowsEachViewItsOwnMoment(t *testing.T) {
	b := newBench(t, "")
	account := b.account("an@example.test")
	box := b.inbox(account)
	id := store.MailboxID(box.Id)
	r := rand.New(rand.NewPCG(1, 2))
	type past struct {
		v    *View
		uids []uint32
	}
	var open []past
	for step := range 150 {
		for range r.IntN(2 * listingBlock / 10) {
			b.do(add(b.beside("a", "b"), account))
		}
		if next := b.inbox(account).UidNext; next > 1 {
			first := store.UID(1 + r.IntN(int(next)))
			some := store.PackUIDs(store.UIDSet{{First: first, Last: first + store.UID(r.IntN(20))}})
			b.do(&storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: account, Mailbox: box.Id, Uids: some, Mode: uint32(r.IntN(3)),
				Flags: uint32(r.IntN(32)), Keywords: []string{"$A", "$B"}[:r.IntN(3)]}}})
			if step%5 == 4 {
				b.do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: account, Mailbox: box.Id, Uids: some, All: false}}})
			}
		}
		v := b.View()
		open = append(open, past{v, checkListing(t, v, account, id)})
		old := open[r.IntN(len(open))]
		if got := checkListing(t, old.v, account, id); !slices.Equal(got, old.uids) {
			t.Fatalf("a view shows %v, and showed %v", got, old.uids)
		}
		if b.listings.find(MailboxRef{store.AccountID(account), id}) == nil {
			t.Fatal("the mailbox is not in memory")
		}
	}
	for _, p := range open {
		p.v.Close()
	}
	if err := b.Check(); err != nil {
		t.Error(err)
	}
}

func TestListingsKeepTheirBound(t *testing.T) {
	c := newListings(nil)
	for i := range uint64(200) {
		l := &listing{}
		for uid := range uint32(1000) {
			l.add(uid+1, &storepb.Entry{Email: i})
		}
		c.put(MailboxRef{Account: store.AccountID(i)}, l)
		if c.of.Size() > c.most || c.find(MailboxRef{Account: store.AccountID(i)}) == nil {
			t.Fatalf("%d bytes after %d mailboxes, at most %d", c.of.Size(), i+1, c.most)
		}
	}
	if c.find(MailboxRef{Account: 0}) != nil {
		t.Error("the mailbox that was used longest ago is still there")
	}
	c.close()
	if c.of.Size() != 0 || c.of.Len() != 0 {
		t.Errorf("%d bytes and %d mailboxes after the end", c.of.Size(), c.of.Len())
	}
}
