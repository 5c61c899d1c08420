package push

import (
	"net/http"
	"testing"
	"time"
)

func TestAlertsGoOnlyToDevicesThatAskForThem(t *testing.T) {
	s := newSite(t)
	id := s.subscribe()
	s.expectNews(0)
	if accounts := s.pusher.AlertAccounts(); len(accounts) != 0 {
		t.Fatalf("reminders would be computed for %v", accounts)
	}
	s.Call("PushSubscription/set", `{"update": {$1: {"types": ["InboxDelivery", "CalendarAlert"]}}}`, id).Is("updated", `{$1: null}`, id)
	for len(s.pusher.AlertAccounts()) == 0 {
		time.Sleep(time.Millisecond) // Run has no signal for it
	}
	s.status.Store(http.StatusServiceUnavailable)
	s.pusher.Alert(s.rig.Account(user), Alert{EventID: "e", UID: "u", AlertID: "1", Title: "Secret"})
	failed := <-s.posts
	s.status.Store(http.StatusCreated)
	if topic := failed.Header.Get("Topic"); topic != "" {
		t.Errorf("with the topic %q, new mail would replace the reminder", topic)
	}
	// The subscription has no keys, so the title is left out.
	s.next().Is("", `{"@type": "CalendarAlert", "accountId": $1, "calendarEventId": "e", "uid": "u", "recurrenceId": null, "alertId": "1"}`, s.AccountID)
	s.rig.Deliver(user, "Subject: new\r\n\r\n")
	s.next().Is("@type", `"StateChange"`)
}
