package calendaradmin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/undelete"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

const an, binh, lotus, team = "an@example.test", "binh@example.test", "lotus@example.test", "team@example.test"

// site has the accounts an and binh. ctx is that of a site administrator.
type site struct {
	*Service
	rig *caltest.Rig
	t   *testing.T
	ctx context.Context
}

func newSite(t *testing.T) *site {
	r := caltest.New(t)
	r.Account(an)
	r.Account(binh)
	s := &site{rig: r, t: t, ctx: admin.WithCaller(t.Context(), admin.Caller{Scope: admin.Scope{Site: true}})}
	s.Service = &Service{Store: r.Store, Calendars: r.Service, Books: contacts.NewBooks(contacts.Config{Store: r.Store}), Now: time.Now}
	s.Directory = must(directory.New(directory.Config{Store: r.Store, EndAccess: func(ctx context.Context, a *storepb.Account, _ bool) error {
		return s.NoteBookings(ctx, a)
	}}))
	return s
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (s *site) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) fails(class error) func(any, error) {
	return func(_ any, err error) {
		s.t.Helper()
		if !errors.Is(err, class) {
			s.t.Errorf("got the error %v, want %v", err, class)
		}
	}
}

func event(uid string, lines ...string) admin.CalendarObject {
	return admin.CalendarObject{Data: caltest.Event(uid, append(lines, "DTSTART:20900102T090000Z", "DURATION:PT1H")...)}
}

func meeting(uid string, attendees ...string) admin.CalendarObject {
	lines := []string{"ORGANIZER:mailto:" + an}
	for _, address := range attendees {
		lines = append(lines, "ATTENDEE:mailto:"+address)
	}
	return event(uid, lines...)
}

func (s *site) add(address, calendar string, objects ...admin.CalendarObject) admin.ImportedItems {
	r := admin.CalendarImportRequest{Address: address, Calendar: calendar, Objects: objects, Replace: true}
	if calendar != "" {
		r.Create = &admin.CalendarProperties{Name: strings.ToUpper(calendar), Color: "#123456"}
	}
	return must(s.importObjects(s.ctx, r))
}

func (s *site) export(address, calendar string) string {
	s.t.Helper()
	var b bytes.Buffer
	s.ok(s.exportCalendar(s.ctx, admin.CalendarRequest{Address: address, Calendar: calendar}, &b))
	return b.String()
}

// level returns the access of a user to the default calendar of an owner.
func (s *site) level(user, owner string) (level calstore.Level) {
	s.t.Helper()
	s.ok(s.Calendars.Read(s.ctx, s.rig.User(user), func(h *calservice.Home) error {
		all, err := h.Calendars()
		for _, c := range all {
			if c.OwnerAccount.Address == owner && c.ID == calstore.DefaultID {
				level = c.Level
			}
		}
		return err
	}))
	return level
}

// undelete calls a method of the family "undelete".
func (s *site) undelete(method string, r admin.UndeleteRequest) (plan admin.UndeletePlan) {
	s.t.Helper()
	server := must(admin.New(s.t.TempDir(), nil))
	undelete.New(s.Store).WithCollections(s.Calendars, s.Books).Register(server)
	w := httptest.NewRecorder()
	server.Answer(w, httptest.NewRequest("POST", "/", bytes.NewReader(must(json.Marshal(r)))), admin.CallerOf(s.ctx), "undelete."+method)
	if w.Code != http.StatusOK {
		s.t.Fatalf("undelete.%s: %s", method, w.Body)
	}
	s.ok(json.Unmarshal(w.Body.Bytes(), &plan))
	return plan
}
