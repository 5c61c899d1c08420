package authority_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// marker is in the senders and titles of all that the staff of own.test must not read.
const marker = "classified"

// TestMarkedDataStaysOutOfReach plays a scenario for each declared way. It then looks for the marker
// in every account, whether or not a scenario expects it there.
func TestMarkedDataStaysOutOfReach(t *testing.T) {
	s := startTwoDomains(t)
	for _, path := range must(filepath.Glob("testdata/reach/*.txt")) {
		t.Run(filepath.Base(path), func(t *testing.T) { s.play(t, path) })
	}
	_, list := s.call(t, "own", "account.list", "{}")
	for _, address := range jmaptest.Parse(t, []byte(list)).Texts("*/address") {
		if !s.readsMarker(t, address) {
			continue
		}
		if address == "own@own.test" || address == "help@own.test" {
			t.Errorf("%s reads marked data", address)
		}
		request := fmt.Sprintf(`{"address":%q,"password":%q,"label":"x"}`, address, password)
		for _, who := range []string{"help", "own"} {
			for _, method := range []string{"account.app-password.add", "account.passwd", "account.second-factor.reset"} {
				// A reset may succeed if it ends the shares that show the marker.
				if status, answer := s.call(t, who, method, request); status != http.StatusForbidden && s.readsMarker(t, address) {
					t.Errorf("%s takes over %s by %s: %d %s", who, address, method, status, answer)
				}
			}
		}
	}
}

func (s *site) addAccounts(t *testing.T, addresses []string) {
	for _, address := range addresses {
		if err := s.playCall(t, fmt.Sprintf(`root account.add {"address":%q,"password":%q} -> 200`, address, password)); err != nil {
			t.Fatal(err)
		}
	}
}

func (s *site) jmap(t *testing.T, address string) *jmaptest.Client {
	return jmaptest.Connect(t, s.https, "https://"+s.cfg.Listeners.HTTPS, address, password)
}

// callJMAP uses the account's browser session, if it has one.
func (s *site) callJMAP(t *testing.T, address, method, arguments string) (status int, answer string) {
	c := s.jmap(t, address)
	if session := s.callers[address]; session != nil {
		c.Header = session
	}
	return http.StatusOK, c.Call(method, arguments).String()
}

// readsMarker searches the mail and the events of an account, and those that are shared with it.
func (s *site) readsMarker(t *testing.T, address string) bool {
	c := s.jmap(t, address)
	for id := range c.Session.At("accounts").Any.(map[string]any) {
		found := c.Calls(`[["Email/query", {"accountId": $1}, "q"],
			["Email/get", {"accountId": $1, "#ids": {"resultOf": "q", "name": "Email/query", "path": "/ids"}, "fetchAllBodyValues": true}, "m"],
			["CalendarEvent/get", {"accountId": $1}, "e"], ["ApprovalRequest/get", {"accountId": $1}, "a"]]`, id)
		if strings.Contains(found.String(), marker) {
			return true
		}
	}
	return false
}

func (s *site) awaitMarker(t *testing.T, addresses []string) {
	for _, address := range addresses {
		for try := 0; !s.readsMarker(t, address); try++ {
			if try == 600 {
				t.Fatalf("no marked data reaches %s", address)
			}
			time.Sleep(100 * time.Millisecond) // between polls
		}
	}
}
