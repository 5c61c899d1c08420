package calservice_test

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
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
	roomAlias = "hall@example.org"
	manager   = "manager@example.org"
	fiveDays  = "RRULE:FREQ=DAILY;COUNT=5"
)

func newRoomRig(t *testing.T, needsApproval bool) *rig {
	r := newRig(t)
	r.AddRoom(room, calstore.Resource{NeedsApproval: needsApproval, AllowExternal: true, Managers: []store.AccountID{r.Account(manager)}})
	r.addAlias(&storepb.Alias{Address: roomAlias, Targets: []string{room}})
	r.addAlias(&storepb.Alias{Address: "floor@example.org", Targets: []string{room, chi}, Group: true})
	return r
}

// promise is an instance for which a calendar shows the room as accepted.
type promise struct {
	uid string
	calendar.Range
}

// promises returns those of a user's calendars. Of people it takes the meetings that they organize.
func (r *rig) promises(user string) (list []promise) {
	r.t.Helper()
	isPromised := func(item *calendar.Component) bool {
		return item.Keyword("STATUS") != "CANCELLED" && slices.ContainsFunc(item.All("ATTENDEE"), func(p *calendar.Property) bool {
			return (p.Email() == room || p.Email() == roomAlias) && p.Param("PARTSTAT") == "ACCEPTED"
		})
	}
	r.must(r.in(user, r.Default(user), func(tx *calservice.Tx, c *calservice.Calendar) error {
		return tx.Entries(c, func(e *calservice.Entry) (bool, error) {
			o, err := tx.Object(c, e)
			if err != nil || user != room && (tx.Organizer(o) == nil || tx.Organizer(o).Address != user) {
				return true, err
			}
			return true, o.Each(calendar.Range{End: at("20410101").Wall}, tx.Options(c), func(in calendar.Instance) bool {
				if isPromised(in.Item) {
					list = append(list, promise{o.UID, calendar.Range{Start: in.Start, End: in.End}})
				}
				return true
			})
		})
	}))
	return list
}

// checkRoom checks that no two bookings overlap, and that the room holds what organizers see as accepted.
func (r *rig) checkRoom(after string) {
	r.t.Helper()
	bookings := r.promises(room)
	for i, a := range bookings {
		for _, b := range bookings[:i] {
			if a.uid != b.uid && a.Start.Before(b.End) && b.Start.Before(a.End) {
				r.t.Fatalf("after %s the room is booked twice: %v and %v", after, a, b)
			}
		}
	}
	for _, user := range []string{an, binh} {
		for _, p := range r.promises(user) {
			if !slices.Contains(bookings, p) {
				r.t.Fatalf("after %s the room does not hold %v\n%s\nThe room has %v", after, p, r.copyOf(user, p.uid).Encode(), bookings)
			}
		}
	}
}

func (r *rig) suspend(address string, suspended bool) {
	r.changeAccount(address, func(a *storepb.Account) { a.Suspended = suspended })
}

func customZone(summerOffset string) string {
	return "BEGIN:VTIMEZONE\r\nTZID:Customized\r\nBEGIN:STANDARD\r\nDTSTART:19700101T000000\r\nTZOFFSETFROM:+0700\r\nTZOFFSETTO:+0700\r\nEND:STANDARD\r\n" +
		"BEGIN:DAYLIGHT\r\nDTSTART:20400104T000000\r\nTZOFFSETFROM:+0700\r\nTZOFFSETTO:" + summerOffset + "\r\nEND:DAYLIGHT\r\nEND:VTIMEZONE"
}

