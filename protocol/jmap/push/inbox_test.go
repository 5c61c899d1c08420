package push

import (
	"bytes"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/jmap/snooze"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestOnlyUnreadInboxMailIsNew(t *testing.T) {
	s := newSite(t)
	account, told := s.rig.Account(user), inboxCursor{}
	expect := func(what string, want bool) {
		t.Helper()
		v := s.rig.Store.View()
		defer v.Close()
		next, arrived, err := told.advance(v, account, time.Now())
		if told = next; arrived != want || err != nil {
			t.Errorf("%s: new is %v (%v), want %v", what, arrived, err, want)
		}
	}
	v := s.rig.Store.View()
	junk, err := v.MailboxByName(account, "Junk")
	if v.Close(); err != nil {
		t.Fatal(err)
	}
	const message = "Subject: x\r\n\r\n"
	now := time.Now().Unix()
	s.rig.Deliver(user, message)
	expect("a delivery", true)
	expect("nothing", false)
	s.rig.Place(&storepb.Target{Account: uint64(account), Mailbox: junk.Id, InternalDateUnix: now}, message)
	expect("junk", false)
	s.rig.Place(&storepb.Target{Account: uint64(account), Flags: uint32(store.FlagSeen), InternalDateUnix: now}, message)
	expect("mail that a filter marked as read", false)
	s.rig.Place(&storepb.Target{Account: uint64(account), InternalDateUnix: 1_000_000_000}, message)
	expect("migrated mail", false)
	told = inboxCursor{since: time.Now().Add(time.Minute)}
	expect("older mail at a new leader", false)
}

func TestReturnFromSnoozeIsNew(t *testing.T) {
	rig := jmaptest.New(t)
	client, told := rig.Serve(mail.Modules(mail.Config{Store: rig.Store})...).Client(user), inboxCursor{}
	expect := func(what string, want bool) {
		t.Helper()
		v := rig.Store.View()
		defer v.Close()
		next, arrived, err := told.advance(v, rig.Account(user), time.Now())
		if told = next; arrived != want || err != nil {
			t.Errorf("%s: new is %v (%v), want %v", what, arrived, err, want)
		}
	}
	rig.Place(&storepb.Target{Account: uint64(rig.Account(user)), InternalDateUnix: 1_000_000_000}, "Subject: x\r\n\r\n")
	id := client.Call("Email/query", `{}`).Text("ids/0")
	client.Call("Snooze/add", `{"emailIds": [$1], "until": "2020-01-01T00:00:00Z"}`, id)
	expect("snoozing", false)
	if err := (snooze.Waker{Store: rig.Store}).ReturnDue(t.Context(), time.Now()); err != nil {
		t.Fatal(err)
	}
	expect("the return", true)
	expect("nothing", false)
	told = inboxCursor{since: time.Now().Add(time.Minute)}
	expect("an earlier return at a new leader", false)
}

func TestInboxMailIsSentAgainAfterAFailure(t *testing.T) {
	s := newSite(t)
	id := s.create(`, "types": ["InboxDelivery"]`).Text("created/s/id")
	s.Call("PushSubscription/set", `{"update": {$1: {"verificationCode": $2}}}`, id, s.next().Text("verificationCode"))
	s.status.Store(http.StatusServiceUnavailable)
	s.rig.Deliver(user, "Subject: x\r\n\r\n")
	if refused := <-s.posts; refused.Header.Get("Topic") == "" {
		t.Error("the message has no topic")
	}
	s.status.Store(http.StatusCreated)
	if s.next().Text("changed/"+s.AccountID+"/InboxDelivery") == "" {
		t.Error("the message has no state")
	}
}

// RFC 9110 §10.2.3.
func TestRetryAfter(t *testing.T) {
	now := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		value, date string
		want        time.Duration
	}{
		{value: "120", want: 2 * time.Minute},
		{value: "99999999999999999999999", want: maxRetryAfter},
		{value: "Tue, 01 Jan 2030 12:05:00 GMT", want: 5 * time.Minute},
		{value: "Tue, 01 Jan 2030 11:05:00 GMT", date: "Tue, 01 Jan 2030 11:00:00 GMT", want: 5 * time.Minute},
		{value: "Wed, 01 Jan 2031 12:00:00 GMT", want: maxRetryAfter},
		{value: "Tue, 01 Jan 2030 11:00:00 GMT"},
		{value: "-5"}, {value: "soon"}, {},
	} {
		if got := retryAfter(http.Header{"Retry-After": {tt.value}, "Date": {tt.date}}, now); got != tt.want {
			t.Errorf("%q: %v, want %v", tt.value, got, tt.want)
		}
	}
}

func TestSenderWaitsAsLongAsTheServiceAsks(t *testing.T) {
	s := newSite(t)
	s.subscribe()
	s.expectNews(0)
	s.retryAfter.Store(1)
	s.status.Store(http.StatusTooManyRequests)
	start := time.Now()
	s.rig.Deliver(user, "Subject: x\r\n\r\n")
	<-s.posts
	s.status.Store(http.StatusCreated)
	if s.expectNews(1); time.Since(start) < time.Second {
		t.Errorf("it tried again after %v", time.Since(start))
	}
}

func TestTokenIsReusedForAnHour(t *testing.T) {
	now := time.Now()
	p := New(Config{Secret: func() ([]byte, error) { return bytes.Repeat([]byte{1}, 32), nil }, Now: func() time.Time { return now }})
	token := func(host string, later time.Duration) string {
		now = now.Add(later)
		header, err := p.authorization(&url.URL{Host: host})
		if err != nil {
			t.Fatal(err)
		}
		return header
	}
	first := token("a.test", 0)
	if token("b.test", 0) == first || token("a.test:443", 59*time.Minute) != first || token("a.test", time.Minute) == first {
		t.Error("a token must be used for one service and one hour")
	}
}
