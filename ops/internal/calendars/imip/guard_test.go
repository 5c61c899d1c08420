package imip

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/calservice/caltest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

// guardedSite is a site whose calendars have a Guard. Its checks object to the word "forbidden".
type guardedSite struct {
	*site
	verdict             smtpd.Verdict
	failure             error
	notReady, lookupErr error
	quota, taken        int // of the rate limit
}

func newGuardedSite(t *testing.T) *guardedSite {
	s := &guardedSite{site: newSite(t), quota: 100, verdict: smtpd.Verdict{Action: smtpd.Reject}}
	s.svc.cfg.SMTP = recorder{must(smtpd.New(smtpd.Config{Mode: smtpd.JMAP, Hostname: "mx.x.vn", Store: s, Resolver: s.site, Auth: s,
		AccountRate: s, Checks: s, SpoolDir: t.TempDir(), NewSummarizer: func() smtpd.Summarizer { return summarizer{mime.NewSummarizer()} }})), s.site}
	s.Service = calservice.New(calservice.Config{Store: s.Store, SeesSite: s.SeesSite, Zone: s.svc.cfg.Zone, Now: s.svc.cfg.Now,
		Language: func() string { return "en" }, Guard: s.svc})
	s.svc.cfg.Calendars = s.Service
	s.AddRoom(room, calstore.Resource{})
	s.follow()
	return s
}

func (s *guardedSite) Room(_ string, n int) bool { return s.taken+n <= s.quota }

func (s *guardedSite) Take(account string, n int) (ok bool) {
	if ok = s.Room(account, n); ok {
		s.taken += n
	}
	return ok
}

func (s *guardedSite) Ready() error { return s.notReady }

func (s *guardedSite) MaySendAs(context.Context, store.AccountID, smtp.Address) (bool, error) {
	return true, s.lookupErr
}

func (s *guardedSite) NeedsContent(bool) bool { return true }

func (s *guardedSite) Check(_ context.Context, m *smtpd.CheckedMessage) (smtpd.Verdict, error) {
	r := must(m.Open())
	defer r.Close()
	if strings.Contains(decoded(string(must(io.ReadAll(r)))), "forbidden") {
		return s.verdict, s.failure
	}
	return smtpd.Verdict{}, nil
}

func (s *guardedSite) expectWithout(user, uid, word string) {
	s.t.Helper()
	if text := s.event(user, uid); strings.Contains(text, word) {
		s.t.Errorf("%s has %q:\n%s", user, word, text)
	}
}

// release applies a message as if its mail were delivered now.
func (s *guardedSite) release(m calstore.Message, sender string) error {
	return s.Service.Update(s.t.Context(), s.User(m.To[0]), func(tx *calservice.Tx) error {
		_, err := tx.Receive(calservice.Incoming{Data: m.Data, Sender: sender, AddNew: true})
		return err
	})
}

func TestOnlyWhatPassesAsMailIsWritten(t *testing.T) {
	for action := smtpd.Accept; action <= smtpd.Reject; action++ {
		s := newGuardedSite(t)
		s.verdict.Action = action
		s.put(an, "m", append(meeting(an, binh, room), "COMMENT:forbidden")...)
		own := s.event(an, "m")
		for what, got := range map[string]bool{"copy": s.event(binh, "m") != "", "booking": s.event(room, "m") != "", "count": s.taken > 0,
			"answer": strings.Contains(own, "ACCEPTED"), "status": strings.Contains(own, "STATUS=1.2")} {
			if got != (action <= smtpd.Tag) {
				t.Errorf("action %d: %s is %v", action, what, got)
			}
		}
	}
}

func TestRoomKeepsOnlyTimesOfWhatDidNotPass(t *testing.T) {
	s := newGuardedSite(t)
	for i, failure := range []error{context.DeadlineExceeded, nil} { // booked without a scanner, and kept after a refusal
		s.failure = failure
		s.put(an, "m", append(meeting(an, room), fmt.Sprint("COMMENT:forbidden", i))...)
		expectIn(t, s.event(room, "m"), "ACCEPTED")
		expectIn(t, s.event(an, "m"), "ACCEPTED")
		s.expectWithout(room, "m", "forbidden")
	}
}

