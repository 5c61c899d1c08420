package calservice_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// book asks for the room, and returns its answers in the organizer's copy.
func (r *rig) book(user, uid, start string, more ...string) string {
	r.t.Helper()
	r.put(user, uid+".ics", meeting(uid, user, start, append([]string{room}, more...)...))
	return r.answers(user, uid, room)
}

func TestRoomConflicts(t *testing.T) {
	const weekly = "RRULE:FREQ=WEEKLY"
	for _, c := range []struct{ name, first, firstRule, second, secondRule, want string }{
		{"overlap", "20400102T0900", "", "20400102T0930", "", "DECLINED"},
		{"back to back", "20400102T0900", "", "20400102T1000", "", "ACCEPTED"},
		{"in the past", "20200102T0900", "", "20200102T0900", "", "DECLINED"},
		{"an instance after 70 years", "20400102T0900", weekly, "21100106T0900", "", "DECLINED"},
		{"a series that meets a booking after 70 years", "21100106T0900", "", "20400102T0900", weekly, "DECLINED"},
		{"an excluded instance", "20400102T0900", weekly + "\r\nEXDATE:20400109T090000Z", "20400109T0900", "", "ACCEPTED"},
		{"alternate weeks", "20400102T0900", weekly + ";INTERVAL=2", "20400109T0900", weekly + ";INTERVAL=2", "ACCEPTED"},
		{"series that first meet after years", "20400102T0900", weekly, "20400229T0900", "RRULE:FREQ=YEARLY", "DECLINED"},
		{"marked as free", "20400102T0900", "TRANSP:TRANSPARENT", "20400102T0900", "TRANSP:TRANSPARENT", "DECLINED"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t)
			r.equal("first", r.book(an, "a", c.first, strings.Fields(c.firstRule)...), "ACCEPTED")
			r.equal("second", r.book(binh, "b", c.second, strings.Fields(c.secondRule)...), c.want)
			r.equal("the room's copy", r.answers(room, "b", room), strings.Replace(c.want, "DECLINED", "no copy", 1))
		})
	}
}

func TestRoomFollowsTheMeeting(t *testing.T) {
	r := newRig(t)
	r.book(an, "a", "20400102T0900", chi)
	r.equal("the room's answer in an attendee's copy", r.answers(chi, "a", room), "ACCEPTED")
	r.TakeMail()
	r.equal("series", r.book(binh, "b", "20400101T1100", "RRULE:FREQ=DAILY"), "ACCEPTED")
	r.edit(binh, "b", func(o *calendar.Object) {
		item := override(o, "20400102T110000Z")
		item.Set("DTSTART", "20400102T090000Z")
		item.Set("DTEND", "20400102T100000Z")
	})
	r.equal("after one instance moved onto a booking", r.answers(binh, "b", room), "ACCEPTED,DECLINED")
	if mail := r.TakeMail(); len(mail) != 1 || len(mail[0].Conflicts) != 1 {
		t.Fatalf("the room must report one conflict: %+v", mail)
	}
	r.equal("the time that the instance left", r.book(chi, "c", "20400102T1100"), "ACCEPTED")
	r.edit(binh, "b", func(o *calendar.Object) { o.Root.Children = o.Root.Children[:1] })
	r.equal("after the instance moved back", r.answers(binh, "b", room), "DECLINED")

	// A change that tells nobody still moves the booking.
	own := r.copyOf(an, "a")
	moving("20400102T110000Z", "20400102T120000Z")(own.Object)
	_, err := r.putAs(an, r.Default(an), own.name, own.Encode(), calservice.Options{Silent: true})
	r.must(err)
	r.equal("after a silent move", r.answers(an, "a", room)+" "+r.answers(room, "a", room), "DECLINED no copy")
	r.remove(chi, "c")
	r.equal("after a cancellation", r.book(binh, "d", "20400102T1100"), "ACCEPTED")
}

func TestRaceForARoom(t *testing.T) {
	r := newRig(t)
	var racing sync.WaitGroup
	const racers = 12
	for i := range racers {
		user := fmt.Sprintf("user%d@example.org", i)
		ref := r.Default(user)
		racing.Go(func() {
			if _, err := r.putAs(user, ref, "m.ics", meeting(user, user, "20400102T0900", room), calservice.Options{}); err != nil {
				t.Error(err)
			}
		})
	}
	racing.Wait()
	var answers string
	for i := range racers {
		user := fmt.Sprintf("user%d@example.org", i)
		answers += r.answers(user, user, room)
	}
	r.equal("accepted, declined, bookings", []int{strings.Count(answers, "ACCEPTED"), strings.Count(answers, "DECLINED"), len(r.names(room, r.Default(room)))}, []int{1, racers - 1, 1})
}

