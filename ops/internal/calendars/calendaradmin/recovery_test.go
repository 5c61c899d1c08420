package calendaradmin

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// change edits the calendars of an, as a client does.
func (s *site) change(calendar string, f func(*calservice.Tx, *calservice.Calendar) error) {
	s.t.Helper()
	s.ok(s.Calendars.Update(s.ctx, s.rig.User(an), func(tx *calservice.Tx) error { return f(tx, must(findCalendar(tx.Home, calendar))) }))
}

func (s *site) addContact() {
	must(s.importCards(s.ctx, admin.ContactImportRequest{Address: an, Book: "old", Create: &admin.AddressBookProperties{Name: "Old"}, Cards: [][]byte{card("c", "NOTE:x")}}))
}

func TestRestoreFromABackup(t *testing.T) {
	s := newSite(t)
	moved := event("moved")
	moved.Name = "moved.ics"
	s.add(an, "work", meeting("m", binh), moved)
	s.add(an, "", event("edited", "SUMMARY:before"))
	must(s.share(s.ctx, admin.CalendarShareRequest{Address: an, Calendar: "work", Who: binh, Access: "read"}))
	s.addContact()
	backup := s.Store.View()
	defer backup.Close()

	s.add(an, "", event("edited", "SUMMARY:after"))
	s.change("work", func(tx *calservice.Tx, c *calservice.Calendar) error {
		_, err := tx.Move(c, moved.Name, must(findCalendar(tx.Home, "")), moved.Name)
		return err
	})
	must(s.deleteCalendar(s.ctx, admin.CalendarRequest{Address: an, Calendar: "work"}))
	s.ok(s.Books.DeleteBook(s.ctx, s.rig.Account(an), "old"))
	s.rig.TakeMail()
	for _, step := range []struct {
		dryRun        bool
		events, cards admin.RestoredItems
	}{
		{true, admin.RestoredItems{Present: 2, Missing: 1}, admin.RestoredItems{Missing: 1}},
		{false, admin.RestoredItems{Present: 2, Missing: 1, Restored: 1}, admin.RestoredItems{Missing: 1, Restored: 1}},
		{false, admin.RestoredItems{Present: 3}, admin.RestoredItems{Present: 1}},
	} {
		if events, cards, err := s.Restore(s.ctx, backup, an, step.dryRun); err != nil || events != step.events || cards != step.cards {
			t.Errorf("got %+v, %+v, %v; want %+v", events, cards, err, step)
		}
	}
	work := must(s.listCalendars(s.ctx, admin.CalendarRequest{Address: an}))[1]
	if work.Name != "WORK" || work.Color != "#123456" || work.Objects != 1 || len(work.Shares) != 0 {
		t.Errorf("the restored calendar is %+v", work)
	}
	if mail := s.rig.TakeMail(); mail != nil || !strings.Contains(s.export(an, ""), "SUMMARY:after") {
		t.Errorf("the restore sent mail or overwrote an event: %+v", mail)
	}
}

func TestUndeleteEventsAndContacts(t *testing.T) {
	s := newSite(t)
	s.add(an, "work", event("e"), event("again"))
	s.change("work", func(tx *calservice.Tx, c *calservice.Calendar) error {
		_, err := tx.Put(c, "m.ics", meeting("m", binh, "far@elsewhere.test").Data, calservice.Options{})
		return err
	})
	s.addContact()
	must(s.deleteCalendar(s.ctx, admin.CalendarRequest{Address: an, Calendar: "work"}))
	s.ok(s.Books.DeleteBook(s.ctx, s.rig.Account(an), "old"))
	s.add(an, "", event("again"))
	s.rig.TakeMail()

	all := admin.UndeleteRequest{Address: an}
	if p := s.undelete("restore.preview", admin.UndeleteRequest{Address: an, Only: admin.OnlyMail}); !p.Empty() {
		t.Errorf("only mail: %+v", p)
	}
	if p := s.undelete("restore", admin.UndeleteRequest{Address: an, Only: admin.OnlyContacts}); p.Contacts != 1 || p.Events != 0 {
		t.Errorf("only contacts: %+v", p)
	}
	if p := s.undelete("restore", all); p.Events != 2 || p.Contacts != 0 || p.SkippedItems != 1 || p.Refused != nil {
		t.Errorf("the rest: %+v", p)
	}
	if text := s.export(binh, ""); !strings.Contains(text, "UID:m") || strings.Contains(text, "CANCELLED") {
		t.Errorf("the attendee has\n%s", text)
	}
	if mail := s.rig.TakeMail(); len(mail) == 0 || mail[0].Purpose == calstore.Cancellation || !strings.Contains(string(mail[0].Data), "SEQUENCE:2") {
		t.Errorf("no new invitation supersedes the cancellation: %+v", mail)
	}
	if !strings.Contains(s.export(an, "WORK"), "UID:e") {
		t.Error("the calendar was not created again")
	}

	preview := s.undelete("purge.preview", all)
	must(s.deleteCalendar(s.ctx, admin.CalendarRequest{Address: an, Calendar: "work"}))
	if p := s.undelete("purge", admin.UndeleteRequest{Address: an, ItemsUpTo: preview.ItemsUpTo}); p.Events != 1 {
		t.Errorf("the purge went beyond its preview: %+v", p)
	}
	if first, second := s.undelete("purge", all), s.undelete("purge.preview", all); first.Events != 2 || !second.Empty() {
		t.Errorf("purged %+v, and left %+v", first, second)
	}
}

