package lists

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

func opener(text string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
}

func TestListFields(t *testing.T) {
	r := newRig(t)
	r.configure(team, Settings{Posters: Members, Name: "Đội, A"})
	r.send(mail{from: an, to: team, header: "List-Unsubscribe: <https://evil.test>\r\nList-Post: NO\r\nDisposition-Notification-To: <" + an + ">\r\n"})
	_, h := r.lastCopy()
	for name, want := range map[string]string{"List-Id": "=?utf-8?b?xJDhu5lpLCBB?= <team.example.org>", "List-Post": "<mailto:team@example.org>",
		"List-Owner": "<mailto:team+owner@example.org>", "List-Unsubscribe": "<https://mail.example.org/unsubscribe/team@example.org/",
		"List-Unsubscribe-Post": "List-Unsubscribe=One-Click"} {
		r.expect(name, fmt.Sprint(len(h.Values(name)), h.Get(name)), "1"+want)
	}
	if got := h.Get("Disposition-Notification-To"); got != "" {
		t.Errorf("members are asked for a receipt to %s", got)
	}
}

func TestOnlyAPostToTheLinkUnsubscribes(t *testing.T) {
	r := newRig(t)
	r.send(mail{from: an, to: team})
	_, h := r.lastCopy()
	link := regexp.MustCompile(`https://[^>]+`).FindString(h.Get("List-Unsubscribe"))
	r.Now = r.Now.Add(400 * 24 * time.Hour)
	for _, tt := range []struct {
		method, link string
		code         int
		want         Status
	}{
		{"GET", link, 200, Subscribed},
		{"HEAD", link, 200, Subscribed},
		{"POST", link[:len(link)-4] + "aaaa", 404, Subscribed},
		{"POST", strings.Replace(link, "team@", "other@", 1), 404, Subscribed},
		{"POST", link, 200, Unsubscribed},
		{"POST", link, 200, Unsubscribed},
	} {
		w := httptest.NewRecorder()
		r.Service.Before(http.NotFoundHandler()).ServeHTTP(w, httptest.NewRequest(tt.method, tt.link, strings.NewReader("List-Unsubscribe=One-Click")))
		if got := r.member(far).Status; w.Code != tt.code || got != tt.want {
			t.Errorf("%+v: status %d, and the member is %s", tt, w.Code, got)
		}
	}
	if r.send(mail{from: an, to: team}); len(r.entries(isCopy)) != 1 || len(r.events) != 1 {
		t.Errorf("%d copies and the events %v, want one each", len(r.entries(isCopy)), r.events)
	}
	r.expect("a former member's post", r.send(mail{from: far, client: genuine, to: team}), "not allowed")
}

func TestLeavingByMailNeedsAnIdentityOrAToken(t *testing.T) {
	r := newRig(t)
	r.send(mail{from: an, to: team})
	bounceAddress, h := r.lastCopy()
	r.expect("forged", r.send(mail{from: binh, client: forger, to: "team+leave@example.org"}), "could not be authenticated")
	r.expect("bounce token", r.send(mail{from: far, client: forger, to: strings.Replace(bounceAddress, "bounce", "leave", 1)}), "invalid")
	if r.member(binh).Status != Subscribed || r.member(far).Status != Subscribed {
		t.Fatal("a refused request has unsubscribed a member")
	}
	r.send(mail{from: binh, to: "team+leave@example.org"})
	r.send(mail{from: "any@unknown.test", client: forger, to: regexp.MustCompile(`team\+leave-[^?]+`).FindString(h.Get("List-Unsubscribe"))})
	if r.member(binh).Status != Unsubscribed || r.member(far).Status != Unsubscribed {
		t.Error("a member could not leave")
	}
}

