package legalhold

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestHeldEventsAndContactsAreKeptWithoutUndelete(t *testing.T) {
	r := caltest.New(t)
	id, books := r.Account(an), contacts.NewBooks(contacts.Config{Store: r.Store})
	ctx := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}})
	s := &Service{Store: r.Store, Now: time.Now}
	r.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: "mailbox.undelete_window", Value: "0"}}})
	must(0, books.CreateBook(ctx, id, "book", contacts.BookProperties{}))
	createChangeDelete := func() {
		for _, title := range []string{"first", "second", ""} {
			must(0, r.Service.Update(ctx, r.User(an), func(tx *calservice.Tx) error {
				c := must(tx.Calendar(r.Default(an)))
				if title == "" {
					return tx.Delete(c, "a.ics", calservice.Options{})
				}
				_, err := tx.Put(c, "a.ics", caltest.Event("a", "SUMMARY:"+title, "DTSTART:20900102T090000Z"), calservice.Options{})
				return err
			}))
			if title == "" {
				must(0, books.Delete(ctx, id, "book", "a.vcf", contacts.Condition{}))
			} else {
				must(books.Put(ctx, id, "book", "a.vcf", fmt.Appendf(nil, "BEGIN:VCARD\r\nVERSION:3.0\r\nUID:a\r\nFN:%s\r\nEND:VCARD\r\n", title), contacts.Condition{}))
			}
		}
	}
	wantTrash := func(want string) {
		t.Helper()
		r.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 1000}}})
		v := r.Store.View()
		defer v.Close()
		got := map[string]int{}
		for _, row := range must(calstore.Trash.List(v, id, calstore.TrashPrefix)) {
			got[row.Value.Kind+" "+row.Value.Title]++
		}
		if fmt.Sprint(got) != want {
			t.Errorf("the trash has %v, want %s", got, want)
		}
	}
	createChangeDelete()
	wantTrash("map[]")
	must(s.add(ctx, hold("case", an)))
	createChangeDelete()
	wantTrash("map[calendar first:1 calendar second:1 contact first:1 contact second:1]")

	v := r.Store.View()
	defer v.Close()
	if _, err := calstore.Discard(v, id, calstore.TrashItem{Data: make([]byte, state.MaxLargeMemoBytes)}); !errors.Is(err, store.ErrOverQuota) {
		t.Errorf("discarding an item that cannot be kept: %v", err)
	}
	must(s.release(ctx, hold("case")))
	wantTrash("map[]")
}
