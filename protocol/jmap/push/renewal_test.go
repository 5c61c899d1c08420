package push

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store/storepb"
)

// subscribeToInbox returns a function that sets the subscription's expiry to some days from today,
// and returns when the senders have seen the change.
func (s *site) subscribeToInbox() (expireIn func(days int)) {
	s.follows.Store(true) // the test replaces Run
	running := &senders{Pusher: s.pusher, server: s.rig.Server}
	s.t.Cleanup(running.wg.Wait)
	id := s.create(`, "types": ["InboxDelivery"]`).Text("created/s/id")
	update := func(property, value string) {
		s.Call("PushSubscription/set", `{"update": {$1: {$2: $3}}}`, id, property, value).Is("updated", `{$1: null}`, id)
		v := s.rig.Store.View()
		defer v.Close()
		if err := running.look(s.t.Context(), v); err != nil {
			s.t.Fatal(err)
		}
	}
	update("verificationCode", s.next().Text("verificationCode"))
	return func(days int) { update("expires", jmap.UTCDate(time.Now().AddDate(0, 0, days))) }
}

// expectInbox checks the next push message by the inbox's next UID, with which its state ends.
func (s *site) expectInbox(nextUID string) {
	s.t.Helper()
	if state := s.next().Text("changed/" + s.AccountID + "/InboxDelivery"); !strings.HasSuffix(state, "-"+nextUID) {
		s.t.Fatalf("the state is %q, want the next UID %s", state, nextUID)
	}
}

func TestChangeOfExpiryRepeatsNoMessage(t *testing.T) {
	s := newSite(t)
	expireIn := s.subscribeToInbox()
	for i, nextUID := range []string{"2", "3", "4", "5"} {
		s.rig.Deliver(user, "Subject: x\r\n\r\n")
		s.expectInbox(nextUID)
		expireIn(10 + i)
	}
}

func TestRenewalKeepsTheUnsentMessage(t *testing.T) {
	s := newSite(t)
	expireIn := s.subscribeToInbox()
	s.status.Store(http.StatusServiceUnavailable)
	tomorrow := time.Now().AddDate(0, 0, 1).Unix() // keeps the mail within maxNewAge
	s.rig.Place(&storepb.Target{Account: uint64(s.rig.Account(user)), InternalDateUnix: tomorrow}, "Subject: x\r\n\r\n")
	<-s.posts
	s.days.Store(1)
	expireIn(10)
	s.status.Store(http.StatusCreated)
	s.expectInbox("2")
}

func TestSenderUsesTheStoredExpiry(t *testing.T) {
	s := newSite(t)
	s.follows.Store(true)
	id := s.subscribe()
	d := device{subscription: subscription{ID: id}}
	d.user.Account = s.rig.Account(user)
	expect := func(day int32, want error) {
		t.Helper()
		s.days.Store(day)
		if err := s.pusher.checkActive(d); !errors.Is(err, want) {
			t.Errorf("on day %d: %v, want %v", day, err, want)
		}
	}
	expect(20, nil)
	s.Call("PushSubscription/set", `{"update": {$1: {"expires": null}}}`, id)
	expect(49, nil)
	expect(51, errGone)
	s.Call("PushSubscription/set", `{"destroy": [$1]}`, id)
	expect(0, errGone)
}