func TestOrganizerCannotClaimARoom(t *testing.T) {
	const claimed = "ATTENDEE;PARTSTAT=ACCEPTED:mailto:" + room
	for name, act := range map[string]func(*rig){
		"the client schedules": func(r *rig) {
			r.put(an, "a.ics", meeting("a", an, "20400102T0900", "ATTENDEE;SCHEDULE-AGENT=CLIENT;PARTSTAT=ACCEPTED:mailto:"+room))
		},
		"the client takes over": func(r *rig) {
			r.book(an, "a", "20400103T0900")
			r.put(an, "a.ics", meeting("a", an, "20400104T0900", "ATTENDEE;SCHEDULE-AGENT=NONE;PARTSTAT=ACCEPTED:mailto:"+room))
		},
		"listed twice": func(r *rig) {
			r.book(an, "a", "20400102T0900", "ATTENDEE;SCHEDULE-AGENT=NONE;PARTSTAT=ACCEPTED:mailto:"+roomAlias)
		},
		"this and future without the master": func(r *rig) {
			r.put(an, "a.ics", caltest.Calendar(meetingItem("a", an, "20400101T0900", fiveDays, chi),
				meetingItem("a", an, "20400101T0900", "RECURRENCE-ID;RANGE=THISANDFUTURE:20400101T090000Z", room)))
		},
		"a new time zone rule": func(r *rig) {
			item := caltest.Item("a", "DTSTART;TZID=Customized:20400103T090000", "DURATION:PT1H", fiveDays, "ORGANIZER:mailto:"+an, claimed)
			r.put(an, "a.ics", caltest.Calendar(customZone("+0700"), item))
			r.put(an, "a.ics", caltest.Calendar(customZone("+0800"), item))
		},
		"a suspended room": func(r *rig) {
			r.suspend(room, true)
			r.put(an, "a.ics", meeting("a", an, "20400103T0900", claimed))
		},
		"a late reply by mail": func(r *rig) {
			r.book(an, "a", "20400102T0900")
			_ = r.receive(an, room, "REPLY", meetingItem("a", an, "20400102T0900", claimed)) // what counts is the result
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRoomRig(t, false)
			r.book(binh, "b", "20400102T0900")
			act(r)
			r.checkRoom(name)
		})
	}
}

func TestDuplicateOverridesOfABooking(t *testing.T) {
	r := newRig(t)
	r.book(binh, "b", "20400102T1100")
	moved := func(start string) string { return meetingItem("a", an, start, "RECURRENCE-ID:20400103T090000Z", room) }
	r.put(an, "a.ics", caltest.Calendar(meetingItem("a", an, "20400102T0900", fiveDays, room), moved("20400102T1100"), moved("20400103T1100")))
	r.equal("answers", r.answers(an, "a", room), "ACCEPTED,ACCEPTED")
}

var managerEdits = map[string]func(*calendar.Object){
	"shortens the series": func(o *calendar.Object) { o.Main().Set("RRULE", "FREQ=DAILY;COUNT=2") },
	"cancels":             func(o *calendar.Object) { o.Main().Set("STATUS", "CANCELLED") },
	"deletes an instance": func(o *calendar.Object) { o.Main().Add("EXDATE", "20400104T090000Z") },
	"deletes overrides": func(o *calendar.Object) {
		o.Root.RemoveComponents(func(c *calendar.Component) bool { return c != o.Main() && c.Prop("RECURRENCE-ID") != nil })
	},
	"takes the room out of an item": func(o *calendar.Object) { o.Items()[len(o.Items())-1].Remove("ATTENDEE") },
}

func TestManagerChangesABooking(t *testing.T) {
	for name, edit := range managerEdits {
		t.Run(name, func(t *testing.T) {
			r := newRoomRig(t, false)
			r.put(an, "a.ics", caltest.Calendar(meetingItem("a", an, "20400102T0900", fiveDays, room), meetingItem("a", an, "20400103T1100", "RECURRENCE-ID:20400103T090000Z", room)))
			if err := r.editAs(manager, room, "a", edit); err != nil {
				r.fails(err, calservice.ErrAttendeeChange)
			}
			r.checkRoom(name)
		})
	}
}

func TestManagerRestoresAnOldBooking(t *testing.T) {
	r := newRoomRig(t, false)
	r.book(binh, "b", "20400103T0900")
	r.book(an, "a", "20400102T0900")
	old := r.copyOf(room, "a")
	r.edit(an, "a", moving("20400103T090000Z", "20400103T100000Z"))
	_, err := r.putAs(manager, r.Default(room), old.name, old.Encode(), calservice.Options{Silent: true})
	r.fails(err, calservice.ErrRoomTaken)
	r.checkRoom("a restore")
}

func TestSuspensionKeepsBookingsTrue(t *testing.T) {
	r := newRoomRig(t, false)
	r.book(an, "a", "20400102T0900")
	r.book(binh, "b", "20400103T0900")
	r.suspend(binh, true)
	r.must(r.editAs(manager, room, "b", answering(room, "DECLINED")))
	r.suspend(room, true)
	r.edit(an, "a", func(o *calendar.Object) { o.Main().SetText("SUMMARY", "New") })
	r.equal("answers", r.answers(an, "a", room)+" "+r.answers(binh, "b", room), "ACCEPTED DECLINED")
	r.remove(an, "a")
	r.equal("after a cancellation", r.answers(room, "a", room), "no copy")
}

