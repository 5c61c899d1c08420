package mail_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

func TestCacheDropsTheIndexThatWasUsedLongestAgo(t *testing.T) {
	u := newUser(t)
	u.put(1, "Subject: one||")
	second, third := u.rig.Account("binh@example.test"), u.rig.Account("chi@example.test")
	cache := mailindex.NewCache(u.rig.Store.View, 2500) // two small ones
	open := func(a store.AccountID) *mailindex.Index {
		v, x, err := cache.Open(a, a)
		if err != nil {
			t.Fatal(err)
		}
		v.Close()
		return x
	}
	dropped, kept := open(1), open(second)
	open(third)
	if open(second) != kept || open(1) == dropped || open(second) != kept {
		t.Error("another index was dropped, or none")
	}
	open(third)
	u.put(1, "Subject: two||")
	if dropped.Len() != 1 || open(1).Len() != 2 {
		t.Errorf("the dropped index has %d emails, the new one %d", dropped.Len(), open(1).Len())
	}
	cache = mailindex.NewCache(u.rig.Store.View, 1)
	if large := open(1); open(1) != large {
		t.Error("an index that alone is too large was read again")
	}
}

type rightsByMailbox = map[store.MailboxID]store.Rights

// sameEra finds two sets of rights with one era, of which only the first has the inbox.
func sameEra(clusterID string) (with, without rightsByMailbox) {
	nth := func(n int) rightsByMailbox {
		rights := rightsByMailbox{}
		if n%2 == 0 {
			rights[1] = readOnly
		}
		for i := range 3 {
			rights[store.MailboxID(2+i)] = store.Rights(n>>(8*i)<<2)&store.AllRights | readOnly
		}
		return rights
	}
	seen := map[[4]byte]int{}
	for n := 0; ; n++ {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s 1 %d", clusterID, nth(n)))
		if n%2 == 0 {
			seen[[4]byte(sum[:])] = n
		} else if other, ok := seen[[4]byte(sum[:])]; ok {
			return nth(other), nth(n)
		}
	}
}

func TestWithdrawnRightsCountEvenInTheSameEra(t *testing.T) {
	u := newUser(t)
	u.put(1, "Subject: private||")
	v := u.rig.Store.View()
	cr, err := v.Cluster()
	if v.Close(); err != nil {
		t.Fatal(err)
	}
	share := func(rights rightsByMailbox) (guest *user) {
		for m := range store.MailboxID(4) {
			guest = u.share(uint64(m+1), rights[m+1])
		}
		return guest
	}
	with, without := sameEra(cr.ClusterId)
	state := share(with).Call("Email/query", `{}`).Is("ids", `["E1"]`).Text("queryState")
	share(without).Call("Email/query", `{}`).Is("ids", `[]`).Is("queryState", `$1`, state)
}
