package quarantine

import (
	"context"
	"errors"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/addressee"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

type site struct {
	*lettertest.Site
	t *testing.T
}

func (s *site) keeper() *Keeper {
	return New(Config{Store: s, Leads: func() bool { return true }, Letters: s.Sender(), Postmaster: s.Postmaster, Now: func() time.Time { return s.Now },
		Resolve: func(_ context.Context, a smtp.Address) ([]state.Recipient, error) {
			v := s.View()
			defer v.Close()
			return v.Resolve(a.Canonical())
		}})
}

func (s *site) keep(id, to, why string) {
	s.Send(statetest.Queued{ID: id, From: "x@far.test", To: []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: to, Held: true, Quarantined: why != "", Reason: why}}})
}

func (s *site) waiting() (n int) {
	v := s.View()
	defer v.Close()
	if err := v.QueueEntries(0, 0, func(*storepb.QueueEntry) bool { n++; return true }); err != nil {
		s.t.Fatal(err)
	}
	return n
}

func TestEachAccountIsToldOnceADay(t *testing.T) {
	s := &site{Site: lettertest.New(t), t: t}
	s.AddAccount("an@example.org")
	s.AddAccount("binh@example.org")
	s.Now = time.Date(2026, 12, 20, 15, 0, 0, 0, time.Local)
	s.keep("q1", "an@example.org", "clamd: virus Evil\x00")
	s.keep("q2", "an@example.org", "forged")
	s.keep("q3", "gone@example.org", "forged")
	s.keep("q4", "binh@example.org", "") // held by a rule: nobody is told
	look := func(k *Keeper) {
		t.Helper()
		if err := k.Look(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	k := s.keeper()
	s.Now = time.Date(2026, 12, 21, 6, 59, 0, 0, time.Local)
	if look(k); len(s.Told) != 0 {
		t.Fatalf("told before the hour: %q", s.Told)
	}
	s.Now = time.Date(2026, 12, 21, 7, 1, 0, 0, time.Local)
	look(k)
	look(k)
	look(s.keeper()) // another node leads
	if len(s.Told) != 1 {
		t.Fatalf("told %d times: %q", len(s.Told), s.Told)
	}
	m, err := mail.ReadMessage(strings.NewReader(s.Told[0]))
	if err != nil {
		t.Fatal(err)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil || !strings.HasPrefix(subject, "Thư gửi đến bạn đang bị cách ly") || !strings.HasSuffix(subject, "Quarantined messages") {
		t.Errorf("the subject is %q, %v", subject, err)
	}
	body, err := io.ReadAll(quotedprintable.NewReader(m.Body))
	for _, want := range []string{"Mã thư: q1\r\n", "Queue ID: q1\r\n", "Queue ID: q2\r\n", "Reason: clamd: virus Evil", "sau 30 ngày", "after 30 days"} {
		if err != nil || !strings.Contains(string(body), want) {
			t.Errorf("%q is not in\n%s", want, body)
		}
	}
	s.Now = s.Now.AddDate(0, 0, 1)
	if look(k); len(s.Told) != 1 {
		t.Errorf("there is nothing new, and it was told: %q", s.Told[1:])
	}
}

func TestOldMessagesAreRemoved(t *testing.T) {
	s := &site{Site: lettertest.New(t), t: t}
	s.AddAccount("an@example.org")
	s.keep("q1", "an@example.org", "forged")
	s.keep("q2", "an@example.org", "")
	day := func(n int) {
		for range n { // a command may say that a day has passed, not more
			s.Now = s.Now.Add(24 * time.Hour)
			s.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * 3600 * 1000}}})
		}
	}
	k := s.keeper()
	for _, step := range []struct{ days, left int }{{29, 2}, {1, 1}} {
		day(step.days)
		if err := k.Look(t.Context()); err != nil || s.waiting() != step.left {
			t.Errorf("%d more days later there are %d, %v; want %d", step.days, s.waiting(), err, step.left)
		}
	}
}

func TestDaysWithoutALeaderAreMadeUpFor(t *testing.T) {
	s := &site{Site: lettertest.New(t), t: t}
	s.AddAccount("an@example.org")
	s.AddAccount("postmaster@example.org")
	s.Now = time.Date(2026, 12, 20, 15, 0, 0, 0, time.Local)
	s.keep("q1", "an@example.org", "forged")
	s.keep("q2", "member@far.test", store.ReasonJunkForward)
	s.Now = s.Now.AddDate(0, 0, 4)
	if err := s.keeper().Look(t.Context()); err != nil || len(s.Told) != 2 {
		t.Fatalf("told %q, %v", s.Told, err)
	}
	if !strings.Contains(s.Told[0], "Queue ID: q1") || !strings.Contains(s.Told[1], "To: <postmaster@") || !strings.Contains(s.Told[1], "member@far.test") {
		t.Errorf("told %q", s.Told)
	}
}

