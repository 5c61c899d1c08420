package imip

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

func recipientsOf(list []submitted) string {
	var parts []string
	for _, m := range list {
		parts = append(parts, strings.ReplaceAll(strings.Join(m.to, " "), "@far.test", ""))
	}
	return strings.Join(parts, ", ")
}

func (s *site) expectFlush(want string) []submitted {
	s.t.Helper()
	sent := s.flush()
	if got := recipientsOf(sent); got != want {
		s.t.Fatalf("mail went to %q, want %q", got, want)
	}
	return sent
}

func TestInvitationIsAnIMIPMessage(t *testing.T) {
	s := newSite(t)
	s.put(an, "m", meeting(an, guest, binh)...)
	sent := s.expectFlush("guest, " + binh)
	expectIn(t, decoded(sent[0].text), "Subject: Invitation / Lời mời: Họp tuần\n[multipart/alternative ]\n\n[text/plain ]", "[text/calendar REQUEST]",
		"When: 2090-07-01 09:00 – 10:00 (Europe/Berlin)", "Thời gian: 01/07/2090 09:00", "Where: Tầng 3", "Attendees: "+guest+", "+binh,
		"METHOD:REQUEST", "BEGIN:VTIMEZONE")
	if strings.Contains(sent[0].text, appliedField) || strings.Contains(sent[0].text, "Auto-Submitted") {
		t.Errorf("wrong header:\n%s", sent[0].text)
	}
	expectIn(t, s.inboxOf(binh)[0], appliedField, "From: <"+an+">")
	s.expectEmptyOutbox()
	s.follow() // creates the cursor
	s.put(an, "n", meeting(an, binh)...)
	if s.expectFlush(binh); s.follow() != 0 {
		t.Error("mail about a change that was applied already was applied again")
	}
}

func TestTextOfAnEventCannotAddHeaderFields(t *testing.T) {
	s := newSite(t)
	s.put(an, "m", `SUMMARY:a\nBcc: x@far.test`, "DTSTART;VALUE=DATE:20900701", "DTEND;VALUE=DATE:20900703", "ORGANIZER:mailto:"+an, "ATTENDEE:mailto:"+guest)
	text := s.expectFlush("guest")[0].text
	if strings.Contains(text, "\nBcc:") {
		t.Error(text)
	}
	expectIn(t, decoded(text), "When: 2090-07-01 – 2090-07-02, all day")
}

func TestLongListsAreDividedInOrderAndOnce(t *testing.T) {
	s := newSite(t)
	var guests []string
	for i := range 5 {
		guests = append(guests, fmt.Sprintf("g%d@far.test", i))
	}
	s.put(an, "m", meeting(an, guests...)...)
	s.put(an, "m", append(meeting(an, guests...), "STATUS:CANCELLED")...)
	s.lost = store.ErrUnknownOutcome
	s.expectFlush("g0 g1 g2")
	s.elect()
	sent := s.expectFlush("g3 g4, g0 g1 g2, g3 g4")
	expectIn(t, sent[0].text, "method=REQUEST")
	expectIn(t, sent[1].text, "method=CANCEL")
	s.expectEmptyOutbox()
}

func TestLimitOnRecipientsDividesAMessage(t *testing.T) {
	s := newSite(t)
	var guests []string
	for i := range 150 {
		guests = append(guests, fmt.Sprintf("g%d@far.test", i))
	}
	s.burst = 1000
	s.put(an, "m", meeting(an, guests...)...)
	if sent := s.flush(); len(sent) != 2 || !slices.Equal(append(sent[0].to, sent[1].to...), guests) {
		t.Errorf("mail went to %s", recipientsOf(sent))
	}
}

func TestTwoLeadersSendOnce(t *testing.T) {
	for want, guests := range map[string][]string{"a": {"a@far.test"}, "a b c, d": {"a@far.test", "b@far.test", "c@far.test", "d@far.test"}} {
		s := newSite(t)
		s.put(an, "m", meeting(an, guests...)...)
		s.meanwhile = func() {
			other := s.svc.newOutbox()
			must(0, other.round(t.Context()))
			other.senders.Wait()
		}
		s.expectFlush(want)
		s.expectEmptyOutbox()
	}
}

