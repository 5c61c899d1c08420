package calservice_test

import (
	"crypto/rand"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// day returns the start of the nth instance of a daily series, as meetingItem takes it.
func day(n int) string { return at("20400102T090000Z").Wall.AddDate(0, 0, n).Format("20060102T1504") }

// dailyWithOverrides returns the items of the meeting "m". The master has the lines for 0.
func dailyWithOverrides(n int, lines func(int) []string) []string {
	items := []string{meetingItem("m", an, day(0), append(lines(0), "RRULE:FREQ=DAILY")...)}
	for i := 1; i <= n; i++ {
		items = append(items, meetingItem("m", an, day(i), append(lines(i), "RECURRENCE-ID:"+day(i)+"00Z")...))
	}
	return items
}

// noise returns text that does not compress well.
func noise(size int) string {
	var b strings.Builder
	for b.Len() < size {
		b.WriteString(rand.Text())
	}
	return b.String()
}

func (r *rig) users(n int) (addresses []string) {
	for i := range n {
		addresses = append(addresses, fmt.Sprintf("user%d@example.org", i))
		r.Account(addresses[i])
	}
	return addresses
}

// allocatesAtMost measures work by allocation, which does not depend on the speed of the machine.
func (r *rig) allocatesAtMost(megabytes uint64, f func()) {
	r.t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > megabytes {
		r.t.Fatalf("allocated %d MiB, want at most %d", used, megabytes)
	}
}

func TestErrorsAreTranslated(t *testing.T) {
	r := newRig(t)
	for class, data := range map[error][]byte{calendar.ErrSyntax: []byte("hello"), calendar.ErrObject: caltest.Event("e", "SUMMARY:x"), calendar.ErrTooComplex: event("e", "RRULE:FREQ=SECONDLY")} {
		_, err := r.putAs(an, r.Default(an), "e.ics", data, calservice.Options{})
		r.fails(err, class)
		r.equal(err.Error(), strings.Contains(i18n.FromError(err).In("vi"), "sự kiện"), true)
	}
	const old = "BEGIN:VCALENDAR\nVERSION:1.0\nBEGIN:VEVENT\nSUMMARY;ENCODING=QUOTED-PRINTABLE:Caf=C3=A9\nEND:VEVENT\nEND:VCALENDAR\n"
	for file, want := range map[string]string{"hello": "không thể đọc tệp", "PK\x03\x04\x14\x00": "tệp nén ZIP", old: "định dạng cũ vCalendar"} {
		_, err := calservice.ReadFile([]byte(file))
		r.fails(err, calendar.ErrSyntax)
		r.equal(err.Error(), strings.Contains(i18n.FromError(err).In("vi"), want), true)
	}
}

func TestSmallMessageAboutManyInstancesOfALargeMeeting(t *testing.T) {
	r := newRig(t)
	large := "DESCRIPTION:" + strings.Repeat("x", 300<<10)
	r.put(an, "m.ics", meeting("m", an, day(0), "RRULE:FREQ=DAILY", large, guest, binh))
	r.must(r.receive(chi, guest, "REQUEST", meetingItem("m", guest, day(0), "RRULE:FREQ=DAILY", large, chi)))
	items := dailyWithOverrides(900, func(int) []string { return []string{"ATTENDEE;PARTSTAT=DECLINED:mailto:" + guest} })[1:]
	var dates []string
	for i := range 900 {
		dates = append(dates, day(i+1)+"00Z")
	}
	excluding := func(o *calendar.Object) { o.Main().Add("EXDATE", strings.Join(dates, ",")) }
	r.allocatesAtMost(400, func() {
		r.fails(r.receive(an, guest, "REPLY", items...), store.ErrTooLarge)
		r.fails(r.receive(chi, guest, "CANCEL", strings.ReplaceAll(strings.Join(items, "\r\n"), an, guest)), store.ErrTooLarge)
		r.fails(r.editAs(binh, binh, "m", excluding), store.ErrTooLarge)
		r.edit(an, "m", excluding)
	})
}

func TestLargeSeriesWithManyAttendees(t *testing.T) {
	r := newRig(t)
	users := append(r.users(calservice.MaxAttendees-1), room)
	data := caltest.Calendar(dailyWithOverrides(20, func(int) []string { return users })...)
	r.allocatesAtMost(1000, func() { r.put(an, "m.ics", data) })
	told := 0
	for _, m := range r.TakeMail() {
		told += len(m.To)
		r.equal("the mail to "+m.To[0]+" says that the calendar has it", m.Applied, r.copyOf(m.To[0], "m").Object != nil)
	}
	r.equal("people who are told, and the room", []any{told, r.answers(room, "m", room)[:8]}, "[199 ACCEPTED]")
}

func TestEachAttendeeWithOtherInstances(t *testing.T) {
	r := newRig(t)
	var everybody []string
	for i := range calservice.MaxAttendees {
		everybody = append(everybody, fmt.Sprintf("guest%d@far.test", i))
	}
	data := caltest.Calendar(dailyWithOverrides(calservice.MaxAttendees, func(i int) []string {
		if i == 0 {
			return append(everybody, "DESCRIPTION:"+strings.Repeat("x", 500<<10))
		}
		return []string{everybody[i-1]}
	})...)
	r.allocatesAtMost(300, func() {
		_, err := r.putAs(an, r.Default(an), "m.ics", data, calservice.Options{})
		r.fails(err, store.ErrTooLarge)
	})
	_, err := r.putAs(an, r.Default(an), "m.ics", data, calservice.Options{Silent: true})
	r.must(err)
	r.remove(an, "m")
}

func TestAttendeesCannotBlockACancellation(t *testing.T) {
	r := newRig(t)
	users := r.users(4)
	r.put(an, "m.ics", meeting("m", an, day(0), append(users, room)...))
	for _, user := range users {
		r.edit(user, "m", func(o *calendar.Object) { o.Main().Set("X-MOZ-NOTE", noise(600<<10)) })
	}
	r.TakeMail()
	r.remove(an, "m")
	r.equal("mail and booking", []any{r.mail(), r.answers(room, "m", room)}, []any{[]string{"cancellation to " + strings.Join(users, " ")}, "no copy"})
}

func TestImportIsNoWayAroundTheLimitOfAttendees(t *testing.T) {
	r := newRig(t)
	var crowd []string
	for i := range 1500 {
		crowd = append(crowd, fmt.Sprintf("guest%d@far.test", i))
	}
	_, err := r.putAs(an, r.Default(an), "m.ics", meeting("m", an, day(0), append(crowd, room)...), calservice.Options{Silent: true})
	r.must(err)
	r.remove(an, "m")
	r.equal("messages and booking", []any{len(r.TakeMail()), r.answers(room, "m", room)}, "[0 no copy]")
}

func TestInvitationsLeaveRoomForMail(t *testing.T) {
	r := newRig(t)
	const quota = 1 << 20
	r.changeAccount(binh, func(a *storepb.Account) { a.QuotaBytes = quota })
	for i := range 25 {
		uid := fmt.Sprint(i)
		r.put(an, uid, meeting(uid, an, day(0), binh))
		r.put(an, uid, meeting(uid, an, day(0), binh, "X-PADDING:"+strings.Repeat("x", 50<<10))) // sends no mail
	}
	r.equal("more than 5% are free", r.usage(binh) < quota*95/100, true)
}

func TestInvitationsCannotBreakFreeBusy(t *testing.T) {
	r := newRig(t)
	r.put(binh, "own.ics", event("own"))
	for i := range 12 {
		r.put(an, fmt.Sprint(i), meeting(fmt.Sprint(i), an, day(0), binh, "RRULE:FREQ=HOURLY"))
	}
	r.must(r.Service.Read(t.Context(), r.User(chi), func(h *calservice.Home) error {
		periods, err := h.Busy(binh, calendar.Range{Start: at("20400102").Wall, End: at("20410102").Wall}, "")
		if err == nil {
			r.equal("the first period", periods[0].Type, calendar.Busy)
		}
		return err
	}))
}

// FuzzScheduling checks that no text, written by anybody in two versions, fails with more than a
// refusal or leaves an object that cannot be read.
func FuzzScheduling(f *testing.F) {
	series := meetingItem("m", an, day(0), fiveDays, binh, room, guest, alarm)
	moved := meetingItem("m", an, day(7), "RECURRENCE-ID;RANGE=THISANDFUTURE:"+day(1)+"00Z", "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+binh, room)
	task := "BEGIN:VTODO\r\nUID:m\r\nORGANIZER:mailto:" + an + "\r\nATTENDEE:mailto:" + binh + "\r\nATTENDEE:mailto:" + room + "\r\nEND:VTODO"
	f.Add(series, series+"\r\n"+moved)
	f.Add(moved, series)
	f.Add(task, strings.Replace(task, "UID:m", "UID:m\r\nRECURRENCE-ID:20400102", 1))
	f.Add(series, caltest.Item("m", "ORGANIZER:mailto:"+an, "ATTENDEE:mailto:"+binh, "RECURRENCE-ID:20400103"))
	f.Fuzz(func(t *testing.T, first, second string) {
		r := newRoomRig(t, len(first)%2 == 0)
		check := func(err error) {
			if !calservice.IsRefusal(err) {
				r.must(err)
			}
		}
		for _, text := range []string{first, second} {
			for _, user := range []string{binh, room, an} {
				for _, method := range []string{"REQUEST", "CANCEL"} {
					check(r.receive(user, an, method, text))
				}
				check(r.receive(user, binh, "REPLY", text))
				_, err := r.putAs(user, r.Default(user), "m.ics", caltest.Calendar(text), calservice.Options{})
				check(err)
			}
		}
		for _, user := range []string{room, binh, an} {
			for _, name := range r.names(user, r.Default(user)) {
				r.must(r.in(user, r.Default(user), func(tx *calservice.Tx, c *calservice.Calendar) error { return tx.Delete(c, name, calservice.Options{}) }))
			}
		}
	})
}

// Each instance that a reply names is searched for several times, within one budget.
func TestReplyThatUsesUpTheBudget(t *testing.T) {
	r := newRig(t)
	items := dailyWithOverrides(600, func(int) []string { return []string{"ATTENDEE;PARTSTAT=DECLINED:mailto:" + guest} })[1:]
	for count := 99_000; count < 99_004; count++ {
		r.put(an, "m.ics", meeting("m", an, day(0), fmt.Sprint("RRULE:FREQ=DAILY;COUNT=", count), guest))
		if err := r.receive(an, guest, "REPLY", items...); !calservice.IsRefusal(err) {
			r.must(err)
		}
	}
}