// The room's answer is computed before another booking is committed, and proposed after it.
func TestBookingThatWasOvertaken(t *testing.T) {
	r := newRig(t)
	attempts := 0
	r.must(r.in(an, r.Default(an), func(tx *calservice.Tx, c *calservice.Calendar) error {
		_, err := tx.Put(c, "a.ics", meeting("a", an, "20400102T0900", room), calservice.Options{})
		if attempts++; attempts == 1 {
			r.book(binh, "b", "20400102T0900")
		}
		return err
	}))
	r.equal("answers", r.answers(an, "a", room)+" "+r.answers(binh, "b", room), "DECLINED ACCEPTED")
}

func TestRoomWithAManager(t *testing.T) {
	r := newRig(t)
	r.AddRoom(room, calstore.Resource{NeedsApproval: true, Managers: []store.AccountID{r.Account(chi)}})
	r.equal("requests", r.book(an, "a", "20400102T0900", "CLASS:PRIVATE")+r.book(binh, "b", "20400102T0900"), "")
	r.equal("mail", r.mail(), []string{"approval to " + chi, "approval to " + chi})
	r.equal("the title of a private meeting", r.copyOf(room, "a").Main().Text("SUMMARY"), "Busy")
	r.must(r.editAs(chi, room, "a", answering(room, "ACCEPTED")))
	r.fails(r.editAs(chi, room, "b", answering(room, "ACCEPTED")), calservice.ErrRoomTaken)
	r.fails(r.editAs(chi, room, "a", moving("20400109T090000Z", "20400109T100000Z")), calservice.ErrAttendeeChange)
	r.fails(r.editAs(binh, room, "b", answering(room, "ACCEPTED")), store.ErrNotFound)
	r.equal("answers", r.answers(an, "a", room)+"|"+r.answers(binh, "b", room), "ACCEPTED|")
	_, err := r.putAs(chi, r.Default(room), "repair.ics", caltest.Event("repair", "DTSTART;VALUE=DATE:20400102"), calservice.Options{})
	r.fails(err, calservice.ErrRoomTaken)

	r.edit(an, "a", func(o *calendar.Object) { o.Main().SetText("SUMMARY", "New") })
	r.equal("after a new title", r.answers(an, "a", room), "ACCEPTED")
	r.edit(an, "a", moving("20400109T090000Z", "20400109T100000Z"))
	r.equal("after a move", r.answers(an, "a", room)+r.answers(room, "a", room), "")
	r.must(r.editAs(chi, room, "a", answering(room, "DECLINED")))
	r.edit(an, "a", func(o *calendar.Object) { o.Main().SetText("SUMMARY", "Newer") })
	r.equal("after the manager declined", r.answers(an, "a", room), "DECLINED")
}

func TestRoomBookedByMail(t *testing.T) {
	r := newRig(t)
	r.fails(r.receive(room, guest, "REQUEST", meetingItem("g", guest, "20400102T0900", room)), store.ErrDenied)
	r.must(r.receive(room, an, "REQUEST", meetingItem("a", an, "20400102T0900", room)))
	r.must(r.receive(room, binh, "REQUEST", meetingItem("b", binh, "20400102T0900", room)))
	var answers []string
	for _, m := range r.TakeMail() {
		o, err := calendar.ParseObject(m.Data)
		r.must(err)
		answers = append(answers, o.UID+attendee(o.Main(), room).Param("PARTSTAT"))
	}
	r.equal("replies", strings.Contains(fmt.Sprint(answers), "aACCEPTED") && strings.Contains(fmt.Sprint(answers), "bDECLINED"), true)
	r.must(r.receive(room, an, "CANCEL", meetingItem("a", an, "20400102T0900", room)))
	r.AddRoom(room, calstore.Resource{AllowExternal: true})
	r.must(r.receive(room, guest, "REQUEST", meetingItem("g", guest, "20400102T0900", room)))
	r.equal("an external booking", r.answers(room, "g", room), "ACCEPTED")
}

func TestManagerIsNotToldAPrivateTitle(t *testing.T) {
	r := newRoomRig(t, true)
	r.book(an, "a", "20400102T0900", "CLASS:PRIVATE")
	r.equal("the title is in the mail", strings.Contains(string(r.TakeMail()[0].Data), "Họp"), false)
}