func TestAUserIsToldOnceThatHisMailWasNotSent(t *testing.T) {
	s := &site{Site: lettertest.New(t), t: t}
	an, k := s.AddAccount("an@example.org"), s.keeper()
	s.keep("q0", "an@example.org", "a stranger's")
	for i, id := range []string{"q1", "q2"} {
		s.Send(statetest.Queued{ID: id, From: "an@example.org", Origin: &storepb.Origin{Account: an},
			To: []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: "x@far.test", Held: true, Quarantined: true}}})
		err := errors.Join(k.tellSenders(t.Context()), k.tellSenders(t.Context()), s.keeper().tellSenders(t.Context()))
		if err != nil || len(s.Told) != i+1 || strings.Count(s.Told[i], "Queue ID: ") != 1 || !strings.Contains(s.Told[i], "Queue ID: "+id) {
			t.Fatalf("told %q, %v", s.Told, err)
		}
	}
}

func TestNextHolderOfAnAddressSeesNothingOfWhatWasKept(t *testing.T) {
	s := &site{Site: lettertest.New(t), t: t}
	an, next := s.AddAccount("an@example.org"), s.AddAccount("next@example.org")
	s.keep("q1", "an@example.org", "forged")
	rename := func(id uint64, to string) {
		s.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Id: id, Address: to}, Rename: true}}})
	}
	rename(an, "anh@example.org")
	if err := addressee.Reassign(t.Context(), s, "an@example.org", func() error { rename(next, "an@example.org"); return nil }); err != nil {
		t.Fatal(err)
	}
	v := s.View()
	defer v.Close()
	for id, want := range map[uint64]int{an: 1, next: 0} {
		if _, total, err := s.keeper().KeptOf(v, store.AccountID(id)); total != want || err != nil {
			t.Errorf("account %d sees %d, want %d: %v", id, total, want, err)
		}
	}
	s.Now = time.Date(2026, 12, 21, 15, 0, 0, 0, time.Local)
	if err := s.keeper().Look(t.Context()); err != nil || len(s.Told) != 1 || !strings.Contains(s.Told[0], "anh@example.org") {
		t.Errorf("told %q, %v", s.Told, err)
	}
}

func TestOneAddressDoesNotStopTheDigests(t *testing.T) {
	s := &site{Site: lettertest.New(t), t: t}
	broken := errors.New("broken")
	failures := map[string]error{"suspended": store.ErrUnavailable, "broken": broken}
	s.Now = time.Date(2026, 12, 20, 15, 0, 0, 0, time.Local)
	for _, name := range []string{"broken", "suspended", "an"} {
		s.AddAccount(name + "@example.org")
		s.keep(name, name+"@example.org", "forged")
	}
	k := s.keeper()
	resolve := k.cfg.Resolve
	k.cfg.Resolve = func(ctx context.Context, a smtp.Address) ([]state.Recipient, error) {
		if err := failures[a.Local]; err != nil {
			return nil, err
		}
		return resolve(ctx, a)
	}
	s.Now = s.Now.AddDate(0, 0, 1)
	if err := k.Look(t.Context()); !errors.Is(err, broken) || len(s.Told) != 2 {
		t.Fatalf("got %v and %d digests, want the failure and 2", err, len(s.Told))
	}
	clear(failures)
	if err := k.Look(t.Context()); err != nil || len(s.Told) != 3 {
		t.Errorf("got %v and %d digests, want the skipped one too", err, len(s.Told))
	}
}

func TestRunCancelsItsWorkWhenLeadershipIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{Site: lettertest.New(t), t: t}
		s.Now = time.Date(2026, 12, 20, 15, 0, 0, 0, time.Local)
		s.keep("q1", "gone@example.org", "forged")
		s.Now = s.Now.Add(24 * time.Hour)
		var deposed atomic.Bool
		ended := make(chan error, 1)
		k := s.keeper()
		k.cfg.Leads = func() bool { return !deposed.Load() }
		k.cfg.Postmaster = func(ctx context.Context) ([]state.Recipient, error) {
			deposed.Store(true)
			<-ctx.Done()
			ended <- ctx.Err()
			return nil, ctx.Err()
		}
		go func() { _ = k.Run(t.Context()) }()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("the digest ended with %v, want it cancelled before its timeout", err)
		}
	})
}
