package calservice_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

var padding = "DESCRIPTION:" + strings.Repeat("x", 50<<10)

// newGuestRig lets binh write to the calendar of an, whose quota has room for about 20 events with padding.
func newGuestRig(t *testing.T) *rig {
	r := newRig(t)
	r.changeAccount(an, func(a *storepb.Account) { a.QuotaBytes = 1 << 20 })
	r.share(an, calstore.Share{Grantee: calstore.Grantee{Account: r.Account(binh)}, Level: calstore.ReadWrite})
	return r
}

func (r *rig) putAsGuest(uid string) error {
	_, err := r.putAs(binh, r.Default(an), uid, event(uid, padding), calservice.Options{})
	return err
}

func TestGuestHasATrashLimitOfTheirOwn(t *testing.T) {
	r := newGuestRig(t)
	for range 25 {
		r.must(r.putAsGuest("junk"))
		r.must(r.in(binh, r.Default(an), func(tx *calservice.Tx, c *calservice.Calendar) error {
			return tx.Delete(c, "junk", calservice.Options{})
		}))
	}
	r.put(an, "own", event("own", padding))
	r.remove(an, "own")
	v := r.Store.View()
	defer v.Close()
	rows, err := calstore.Trash.List(v, r.Account(an), calstore.TrashPrefix)
	r.must(err)
	kept := map[string]int{}
	for _, row := range rows {
		kept[row.Value.Name]++
	}
	r.equal("the trash", kept, "map[junk:20 own:1]")
}

func TestGuestsAndOrganizersLeaveQuotaForTheOwner(t *testing.T) {
	r := newGuestRig(t)
	for i := range 25 {
		_ = r.putAsGuest(fmt.Sprint(i)) // until it is refused
	}
	r.put(chi, "m", meeting("m", chi, day(0), an, padding))
	r.fails(r.receive(an, "a@far.test", "REQUEST", meetingItem("n", "a@far.test", day(0), an, padding)), store.ErrOverQuota)
	r.fails(r.putAsGuest("junk"), store.ErrOverQuota)
	r.put(an, "own", event("own", padding))
}

func TestGuestsLeaveObjectsForTheOwner(t *testing.T) {
	r := newGuestRig(t)
	count := &storepb.MemoChange{Account: uint64(r.Account(an)), Kind: state.CalendarMemo, Key: []byte("h"), Add: []int64{calservice.MaxObjects - 1}}
	r.Do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: []*storepb.MemoChange{count}}}})
	r.fails(r.putAsGuest("junk"), store.ErrOverQuota)
	r.put(an, "own", event("own"))
}

func TestUnansweredMeetingsHaveABoundedShare(t *testing.T) {
	r := newGuestRig(t) // each sender has space for one meeting with padding
	invite := func(uid, from string) error {
		return r.receive(an, from, "REQUEST", meetingItem(uid, from, day(0), an, padding))
	}
	r.must(invite("a", "a@far.test"))
	r.fails(invite("a2", "a@far.test"), store.ErrOverQuota)
	r.must(invite("b", "b@far.test"))
	r.fails(invite("c", "c@far.test"), store.ErrOverQuota)
	for _, uid := range []string{"cancelled", "kept"} { // colleagues still have space, and a cancellation frees it
		r.put(chi, uid, meeting(uid, chi, day(0), an, padding))
		r.equal("the copy", r.answers(an, uid, an), r.answers(chi, uid, an))
		if uid == "cancelled" {
			r.remove(chi, uid)
		}
	}
	r.fails(invite("d", binh), store.ErrOverQuota)
	r.edit(an, "a", answering(an, "ACCEPTED"))
	r.must(invite("a2", "a@far.test"))
}

func TestMailOfADelegateCountsForTheOwner(t *testing.T) {
	r := newGuestRig(t)
	r.fails(r.receive(binh, chi, "REQUEST", meetingItem("m", an, day(0), binh)), store.ErrDenied)
	r.must(r.receive(chi, binh, "REQUEST", meetingItem("m", an, day(0), chi)))
}
