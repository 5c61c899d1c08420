package calservice_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

// sequences empties the outbox, and returns the method and SEQUENCE of the messages to the guest.
func (r *rig) sequences() (list []string) {
	for _, m := range r.TakeMail() {
		o, err := calendar.ParseObject(m.Data)
		if r.must(err); m.To[0] == guest {
			list = append(list, o.Root.Value("METHOD")+" "+o.Main().Value("SEQUENCE"))
		}
	}
	return list
}

func TestSameMeetingWrittenByAnotherClient(t *testing.T) {
	const vietnam, until = "DTSTART;TZID=Asia/Ho_Chi_Minh:20400102T090000", ";UNTIL=20400305T020000Z"
	version := func(zone, start, rule, description string) []byte {
		return caltest.Calendar(zone, caltest.Item("m", start, "DURATION:PT1H", "RRULE:FREQ=WEEKLY"+rule, "DESCRIPTION:"+description,
			"ORGANIZER:mailto:"+an, "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+binh, "ATTENDEE:mailto:"+guest))
	}
	for name, data := range map[string][]byte{
		"the weekday is spelled out": version("X-A:b", vietnam, until+";WKST=SU;BYDAY=MO", "Agenda"),
		"a count":                    version("X-A:b", vietnam, ";COUNT=10", "Agenda"),
		"the end of the last day":    version("X-A:b", vietnam, ";UNTIL=20400305T165959Z", "Agenda"),
		"a zone of its own":          version(customZone("+0700"), "DTSTART;TZID=Customized:20400102T090000", until, "Agenda"),
		"white space":                version("X-A:b", vietnam, until, `Agenda\n\n`),
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.put(an, "m.ics", version("X-A:b", vietnam, until, "Agenda"))
			r.put(binh, r.copyOf(binh, "m").name, data)
			r.TakeMail()
			r.put(an, "m.ics", data)
			r.equal("answer and mail", []any{r.answers(an, "m", binh), r.mail()}, "[ACCEPTED []]")
		})
	}
}

func TestSecondAttachmentIsAnnounced(t *testing.T) {
	r := newRig(t)
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", guest, "ATTACH:https://example.org/1"))
	r.TakeMail()
	r.edit(an, "m", func(o *calendar.Object) { o.Main().Add("ATTACH", "https://example.org/2") })
	r.equal("mail", r.mail(), []string{"update to " + guest})
}

func TestUpdateArrivesAfterTheAttendeesEdit(t *testing.T) {
	r := newRig(t)
	r.must(r.receive(an, guest, "REQUEST", meetingItem("m", guest, "20400102T0900", an, "DTSTAMP:20200101T000000Z")))
	r.edit(an, "m", func(o *calendar.Object) {
		o.Main().Set("SEQUENCE", "2")
		o.Main().Set("DTSTAMP", "20200103T000000Z")
		o.Main().Children = append(o.Main().Children, &calendar.Component{Name: "VALARM"})
	})
	r.must(r.receive(an, guest, "REQUEST", meetingItem("m", guest, "20400102T0900", an, "DTSTAMP:20200102T000000Z", "LOCATION:Huế")))
	own := r.copyOf(an, "m").Main()
	r.equal("location and alarms", []any{own.Text("LOCATION"), len(own.Children)}, "[Huế 1]")
}

func TestUpdateAfterTheAttendeeDeletedAnInstance(t *testing.T) {
	r := newRig(t)
	r.must(r.receive(an, guest, "REQUEST", meetingItem("m", guest, "20400102T0900", an, fiveDays)))
	r.edit(an, "m", answering(an, "ACCEPTED"))
	r.edit(an, "m", func(o *calendar.Object) { o.Main().Add("EXDATE", "20400103T090000Z") })
	r.must(r.receive(an, guest, "REQUEST", meetingItem("m", guest, "20400102T0900", an, fiveDays, "LOCATION:Huế")))
	r.equal("answers", r.answers(an, "m", an), "ACCEPTED,DECLINED")
}