func TestSenderIsToldOfRefusedRecipients(t *testing.T) {
	s := newSite(t)
	s.put(an, "m", meeting(an, guest)...)
	m := s.TakeMail()[0]
	m.To = []string{"gone@x.vn", guest, "no address"}
	s.enqueue(m)
	s.expectFlush("guest")
	expectIn(t, decoded(strings.Join(s.inboxOf(an), "")), "A calendar message was not sent", "Họp tuần", "gone@x.vn: No such mailbox", "no address: ")
	s.expectEmptyOutbox()
}

func (s *site) enqueue(m calstore.Message) {
	v := s.Store.View()
	defer v.Close()
	tx := must(calstore.Begin(v))
	must(0, tx.Send(m))
	must(tx.Commit(s.t.Context(), s.Store))
}

func TestDeferredAccountBacksOffAloneAndGivesUp(t *testing.T) {
	s := newSite(t)
	s.limited = fmt.Sprint(uint64(s.Account(an)))
	s.put(an, "m", meeting(an, "a@far.test")...)
	s.put(binh, "n", meeting(binh, "b@far.test")...)
	s.expectFlush("b")
	s.limited, s.ahead = "", -time.Minute
	s.expectFlush("")
	s.ahead = time.Minute
	s.expectFlush("a")

	s.limited, s.ahead = fmt.Sprint(uint64(s.Account(an))), retryPeriod+time.Minute
	s.put(an, "o", meeting(an, "c@far.test")...)
	s.expectFlush("")
	expectIn(t, decoded(strings.Join(s.inboxOf(an), "")), "c@far.test: Rate limit")
	s.expectEmptyOutbox()
}

func TestSuspendedAccountSendsNothing(t *testing.T) {
	s := newSite(t)
	s.put(an, "m", meeting(an, guest)...)
	s.change(an, func(a *storepb.Account) { a.Suspended = true })
	s.expectFlush("")
	s.expectEmptyOutbox()
}

func (s *site) change(user string, edit func(*storepb.Account)) {
	v := s.Store.View()
	defer v.Close()
	account := must(v.AccountByAddress(user))
	edit(account)
	s.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: account}}})
}

func TestRoomsAnswerAndAskTheirManagers(t *testing.T) {
	s := newSite(t)
	s.AddRoom(room, calstore.Resource{})
	s.put(binh, "first", meeting(binh, room)...)
	s.put(an, "second", meeting(an, room)...)
	declined := s.expectFlush(an)[0].text
	expectIn(t, declined, "From: <"+room+">", "Auto-Submitted: auto-replied")
	expectIn(t, decoded(declined), "Subject: Declined", "already booked", "    2090-07-01 09:00 (Europe/Berlin)", "[text/calendar REPLY]")

	s.AddRoom("hall@x.vn", calstore.Resource{NeedsApproval: true, Managers: []store.AccountID{s.Account(binh)}})
	s.put(an, "third", meeting(an, "hall@x.vn")...)
	request := decoded(s.expectFlush(binh)[0].text)
	expectIn(t, request, "Subject: Booking request", "Organizer: "+an, "When: 2090-07-01 09:00")
	if slices.ContainsFunc([]string{"text/calendar", "BEGIN:"}, func(s string) bool { return strings.Contains(request, s) }) {
		t.Errorf("the manager's client would add this to their own calendar:\n%s", request)
	}

	s.put(an, "series", append(meeting(an, "hall@x.vn"), "RRULE:FREQ=WEEKLY;COUNT=5")...)
	expectIn(t, decoded(s.expectFlush(binh)[0].text), "When (recurring, first occurrence): 2090-07-01 09:00")
}

func TestMailOfARoomUsesTheLimitsOfTheOrganizer(t *testing.T) {
	s := newSite(t)
	s.AddRoom(room, calstore.Resource{})
	s.put(binh, "first", meeting(binh, room)...)
	s.limited = fmt.Sprint(uint64(s.Account(an)))
	s.put(an, "second", meeting(an, room)...)
	s.put(binh, "third", meeting(binh, room)...)
	s.expectFlush(binh)
}

func TestEventWithoutAnEndShowsOneTime(t *testing.T) {
	s := newSite(t)
	s.put(an, "m", "DTSTART;TZID=Europe/Berlin:20900701T090000", "ORGANIZER:mailto:"+an, "ATTENDEE:mailto:"+guest)
	expectIn(t, decoded(s.expectFlush("guest")[0].text), "When: 2090-07-01 09:00 (Europe/Berlin)")
}