func TestBouncesDisableAMember(t *testing.T) {
	r := newRig(t)
	r.configure(team, Settings{Posters: Members, BounceLimit: 3, Owners: []store.AccountID{r.ids[chi]}})
	r.send(mail{from: an, to: team})
	address, _ := r.lastCopy()
	dsn := func(action, status string) string {
		return r.send(mail{from: "mailer-daemon@strict.test", client: genuine, nullSender: true, to: address, header: "\r\nAction: " + action + "\r\nStatus: " + status + "\r\n"})
	}
	expect := func(bounces int, status Status) {
		t.Helper()
		if m := r.member(far); m.Bounces != bounces || m.Status != status {
			t.Fatalf("got %+v, want %d bounces and %s", m.Subscription, bounces, status)
		}
	}
	fail := func(after time.Duration) {
		r.Now = r.Now.Add(after)
		must(0, r.Failed(t.Context(), r.entries(isCopy)[0], queue.Outcome{Code: 550, Status: "5.1.1"}))
	}
	dsn("delayed", "4.4.1")
	dsn("failed", "5.7.1")
	expect(0, Subscribed)
	dsn("failed", "5.1.1")
	fail(0)
	expect(1, Subscribed)
	fail(24 * time.Hour)
	expect(2, Subscribed)
	fail(forgetBouncesAfter + time.Hour)
	expect(1, Subscribed)
	r.expect("an old bounce address", dsn("failed", "5.1.1"), "expired")
	for range 3 {
		fail(24 * time.Hour)
	}
	expect(3, Disabled)
	if r.expect("the notification", r.Told[len(r.Told)-1], far); r.inbox(chi) != 1 {
		t.Errorf("the owner got %d notifications", r.inbox(chi))
	}
	must(0, SetStatus(t.Context(), r, team, Subscribed, far))
	expect(0, Subscribed)
}

func TestARejectionWithoutAStatusCountsOnlyIfItBlamesTheAddress(t *testing.T) {
	r := newRig(t)
	r.send(mail{from: an, to: team})
	address, _ := r.lastCopy()
	expect := func(what any, want int) {
		t.Helper()
		if got := r.member(far).Bounces; got != want {
			t.Errorf("%+v: %d bounces, want %d", what, got, want)
		}
		must(0, SetStatus(t.Context(), r, team, Subscribed, far))
	}
	for o, want := range map[queue.Outcome]int{{Code: 554}: 0, {Code: 550}: 0, {Code: 552, AtRcpt: true}: 0, {Code: 550, AtRcpt: true}: 1} {
		o.Status = "5.0.0"
		must(0, r.Failed(t.Context(), r.entries(isCopy)[0], o))
		expect(o, want)
	}
	for reply, want := range map[string]int{"554 Message rejected as spam": 0, "550 No such user": 1} {
		r.send(mail{from: "mailer-daemon@strict.test", client: genuine, nullSender: true, to: address,
			header: "\r\nAction: failed\r\nStatus: 5.0.0\r\nDiagnostic-Code: smtp; " + reply + "\r\n"})
		expect(reply, want)
	}
}

func TestMailToTheOwners(t *testing.T) {
	r := newRig(t)
	if r.send(mail{from: "x@unknown.test", client: forger, to: "team+owner@example.org"}); r.inbox(an) != 1 || r.inbox(binh) != 0 {
		t.Errorf("the owner got %d messages, and a member %d", r.inbox(an), r.inbox(binh))
	}
	r.refusing = []store.AccountID{r.ids[an]}
	r.expect("all owners refuse", r.send(mail{from: far, client: genuine, to: "team+owner@example.org"}), "bounced: internal senders only")
}

func TestRecordsEndWithMembersAndTheGroup(t *testing.T) {
	r := newRig(t)
	stored := func() int { return len(must(subscriptions.List(r.view(), record.Site, ""))) }
	must(0, SetStatus(t.Context(), r, team, Unsubscribed, far))
	r.Do(&storepb.Command{Op: &storepb.Command_ChangeGroup{ChangeGroup: &storepb.ChangeGroup{Address: team, Remove: []string{far}}}})
	if must(0, SetStatus(t.Context(), r, team, Unsubscribed, binh)); stored() != 1 {
		t.Errorf("%d subscriptions are stored, want only the current member's", stored())
	}
	r.Do(&storepb.Command{Op: &storepb.Command_RemoveAlias{RemoveAlias: &storepb.RemoveAlias{Address: team}}})
	r.alias(team, true, an, binh)
	if got := must(r.view().Resolve(team)); len(got) != 2 || stored() != 0 {
		t.Errorf("a new group leads to %+v, and %d subscriptions remain", got, stored())
	}
}
