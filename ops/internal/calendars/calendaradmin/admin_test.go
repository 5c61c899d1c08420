package calendaradmin

import (
	"bytes"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

func TestRoom(t *testing.T) {
	s := newSite(t)
	name := new("Lotus")
	for _, bad := range []admin.RoomRequest{{}, {Name: name, Capacity: new(-1)}, {Name: name, NeedsApproval: new(true)}, {Name: name, Location: new("a\nb")}} {
		bad.Address = lotus
		s.fails(store.ErrInvalid)(s.addRoom(s.ctx, bad))
	}
	s.fails(store.ErrNotFound)(s.account(s.ctx, lotus))
	s.fails(store.ErrExists)(s.addRoom(s.ctx, admin.RoomRequest{Address: an, Name: name}))
	s.fails(store.ErrNotFound)(s.removeRoom(s.ctx, admin.RoomRequest{Address: an}))

	must(s.createHolder(s.ctx, lotus, *name)) // as after an interrupted request
	must(s.addRoom(s.ctx, admin.RoomRequest{Address: "Lotus@Example.test", Name: name, Capacity: new(8)}))
	s.fails(store.ErrExists)(s.addRoom(s.ctx, admin.RoomRequest{Address: lotus, Name: name}))
	s.fails(store.ErrExists)(s.addHolidays(s.ctx, admin.HolidaysRequest{Address: lotus}))
	s.add(an, "", meeting("m", lotus))
	must(s.setRoom(s.ctx, admin.RoomRequest{Address: lotus, Name: new("Sen"), NeedsApproval: new(true), Managers: &[]string{binh, binh}}))
	want := []admin.Room{{Address: lotus, Name: "Sen", Capacity: 8, NeedsApproval: true, Managers: []string{binh}, Bookings: 1}}
	if got := must(s.listRooms(s.ctx, admin.Empty{})); !reflect.DeepEqual(got, want) {
		t.Errorf("rooms: %+v, want %+v", got, want)
	}
	if mailboxes := must(s.Directory.Shares(s.ctx, "")); len(mailboxes) != 0 {
		t.Errorf("the room is listed as a shared mailbox: %+v", mailboxes)
	}
}

func TestGroupCalendarAndHolidays(t *testing.T) {
	s := newSite(t)
	s.ok(s.Directory.CreateAlias(s.ctx, "sales@example.test", directory.AliasSpec{Group: true, Targets: []string{an}}))
	r := admin.CalendarCreateRequest{Address: team, Name: "Sales"}
	s.fails(store.ErrNotFound)(s.createCalendar(s.ctx, r)) // a mistyped address must not become an account
	r.Shares = []admin.CalendarShare{{Who: "Sales@example.test", Access: "write"}, {Who: "@example.test", Access: "free-busy"}}
	must(s.createCalendar(s.ctx, r))
	s.fails(store.ErrExists)(s.createCalendar(s.ctx, r))
	if s.level(an, team) != calstore.ReadWrite || s.level(binh, team) != calstore.FreeBusy {
		t.Errorf("the shares do not hold: %+v", must(s.listCalendars(s.ctx, admin.CalendarRequest{})))
	}
	must(s.unshare(s.ctx, admin.CalendarShareRequest{Address: team, Calendar: "sales", Who: "example.test"}))
	if s.level(binh, team) != calstore.NoAccess {
		t.Error("the domain still has access")
	}

	holidays := admin.HolidaysRequest{Address: "holidays@example.test"}
	first, second := must(s.addHolidays(s.ctx, holidays)), must(s.addHolidays(s.ctx, holidays))
	if first.Created == 0 || second.Unchanged != first.Created || s.level(binh, holidays.Address) != calstore.ReadOnly {
		t.Errorf("holidays: first %+v, then %+v", first, second)
	}
	s.fails(store.ErrExists)(s.addHolidays(s.ctx, admin.HolidaysRequest{Address: team}))
}

func TestDomainAdministratorsStayOutOfPersonalCalendars(t *testing.T) {
	s := newSite(t)
	ctx := admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Domains: []string{"example.test"}}})
	denied := s.fails(store.ErrDenied)
	denied(s.share(ctx, admin.CalendarShareRequest{Address: an, Who: binh, Access: "read"}))
	denied(s.createCalendar(ctx, admin.CalendarCreateRequest{Address: an, Name: "x"}))
	denied(s.deleteCalendar(ctx, admin.CalendarRequest{Address: an, Calendar: "x"}))
	denied(s.importObjects(ctx, admin.CalendarImportRequest{Address: an}))
	denied(nil, s.exportCalendar(ctx, admin.CalendarRequest{Address: an}, io.Discard))
	must(s.createCalendar(ctx, admin.CalendarCreateRequest{Address: team, Name: "x", Shares: []admin.CalendarShare{{Who: an, Access: "read"}}}))
}

func TestImportInvitesNobodyAndKeepsNewerVersions(t *testing.T) {
	s := newSite(t)
	objects := []admin.CalendarObject{meeting("m", binh, "far@elsewhere.test"), event("e", "SEQUENCE:2", "SUMMARY:new"), {Name: "bad.ics", Data: []byte("text")}}
	if got := s.add(an, "work", objects...); got.Created != 2 || len(got.Refused) != 1 {
		t.Errorf("first import: %+v", got)
	}
	if got := s.add(an, "work", objects[0], event("e", "SEQUENCE:1", "SUMMARY:old")); got.Unchanged != 2 {
		t.Errorf("second import: %+v", got)
	}
	if mail := s.rig.TakeMail(); mail != nil || strings.Contains(s.export(binh, ""), "UID:m") {
		t.Errorf("the import invited somebody: %+v", mail)
	}
	r := admin.ContactImportRequest{Address: an, Book: "old", Create: &admin.AddressBookProperties{Name: "Old"}}
	for i, step := range []struct {
		revised string
		want    admin.ImportedItems
	}{{"20200102T000000Z", admin.ImportedItems{Created: 1}}, {"20200101T000000Z", admin.ImportedItems{Unchanged: 1}}, {"20200103T000000Z", admin.ImportedItems{Updated: 1}}} {
		r.Cards = [][]byte{card("c", "REV:"+step.revised)}
		if got := must(s.importCards(s.ctx, r)); !reflect.DeepEqual(got, step.want) {
			t.Errorf("contact import %d: %+v, want %+v", i, got, step.want)
		}
	}
	r.Cards = [][]byte{bytes.ReplaceAll(card("mac", "NOTE:x"), []byte("\n"), nil)}
	must(s.importCards(s.ctx, r))
	var file bytes.Buffer
	if s.ok(s.exportBook(s.ctx, admin.AddressBookRequest{Address: an, Book: "OLD"}, &file)); !strings.Contains(file.String(), "UID:mac\r\n") {
		t.Errorf("a card whose lines end in CR is exported as %q", file.String())
	}
}

func card(uid, line string) []byte {
	return []byte("BEGIN:VCARD\r\nVERSION:3.0\r\nUID:" + uid + "\r\nFN:Chi\r\n" + line + "\r\nEND:VCARD\r\n")
}
