package davd

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-ical"
	govcard "github.com/emersion/go-vcard"
	"github.com/emersion/go-webdav"
	"github.com/emersion/go-webdav/caldav"
	"github.com/emersion/go-webdav/carddav"
)

// These tests use emersion/go-webdav, which shares no code with the server.

func (s *site) listen() (webdav.HTTPClient, string) {
	server := httptest.NewServer(s)
	s.t.Cleanup(server.Close)
	return webdav.HTTPClientWithBasicAuth(server.Client(), an, "password"), server.URL
}

func TestGoWebDAVCalendar(t *testing.T) {
	s, ctx := newSite(t), t.Context()
	c, err := caldav.NewClient(s.listen())
	s.must(err)
	principal, err := c.FindCurrentUserPrincipal(ctx)
	s.must(err)
	home, err := c.FindCalendarHomeSet(ctx, principal)
	s.must(err)
	calendars, err := c.FindCalendars(ctx, home)
	if err != nil || len(calendars) != 1 || calendars[0].Name != "Calendar" {
		t.Fatalf("calendars: %v, %v", calendars, err)
	}
	data, err := ical.NewDecoder(strings.NewReader(event("a", 10, "SUMMARY:Họp"))).Decode()
	s.must(err)
	path := calendars[0].Path + "họp 100%.ics"
	put, err := c.PutCalendarObject(ctx, path, data, nil)
	s.must(err)

	march, whole := time.Date(2099, 3, 1, 0, 0, 0, 0, time.UTC), caldav.CalendarCompRequest{Name: "VCALENDAR", AllProps: true, AllComps: true}
	queried, err := c.QueryCalendar(ctx, calendars[0].Path, &caldav.CalendarQuery{CompRequest: whole,
		CompFilter: caldav.CompFilter{Name: "VCALENDAR", Comps: []caldav.CompFilter{{Name: "VEVENT", Start: march, End: march.AddDate(0, 1, 0)}}}})
	s.must(err)
	got, err := c.MultiGetCalendar(ctx, calendars[0].Path, &caldav.CalendarMultiGet{Paths: []string{path}, CompRequest: whole})
	s.must(err)
	for _, list := range [][]caldav.CalendarObject{queried, got} {
		if len(list) != 1 || list[0].Path != path || list[0].ETag != put.ETag || list[0].Data.Events()[0].Props.Get("SUMMARY").Value != "Họp" {
			t.Errorf("got %+v after %+v", list, put)
		}
	}
}

func TestGoWebDAVAddressBook(t *testing.T) {
	s, ctx := newSite(t), t.Context()
	c, err := carddav.NewClient(s.listen())
	s.must(err)
	s.must(c.HasSupport(ctx))
	home, err := c.FindAddressBookHomeSet(ctx, "/dav/principals/"+an+"/")
	s.must(err)
	books, err := c.FindAddressBooks(ctx, home)
	if err != nil || len(books) != 2 {
		t.Fatalf("books: %v, %v", books, err)
	}
	data, err := govcard.NewDecoder(strings.NewReader(vCard("a", "Ánh"))).Decode()
	s.must(err)
	path := books[0].Path + "a.vcf"
	_, err = c.PutAddressObject(ctx, path, data, nil)
	s.must(err)
	found, err := c.QueryAddressBook(ctx, books[0].Path, &carddav.AddressBookQuery{DataRequest: carddav.AddressDataRequest{AllProp: true},
		PropFilters: []carddav.PropFilter{{Name: "FN", TextMatches: []carddav.TextMatch{{Text: "ánh"}}}}})
	if err != nil || len(found) != 1 || found[0].Card.Value("X-OWN") != "kept" {
		t.Fatalf("query: %v, %v", found, err)
	}
	first, err := c.SyncCollection(ctx, books[0].Path, &carddav.SyncQuery{})
	s.must(err)
	// This client takes a deletion in a sync report for an error, so only TestSync has one.
	data.SetValue("NOTE", "changed")
	changed, err := c.PutAddressObject(ctx, path, data, nil)
	s.must(err)
	second, err := c.SyncCollection(ctx, books[0].Path, &carddav.SyncQuery{SyncToken: first.SyncToken})
	if err != nil || len(first.Updated) != 1 || len(second.Updated) != 1 || second.Updated[0].ETag != changed.ETag {
		t.Errorf("sync: %+v, then %+v, %v", first, second, err)
	}
}