func TestApprovalCoversOnlyTheApprovedTimes(t *testing.T) {
	for _, line := range []string{"RRULE:FREQ=WEEKLY", "RDATE;VALUE=PERIOD:20400201T090000Z/PT9H"} {
		r := newRoomRig(t, true)
		r.book(an, "a", "20400102T0900", fiveDays, "RDATE:20400201T090000Z")
		r.must(r.editAs(manager, room, "a", answering(room, "ACCEPTED")))
		r.put(an, "a.ics", meeting("a", an, "20400102T0900", room, fiveDays, line, "RDATE:20400201T090000Z"))
		r.equal(line, r.answers(an, "a", room), "")
	}
}

func TestOldSeriesAreComparedInTheFuture(t *testing.T) {
	r := newRig(t)
	r.book(an, "a", "19900101T0900", "RRULE:FREQ=WEEKLY")
	r.equal("answer", r.book(binh, "b", "19900102T0900", "RRULE:FREQ=WEEKLY", "RDATE:20400102T090000Z"), "DECLINED")
}

// Each booking is compared with all earlier ones, which needs more than the budget of one request.
func TestImportOfManyBookedSeries(t *testing.T) {
	r := newRig(t)
	var items []calservice.ImportItem
	for i := range 60 {
		start := fmt.Sprintf("20400102T%02d%02d", i/4, i%4*15)
		data := meeting(fmt.Sprint(i), an, start, "RRULE:FREQ=DAILY;BYMONTH=1;BYMONTHDAY=2", room)
		items = append(items, calservice.ImportItem{Data: bytes.Replace(data, []byte("PT1H"), []byte("PT15M"), 1)})
	}
	_, err := r.Service.Import(t.Context(), r.User(an), r.Default(an), items, false)
	r.must(err)
	r.equal("bookings", len(r.names(room, r.Default(room))), len(items))
}

// randomMeeting returns the items of a meeting that competes for a few hours of the room.
func randomMeeting(random *rand.Rand, uid, organizer string) []string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	start := func() string {
		return fmt.Sprintf("2040010%dT%s", 2+random.IntN(6), pick("0900", "0930", "1000", "1400"))
	}
	attendees := func() []string {
		return strings.Fields(pick(room, room, room, chi, "floor@example.org", roomAlias+" "+room, "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+room,
			"ATTENDEE;SCHEDULE-AGENT=CLIENT;PARTSTAT=ACCEPTED:mailto:"+roomAlias, room+" STATUS:CANCELLED", room+" CLASS:PRIVATE"))
	}
	first, rule := pick("20400102T0900", "20400102T0900", start()), pick("", fiveDays, fiveDays, "RRULE:FREQ=DAILY;COUNT=3")
	items := []string{meetingItem(uid, organizer, first, append(attendees(), strings.Fields(rule+pick("", "", " EXDATE:20400104T090000Z"))...)...)}
	for range random.IntN(3) {
		id := fmt.Sprintf("RECURRENCE-ID%s:2040010%dT090000Z", pick("", "", "", ";RANGE=THISANDFUTURE"), 2+random.IntN(5))
		items = append(items, meetingItem(uid, organizer, start(), append(attendees(), id)...))
	}
	if kind := random.IntN(12); kind == 0 {
		items[0] = strings.Replace(items[0], "00Z\r\nDURATION", "00\r\nDURATION", 1) // floating
	} else if kind == 1 {
		items[0] = strings.Replace(items[0], first+"00Z\r\nDURATION:PT1H", first[:8], 1) // all day
	}
	return items
}

// smallEdits change a meeting or one of its items, and leave most answers as they are.
var smallEdits = []func(*calendar.Object, *calendar.Component){
	func(o *calendar.Object, _ *calendar.Component) { o.Main().Remove("EXDATE") },
	func(o *calendar.Object, _ *calendar.Component) { o.Main().Add("EXDATE", "20400103T090000Z") },
	func(o *calendar.Object, _ *calendar.Component) { o.Main().Set("RRULE", "FREQ=DAILY;COUNT=7") },
	func(o *calendar.Object, item *calendar.Component) {
		o.Root.RemoveComponents(func(c *calendar.Component) bool { return c == item })
	},
	func(_ *calendar.Object, item *calendar.Component) { item.Remove("STATUS") },
	func(_ *calendar.Object, item *calendar.Component) { item.Set("STATUS", "CANCELLED") },
	func(_ *calendar.Object, item *calendar.Component) { item.Remove("ATTENDEE") },
	func(_ *calendar.Object, item *calendar.Component) { item.Remove("ORGANIZER") },
	func(_ *calendar.Object, item *calendar.Component) {
		item.Add("ATTENDEE", "mailto:"+room).SetParam("PARTSTAT", "ACCEPTED")
	},
	func(_ *calendar.Object, item *calendar.Component) {
		if id := item.Prop("RECURRENCE-ID"); id.Param("RANGE") != "" {
			id.SetParam("RANGE")
		} else if id != nil {
			id.SetParam("RANGE", "THISANDFUTURE")
		}
	},
}