// The organizer's client has not seen the override that holds the answer, and would drop it.
func TestAnswerForOneInstanceChangesTheScheduleTag(t *testing.T) {
	r := newRig(t)
	w := r.put(an, "m.ics", meeting("m", an, "20400102T0900", fiveDays, binh))
	r.edit(binh, "m", func(o *calendar.Object) { o.Main().Add("EXDATE", "20400103T090000Z") })
	r.equal("the tag is the same", r.copyOf(an, "m").scheduleTag == w.ScheduleTag, false)
}

// An attendee ignores a REQUEST with a lower SEQUENCE than the CANCEL before it.
func TestInvitationAfterACancellation(t *testing.T) {
	r := newRig(t)
	data := meeting("m", an, "20400102T0900", binh, guest)
	r.put(an, "m.ics", data)
	r.TakeMail()
	r.remove(an, "m")
	r.equal("after the deletion", r.sequences(), "[CANCEL 1]")
	r.put(an, "m.ics", data)
	r.equal("after it was put again", r.sequences(), "[REQUEST 2]")
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", binh))
	r.equal("after the guest was removed", r.sequences(), "[CANCEL 3]")
	r.put(an, "m.ics", data)
	r.equal("after the guest was added", r.sequences(), "[REQUEST 3]")
}

func TestOrganizerMovesAMeetingByPutAndDelete(t *testing.T) {
	r := newRig(t)
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", binh, room))
	r.edit(binh, "m", answering(binh, "ACCEPTED"))
	r.TakeMail()
	work := r.createCalendar(an, "work")
	_, err := r.putAs(an, work, "m.ics", meeting("m", an, "20400109T0900", binh, room), calservice.Options{})
	_, isConflict := errors.AsType[*calservice.UIDConflict](err)
	r.equal("another version conflicts", isConflict, true)
	_, err = r.putAs(an, work, "m.ics", r.copyOf(an, "m").Encode(), calservice.Options{})
	r.must(err)
	r.equal("objects, answer, mail", []any{r.names(an, r.Default(an)), r.names(an, work), r.answers(an, "m", binh), r.mail()}, "[[] [m.ics] ACCEPTED []]")
}

func TestRepeatedPutWithAGroup(t *testing.T) {
	r := newRig(t)
	r.addAlias(&storepb.Alias{Address: "all@example.org", Targets: []string{binh, chi}, Group: true})
	data := meeting("m", an, "20400102T0900", "all@example.org")
	r.put(an, "m.ics", data)
	r.edit(binh, "m", answering(binh, "ACCEPTED"))
	r.TakeMail()
	r.put(an, "m.ics", data)
	r.equal("mail and answer", []any{r.mail(), r.answers(an, "m", binh)}, "[[] ACCEPTED]")
}

func TestGroupIsInvitedToEachOverride(t *testing.T) {
	r := newRig(t)
	r.addAlias(&storepb.Alias{Address: "all@example.org", Targets: []string{binh, chi}, Group: true})
	items := dailyWithOverrides(120, func(int) []string { return []string{"all@example.org"} })
	r.put(an, "m.ics", caltest.Calendar(items...))
	r.equal("items", len(r.copyOf(binh, "m").Items()), len(items))
}

