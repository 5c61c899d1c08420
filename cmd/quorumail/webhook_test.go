package main

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

type webhookEvent struct {
	Type string
	Data struct {
		QueueID                  string `json:"queue_id"`
		MessageID                string `json:"message_id"`
		Recipient, Status, Reply string
	}
}

// webhookApp verifies signatures. It never answers at /stuck, and elsewhere only while it is open.
type webhookApp struct {
	t *testing.T

	mu         sync.Mutex
	secret     []byte
	open       bool
	unanswered []string                // ids
	accepted   map[string]webhookEvent // by id
}

func (a *webhookApp) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err == nil && (r.URL.Path == "/stuck" || !a.accept(r.Header, body)) {
		<-r.Context().Done()
	}
}

func (a *webhookApp) accept(h http.Header, body []byte) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	id, mac := h.Get("webhook-id"), hmac.New(sha256.New, a.secret)
	fmt.Fprintf(mac, "%s.%s.%s", id, h.Get("webhook-timestamp"), body)
	var e webhookEvent
	if json.Unmarshal(body, &e) != nil || h.Get("webhook-signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
		a.t.Errorf("invalid request: %v %s", h, body)
	}
	if a.open {
		a.accepted[id] = e
	} else {
		a.unanswered = append(a.unanswered, id)
	}
	return a.open
}

func (a *webhookApp) configure(secret string, open bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.secret, _ = base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
	a.open = open
}

func (a *webhookApp) seen() (unanswered []string, accepted map[string]webhookEvent) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.unanswered), maps.Clone(a.accepted)
}

// The leader dies while it waits for the application's answers. A second endpoint hangs throughout.
func TestWebhookEventsSurviveALeaderKill(t *testing.T) {
	app := &webhookApp{t: t, accepted: map[string]webhookEvent{}}
	server := httptest.NewServer(app)
	t.Cleanup(server.Close)
	c := startClusterWith(t, 3, 2, elsewhere(t, newSink(t), "elsewhere.test"))
	an, binh, leader := c.Accounts[0], c.Accounts[1].Address, c.leader()
	other, url := (leader+1)%3, server.URL+"/url-credential"

	if out := c.fails(other, "webhook", "add", "app", url); !strings.Contains(out, "webhook.private_servers") {
		t.Errorf("a private address: %s", out)
	}
	c.command(other, "set", "webhook.private_servers", server.Listener.Addr().String())
	c.command(other, "webhook", "add", "stuck", server.URL+"/stuck")
	secret := as[admin.MailWebhook](t, c.command(other, "webhook", "add", "app", url, "--json")+"\n").Secret
	app.configure(secret, false)

	to := []string{binh, "ok@elsewhere.test", "busy.x@elsewhere.test", "refuse.x@elsewhere.test"}
	if err := submit(c.Nodes[other], an, to, "From: "+an.Address+"\nMessage-ID: <w@example.test>\n\nHello.\n"); err != nil {
		t.Fatal(err)
	}
	await(t, "a request from the leader", func() bool { unanswered, _ := app.seen(); return len(unanswered) > 0 })
	c.kill(leader)
	app.configure(secret, true)

	var queueID string
	for _, want := range []string{
		"mail.received " + binh + " 2.0.0",
		"mail.delivered " + binh + " 2.0.0",
		"mail.delivered ok@elsewhere.test 2.0.0",
		"mail.deferred busy.x@elsewhere.test 4.3.2 not now",
		"mail.bounced refuse.x@elsewhere.test 5.1.1 no such user here",
	} {
		await(t, want, func() bool {
			_, accepted := app.seen()
			return slices.ContainsFunc(slices.Collect(maps.Values(accepted)), func(e webhookEvent) bool {
				queueID = e.Data.QueueID
				return e.Data.MessageID == "<w@example.test>" && strings.HasPrefix(fmt.Sprintln(e.Type, e.Data.Recipient, e.Data.Status, e.Data.Reply), want)
			})
		})
	}
	await(t, "the unanswered events under the same ids", func() bool {
		unanswered, accepted := app.seen()
		return !slices.ContainsFunc(unanswered, func(id string) bool { return accepted[id].Type == "" })
	})
	await(t, "a backlog at the stuck endpoint only", func() bool {
		var hooks []admin.MailWebhook
		return c.admin(other, "webhook.list", admin.Empty{}, &hooks) == nil && hooks[0].Backlog >= 5 && hooks[1].Backlog == 0
	})
	if out := c.command(other, "trace", queueID); !strings.Contains(out, "ok@elsewhere.test") {
		t.Errorf("trace %s: %s", queueID, out)
	}
	shown := c.command(other, "webhook", "test", "app") + c.command(other, "webhook", "list", "--json") +
		c.command(other, "audit", "--json") + c.logOf(0) + c.logOf(1) + c.logOf(2)
	if strings.Contains(shown, secret) || strings.Contains(shown, "url-credential") || !strings.Contains(shown, "webhook.add") {
		t.Errorf("a credential is visible, or the audit entry is missing:\n%s", shown)
	}
	c.restart(leader)
	await(t, "the former leader", func() bool { return c.readyz(leader) })
	c.check()
}