func TestRemovedOrganizerReleasesRoomsWhenPurged(t *testing.T) {
	s := newSite(t)
	must(s.addRoom(s.ctx, admin.RoomRequest{Address: lotus, Name: new("Lotus")}))
	s.add(an, "", meeting("m", lotus))
	usedBytes := must(s.Directory.Account(s.ctx, an)).UsedBytes
	bookings := func() int {
		s.ok(s.CleanUp(s.ctx))
		return must(s.listRooms(s.ctx, admin.Empty{}))[0].Bookings
	}
	s.ok(s.Directory.RemoveAccount(s.ctx, an))
	if bookings() != 1 {
		t.Error("the booking was released although the organizer can be undeleted")
	}
	s.undelete("restore", admin.UndeleteRequest{Address: an})
	if got := must(s.Directory.Account(s.ctx, an)).UsedBytes; got != usedBytes || usedBytes == 0 || !strings.Contains(s.export(an, ""), "UID:m") {
		t.Errorf("the undeleted account uses %d bytes, want %d", got, usedBytes)
	}

	id := s.rig.Account(an)
	s.ok(s.Directory.RemoveAccount(s.ctx, an))
	s.rig.Account(an) // a new user gets the address
	s.undelete("purge", admin.UndeleteRequest{Address: an, ID: uint64(id)})
	if bookings() != 0 {
		t.Error("the purged organizer still holds the room")
	}

	must(s.removeRoom(s.ctx, admin.RoomRequest{Address: lotus}))
	s.ok(s.CleanUp(s.ctx))
	s.undelete("restore", admin.UndeleteRequest{Address: lotus})
	must(s.removeRoom(s.ctx, admin.RoomRequest{Address: lotus})) // it is still a room
	s.undelete("purge", admin.UndeleteRequest{Address: lotus})
	s.ok(s.CleanUp(s.ctx))
	v := s.Store.View()
	defer v.Close()
	if rooms, noted := must(calstore.Resources.List(v, record.Site, "")), must(orphans.List(v, record.Site, "")); rooms != nil || noted != nil {
		t.Errorf("records are left: %+v, %+v", rooms, noted)
	}
}

func TestNewGroupInheritsNoShares(t *testing.T) {
	const group = "sales@example.test"
	members := directory.AliasSpec{Group: true, Targets: []string{binh}}
	for name, recreate := range map[string]func(*site){
		"by an administrator": func(s *site) { s.ok(s.Directory.CreateAlias(s.ctx, group, members)) },
		"by a directory sync": func(s *site) {
			s.ok(s.CleanUp(s.ctx))
			s.rig.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: &storepb.Alias{Address: group, Group: true, Targets: members.Targets}}}})
		},
		"while the owner is removed": func(s *site) {
			s.ok(s.Directory.RemoveAccount(s.ctx, an))
			s.ok(s.Directory.CreateAlias(s.ctx, group, members))
			s.undelete("restore", admin.UndeleteRequest{Address: an})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.ok(s.Directory.CreateAlias(s.ctx, group, members))
			must(s.share(s.ctx, admin.CalendarShareRequest{Address: an, Who: group, Access: "read"}))
			if s.ok(s.CleanUp(s.ctx)); s.level(binh, an) != calstore.ReadOnly {
				t.Fatal("the share does not hold")
			}
			s.ok(s.Directory.RemoveAlias(s.ctx, group, true))
			if recreate(s); len(must(s.listCalendars(s.ctx, admin.CalendarRequest{Address: an}))[0].Shares) != 0 || s.level(binh, an) != calstore.NoAccess {
				t.Error("the new group has the share of the old one")
			}
		})
	}
}