func TestStaleAnswerOfAClientThatRepliesItself(t *testing.T) {
	r := newRig(t)
	r.must(r.receive(an, guest, "REQUEST", meetingItem("m", guest, "20400102T0900", an, "SEQUENCE:1")))
	data := meeting("m", guest, "20400102T0900", "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+an)
	r.put(an, "mine.ics", bytes.Replace(data, []byte("ORGANIZER"), []byte("ORGANIZER;SCHEDULE-AGENT=CLIENT"), 1))
	r.equal("answer and mail", []any{r.answers(an, "m", an), r.mail()}, "[ACCEPTED []]")
}

func TestRoomAnswersEachRequestThatAsks(t *testing.T) {
	r := newRoomRig(t, false)
	for _, line := range []string{"SEQUENCE:0", "SEQUENCE:1"} {
		r.must(r.receive(room, guest, "REQUEST", meetingItem("g", guest, "20400102T0900", room, line)))
		r.equal(line, r.mail(), []string{"reply to " + guest})
	}
}

func TestFullAttendeeGetsPlainMail(t *testing.T) {
	r := newRig(t)
	r.changeAccount(binh, func(a *storepb.Account) { a.QuotaBytes = 100 })
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", binh))
	r.equal("the mail says that the calendar has the meeting", r.TakeMail()[0].Applied, false)
}

func TestOnlyBookingsAreAnsweredInTheRoomsName(t *testing.T) {
	r := newRoomRig(t, false)
	r.must(r.receive(room, guest, "REQUEST", meetingItem("g", guest, "20400102T0900", room)))
	r.TakeMail()
	_, err := r.putAs(manager, r.Default(room), "x.ics", meeting("x", guest, "20400103T0900", room), calservice.Options{})
	r.must(err)
	for uid, sender := range map[string]string{"g": room, "x": manager} {
		for _, answer := range []string{"TENTATIVE", "DECLINED"} {
			r.must(r.editAs(manager, room, uid, answering(room, answer)))
			r.equal("who submits the reply to "+uid, r.TakeMail()[0].Account, r.Account(sender))
		}
	}
}

func TestInvitationFromAnotherDomainIsOnlyMail(t *testing.T) {
	const outsider = "dung@other.test"
	r := newRig(t)
	r.SeesSite = func(address string) bool { return address == an }
	r.put(outsider, "o.ics", meeting("o", outsider, "20400102T0900", an))
	r.equal("the copy of a user who sees the site", r.answers(an, "o", an), "no copy")
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", outsider))
	r.edit(outsider, "m", answering(outsider, "ACCEPTED"))
	r.equal("the answer to that user", r.answers(an, "m", outsider), "ACCEPTED")
}

func TestDelegateCannotReadADeletedInvitation(t *testing.T) {
	r := newRig(t)
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", binh, "LOCATION:secret", "SEQUENCE:1"))
	r.remove(binh, "m")
	r.share(binh, calstore.Share{Grantee: calstore.Grantee{Account: r.Account(chi)}, Level: calstore.ReadWrite})
	_, err := r.putAs(chi, r.Default(binh), "m.ics", meeting("m", an, "20400102T0900", binh), calservice.Options{})
	r.must(err)
	r.equal("revealed", strings.Contains(string(r.copyOf(binh, "m").Encode()), "secret"), false)
}

func TestAttendeesCopyStaysPrivate(t *testing.T) {
	r := newRig(t)
	r.put(an, "m.ics", meeting("m", an, "20400102T0900", binh))
	r.edit(binh, "m", func(o *calendar.Object) { o.Main().Set("CLASS", "PRIVATE") })
	r.edit(an, "m", func(o *calendar.Object) { o.Main().SetText("SUMMARY", "New") })
	r.equal("class", r.copyOf(binh, "m").Main().Value("CLASS"), "PRIVATE")
}

// A client that imports a file, or synchronizes with a new server, uploads years of meetings.
func TestUploadOfOldMeetingsSendsNoMail(t *testing.T) {
	r := newRig(t)
	r.put(an, "m.ics", meeting("m", an, "20200102T0900", binh, guest))
	r.put(an, "g.ics", meeting("g", guest, "20200102T0900", "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+an))
	r.equal("mail", r.mail(), "[]")
	r.edit(an, "m", moving("20400102T090000Z", "20400102T100000Z"))
	r.equal("mail after a move to the future", r.mail(), []string{"update to " + binh, "update to " + guest})
	r.put(an, "s.ics", meeting("s", an, "20200102T0900", guest, "RRULE:FREQ=WEEKLY"))
	r.equal("mail for a series that goes on", r.mail(), []string{"invitation to " + guest})
}
