// Package caltest runs a calendar service on a real state in memory, for tests.
package caltest

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
)

// Rig is a jmaptest.Rig with calendars. Each account sees only its own domain, and the site is in
// Vietnam's time zone.
type Rig struct {
	*jmaptest.Rig
	Service *calservice.Service
	// SeesSite may be replaced, so that some accounts see all domains.
	SeesSite func(address string) bool

	t testing.TB
}

// New starts a rig.
func New(t testing.TB) *Rig {
	r := &Rig{Rig: jmaptest.New(t), t: t, SeesSite: func(string) bool { return false }}
	r.Service = calservice.New(calservice.Config{Store: r.Store, SeesSite: func(address string) bool { return r.SeesSite(address) }, Now: time.Now,
		Zone: func() *time.Location { return time.FixedZone("+07", 7*3600) }, Language: func() string { return "en" }})
	return r
}

// User returns the user with an address. It creates the account if necessary.
func (r *Rig) User(address string) calservice.User {
	return calservice.User{Account: r.Account(address)}
}

// Default returns the default calendar of an address.
func (r *Rig) Default(address string) calstore.Ref {
	return calstore.Ref{Owner: r.Account(address), ID: calstore.DefaultID}
}

// AddRoom makes the account of an address a room.
func (r *Rig) AddRoom(address string, room calstore.Resource) {
	r.t.Helper()
	room.Account = r.Account(address)
	if _, err := record.Commit(r.t.Context(), r.Store, calstore.Resources.Put(record.Site, calstore.ResourceKey(room.Account), room)); err != nil {
		r.t.Fatal(err)
	}
}

// TakeMail empties the outbox, and returns its messages.
func (r *Rig) TakeMail() (messages []calstore.Message) {
	r.t.Helper()
	v := r.Store.View()
	defer v.Close()
	rows, err := calstore.Outbox.List(v, record.Site, "")
	var changes []record.Change
	for _, row := range rows {
		messages, changes = append(messages, row.Value), append(changes, calstore.Outbox.Delete(record.Site, row.Key))
	}
	if err == nil {
		_, err = record.Commit(r.t.Context(), r.Store, changes...)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return messages
}

// Event returns a calendar with one VEVENT that has a UID and the given lines.
func Event(uid string, lines ...string) []byte { return Calendar(Item(uid, lines...)) }

// Item returns a VEVENT with a UID and the given lines.
func Item(uid string, lines ...string) string {
	return "BEGIN:VEVENT\r\nUID:" + uid + "\r\n" + strings.Join(lines, "\r\n") + "\r\nEND:VEVENT"
}

// Calendar returns a VCALENDAR with the given lines or components.
func Calendar(lines ...string) []byte {
	return []byte("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Test//EN\r\n" + strings.Join(lines, "\r\n") + "\r\nEND:VCALENDAR\r\n")
}
