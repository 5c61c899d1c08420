package calservice_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	an    = "an@example.org"
	binh  = "binh@example.org"
	chi   = "chi@example.org"
	room  = "room@example.org"
	guest = "guest@far.test"
)

type rig struct {
	*caltest.Rig
	t *testing.T
}

func newRig(t *testing.T) *rig {
	r := &rig{caltest.New(t), t}
	for _, address := range []string{an, binh, chi} {
		r.Account(address)
	}
	r.AddRoom(room, calstore.Resource{})
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) fails(err, class error) {
	r.t.Helper()
	if !errors.Is(err, class) {
		r.t.Fatalf("got the error %v, want %v", err, class)
	}
}

func (r *rig) equal(what string, got, want any) {
	r.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		r.t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

// in calls f with a calendar in a transaction of a user.
func (r *rig) in(user string, ref calstore.Ref, f func(*calservice.Tx, *calservice.Calendar) error) error {
	return r.Service.Update(r.t.Context(), r.User(user), func(tx *calservice.Tx) error {
		c, err := tx.Calendar(ref)
		if err != nil {
			return err
		}
		return f(tx, c)
	})
}

func (r *rig) putAs(user string, ref calstore.Ref, name string, data []byte, opts calservice.Options) (w *calservice.Written, err error) {
	err = r.in(user, ref, func(tx *calservice.Tx, c *calservice.Calendar) (err error) {
		w, err = tx.Put(c, name, data, opts)
		return err
	})
	return w, err
}

func (r *rig) put(user, name string, data []byte) *calservice.Written {
	r.t.Helper()
	w, err := r.putAs(user, r.Default(user), name, data, calservice.Options{})
	r.must(err)
	return w
}

// held is a user's own copy of an event. Its Object is nil if there is none.
type held struct {
	*calendar.Object
	name, scheduleTag string
}

func (r *rig) copyOf(user, uid string) (h held) {
	r.t.Helper()
	r.must(r.Service.Update(r.t.Context(), r.User(user), func(tx *calservice.Tx) error {
		c, e, err := tx.Find(uid)
		if err == nil {
			h.name, h.scheduleTag = e.Name, tx.ScheduleTag(e)
			h.Object, err = tx.Object(c, e)
		}
		return store.IgnoreNotFound(err)
	}))
	return h
}

// editAs changes the copy of owner as a client of user would.
func (r *rig) editAs(user, owner, uid string, f func(*calendar.Object)) error {
	h := r.copyOf(owner, uid)
	f(h.Object)
	_, err := r.putAs(user, r.Default(owner), h.name, h.Encode(), calservice.Options{})
	return err
}

func (r *rig) edit(user, uid string, f func(*calendar.Object)) {
	r.t.Helper()
	r.must(r.editAs(user, user, uid, f))
}

func (r *rig) remove(user, uid string) {
	r.t.Helper()
	name := r.copyOf(user, uid).name
	r.must(r.in(user, r.Default(user), func(tx *calservice.Tx, c *calservice.Calendar) error { return tx.Delete(c, name, calservice.Options{}) }))
}

func (r *rig) receive(user, sender, method string, items ...string) error {
	data := caltest.Calendar(append([]string{"METHOD:" + method}, items...)...)
	return r.Service.Update(r.t.Context(), r.User(user), func(tx *calservice.Tx) error {
		_, err := tx.Receive(calservice.Incoming{Data: data, Sender: sender, AddNew: true})
		return err
	})
}

func attendee(item *calendar.Component, address string) *calendar.Property {
	for _, p := range item.All("ATTENDEE") {
		if p.Email() == address {
			return p
		}
	}
	return nil
}

// answers returns the PARTSTAT of an attendee in each item of a user's copy.
func (r *rig) answers(user, uid, address string) string {
	r.t.Helper()
	h := r.copyOf(user, uid)
	if h.Object == nil {
		return "no copy"
	}
	var list []string
	for _, item := range h.Items() {
		list = append(list, strings.Replace(attendee(item, address).Param("PARTSTAT"), "NEEDS-ACTION", "", 1))
	}
	return strings.Join(list, ",")
}

func answering(address, answer string) func(*calendar.Object) {
	return func(o *calendar.Object) { attendee(o.Main(), address).SetParam("PARTSTAT", answer) }
}

func moving(start, end string) func(*calendar.Object) {
	return func(o *calendar.Object) {
		o.Main().Set("DTSTART", start)
		o.Main().Set("DTEND", end)
	}
}

// mail empties the outbox, and describes its messages.
func (r *rig) mail() (list []string) {
	for _, m := range r.TakeMail() {
		list = append(list, fmt.Sprint(m.Purpose, " to ", strings.Join(m.To, " ")))
	}
	slices.Sort(list)
	return list
}

func (r *rig) share(owner string, s calstore.Share) {
	r.t.Helper()
	r.must(r.in(owner, r.Default(owner), func(tx *calservice.Tx, c *calservice.Calendar) error {
		return tx.ChangeCalendar(c, func(c *calstore.Calendar) error {
			c.Shares = []calstore.Share{s}
			return nil
		})
	}))
}

func (r *rig) changeAccount(address string, f func(*storepb.Account)) {
	v := r.Store.View()
	defer v.Close()
	a, err := v.AccountByAddress(address)
	r.must(err)
	f(a)
	r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: a}}})
}

func (r *rig) addAlias(a *storepb.Alias) {
	r.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Alias: a, Create: true}}})
}

// meetingItem is an hour from start, which is in UTC. more has addresses of attendees, and other lines.
func meetingItem(uid, organizer, start string, more ...string) string {
	lines := []string{"SUMMARY:Họp", "DTSTART:" + start + "00Z", "DURATION:PT1H", "ORGANIZER:mailto:" + organizer}
	for _, line := range more {
		if !strings.Contains(line, ":") {
			line = "ATTENDEE:mailto:" + line
		}
		lines = append(lines, line)
	}
	return caltest.Item(uid, lines...)
}

func meeting(uid, organizer, start string, more ...string) []byte {
	return caltest.Calendar(meetingItem(uid, organizer, start, more...))
}

func at(value string) calendar.Time {
	t, _ := calendar.ParseTime(value, "")
	return t
}

func override(o *calendar.Object, id string) *calendar.Component {
	x, _ := o.Index()
	return x.Override(at(id))
}