// randomStep makes one change that concerns the room, and returns a description of it.
func (r *rig) randomStep(random *rand.Rand, history *[]held) (what string, err error) {
	user := []string{an, binh}[random.IntN(2)]
	uid := fmt.Sprint(user[:1], random.IntN(2))
	own, booking, opts := r.copyOf(user, uid), r.copyOf(room, uid), calservice.Options{Silent: random.IntN(4) == 0, KeepAnswers: random.IntN(4) == 0}
	deleteAs := func(user, owner, name string) error {
		return r.in(user, r.Default(owner), func(tx *calservice.Tx, c *calservice.Calendar) error { return tx.Delete(c, name, opts) })
	}
	if booking.Object != nil {
		*history = append(*history, r.copyOf(room, uid))
	}
	switch n := random.IntN(28); {
	case n == 0:
		r.suspend(room, random.IntN(3) == 0)
		return "a suspension", nil
	case n == 1 && own.Object != nil:
		return "a deletion", deleteAs(user, user, own.name)
	case n == 2 && booking.Object != nil:
		return "a manager's deletion", deleteAs(manager, room, booking.name)
	case n == 3 && len(*history) > 0:
		old := (*history)[random.IntN(len(*history))]
		_, err = r.putAs(manager, r.Default(room), old.name, old.Encode(), opts)
		return "a manager's old version", err
	case n <= 5:
		method := []string{"REQUEST", "CANCEL"}[n%2]
		return method + " by mail", r.receive(room, user, method, randomMeeting(random, uid, user)...)
	case n == 6:
		return "a reply by mail", r.receive(user, room, "REPLY", meetingItem(uid, user, "20400102T0900", "SEQUENCE:99", "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+room))
	case n <= 8 && booking.Object != nil:
		what = slices.Sorted(maps.Keys(managerEdits))[random.IntN(len(managerEdits))]
		return "the manager " + what, r.editAs(manager, room, uid, managerEdits[what])
	case n <= 11 && booking.Object != nil:
		return "a manager's answer", r.editAs(manager, room, uid, func(o *calendar.Object) {
			for _, p := range o.Items()[random.IntN(len(o.Items()))].All("ATTENDEE") {
				p.SetParam("PARTSTAT", []string{"ACCEPTED", "ACCEPTED", "DECLINED"}[random.IntN(3)])
			}
		})
	case n == 12:
		r.changeAccount(room, func(a *storepb.Account) { a.QuotaBytes = []int64{0, 0, 0, 2000}[random.IntN(4)] })
		return "a new quota", nil
	case n <= 20 && own.Object != nil:
		smallEdits[random.IntN(len(smallEdits))](own.Object, own.Items()[random.IntN(len(own.Items()))])
		_, err = r.putAs(user, r.Default(user), own.name, own.Encode(), opts)
		return "the edit to\n" + string(own.Encode()), err
	}
	data := caltest.Calendar(randomMeeting(random, uid, user)...)
	_, err = r.putAs(user, r.Default(user), uid+".ics", data, opts)
	return "the PUT of\n" + string(data), err
}

var seeds = flag.Uint64("seeds", 2, "how many random histories TestRandomUseOfARoom runs")

func TestRandomUseOfARoom(t *testing.T) {
	promised := 0
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r, random := newRoomRig(t, seed%2 == 1), rand.New(rand.NewPCG(seed, 38))
			var history []held
			for range 200 {
				what, err := r.randomStep(random, &history)
				if !calservice.IsRefusal(err) {
					r.must(err)
				}
				r.checkRoom(what)
				promised += len(r.promises(an))
			}
		})
	}
	if promised == 0 {
		t.Error("the room never accepted")
	}
}
