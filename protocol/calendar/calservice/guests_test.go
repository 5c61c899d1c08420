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
		r.put(chi, fmt.Sprint(i), meeting(fmt.Sprint(i), chi, day(0), an, padding))
	}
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