func TestOutageNeitherSplitsNorDeclinesABooking(t *testing.T) {
	for name, begin := range map[string]func(*guardedSite){
		"scanner":    func(s *guardedSite) { s.failure = context.DeadlineExceeded },
		"submission": func(s *guardedSite) { s.lookupErr = store.ErrUnavailable },
		"directory": func(s *guardedSite) {
			s.svc.cfg.MaySendAs = func(context.Context, store.AccountID, smtp.Address) (bool, error) { return false, store.ErrUnavailable }
		},
	} {
		s := newGuardedSite(t)
		begin(s)
		err := s.Service.Update(t.Context(), s.User(an), func(tx *calservice.Tx) error {
			_, err := tx.Put(must(tx.Calendar(s.Default(an))), "m", caltest.Event("m", append(meeting(an, binh, room), "COMMENT:forbidden")...), calservice.Options{})
			return err
		})
		if !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("%s: got %v, want a temporary error", name, err)
		}
		s.expectWithout(room, "m", "UID")
	}
}

// Readiness lags behind an election, so a node can commit while it still takes no mail.
func TestNodeThatTakesNoMailStillSchedules(t *testing.T) {
	s := newGuardedSite(t)
	s.notReady = store.ErrUnavailable
	s.put(an, "m", meeting(an, binh, room)...)
	expectIn(t, s.event(binh, "m"), "ACCEPTED")
}

func TestInvitationCountsOnceAndWaitsVisibly(t *testing.T) {
	s := newGuardedSite(t)
	s.quota = 2
	for _, uid := range []string{"a", "b", "c", "d"} {
		attempts := []error{store.ErrConflict, nil}
		must(0, s.Service.Update(t.Context(), s.User(an), func(tx *calservice.Tx) (err error) {
			must(tx.Put(must(tx.Calendar(s.Default(an))), uid, caltest.Event(uid, meeting(an, binh)...), calservice.Options{}))
			err, attempts = attempts[0], attempts[1:]
			return err
		}))
	}
	expectIn(t, s.event(binh, "b"), "UID")
	s.expectWithout(binh, "c", "UID")
	expectIn(t, s.event(an, "c"), "STATUS=1.0")
	s.quota = 3
	s.expectFlush(binh + ", " + binh + ", " + binh)
	s.follow()
	expectIn(t, s.event(binh, "c"), "UID")
	expectIn(t, s.event(an, "c"), "STATUS=1.2")

	v := s.Store.View()
	defer v.Close()
	must(0, s.svc.Queued(v, func(key string, _ *storepb.QueueMessage, entries []*storepb.QueueEntry) {
		expectIn(t, entries[0].Reason, "Rate limit")
		must(s.svc.Remove(t.Context(), key, []int{0}, true, "enough"))
	}))
	s.expectEmptyOutbox()
	expectIn(t, s.event(an, "d"), "STATUS=5.1")
	expectIn(t, decoded(s.inboxOf(an)[0]), binh+": enough")
}

func TestLateMailBringsOnlyWhatWasDelivered(t *testing.T) {
	s := newGuardedSite(t)
	s.quota = 0
	s.put(an, "m", meeting(an, binh)...)
	clean := s.TakeMail()[0]
	s.ahead += time.Minute
	s.put(an, "m", append(meeting(an, binh), "DESCRIPTION:forbidden")...)
	must(0, s.release(clean, an))
	s.expectWithout(binh, "m", "forbidden")
	must(0, s.release(s.TakeMail()[0], an))
	if s.release(clean, an) == nil {
		t.Error("the older version was applied again")
	}
	expectIn(t, s.event(binh, "m"), "forbidden")
}

func TestLateInvitationDoesNotUndoItsCancellation(t *testing.T) {
	s := newGuardedSite(t)
	s.quota = 0
	s.put(an, "deleted", meeting(an, binh)...)
	s.put(an, "uninvited", meeting(an, binh)...)
	late := s.TakeMail()
	s.put(an, "uninvited", meeting(an, guest)...)
	must(0, s.Service.Update(t.Context(), s.User(an), func(tx *calservice.Tx) error {
		return tx.Delete(must(tx.Calendar(s.Default(an))), "deleted.ics", calservice.Options{})
	}))
	if s.release(late[0], an) == nil || s.release(late[1], an) == nil {
		t.Error("a revoked invitation was applied")
	}
}

func TestReplyWaitsAndCanBeOvertaken(t *testing.T) {
	s := newGuardedSite(t)
	s.quota = 1
	s.put(an, "m", meeting(an, binh)...)
	s.TakeMail()
	s.put(binh, "m", append(meeting(an), "ATTENDEE;PARTSTAT=ACCEPTED:mailto:"+binh)...)
	s.expectWithout(an, "m", "ACCEPTED")
	late := s.TakeMail()[0]
	s.quota, s.ahead = 2, time.Minute
	s.put(binh, "m", append(meeting(an), "ATTENDEE;PARTSTAT=DECLINED:mailto:"+binh)...)
	if s.release(late, binh) == nil {
		t.Error("the older reply was applied")
	}
	expectIn(t, s.event(an, "m"), "DECLINED")
}
