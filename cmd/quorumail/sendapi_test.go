package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// sendSite is a cluster of three nodes in which shop@example.test has a send-only token.
type sendSite struct {
	*guardSite
	shop  dev.Account
	token admin.AccountToken
}

func TestSendAPI(t *testing.T) {
	t.Parallel()
	far := newSink(t)
	c := startClusterWith(t, 3, 0, elsewhere(t, far, "far.test"))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}}
	defer client.CloseIdleConnections()
	s := &sendSite{guardSite: &guardSite{devCluster: c, t: t, far: far, node: c.Nodes[0], web: client}}
	s.shop = s.account("shop@example.test", nil)
	s.token = s.addToken()

	t.Run("manual", s.runsTheManual)
	s.appliesPoliciesBehindAFrontEnd()
	s.reportsItsIDsToAWebhook()
	s.sendsOnceAcrossALeaderKill()
	s.endsAccess()
}

func (s *sendSite) cli(args ...string) string {
	s.t.Helper()
	return s.at(s.t, 0).good("", args...)
}

func (s *sendSite) addToken(flags ...string) admin.AccountToken {
	return as[admin.AccountToken](s.t, s.cli(append([]string{"account", "token", "add", s.shop.Address, "web shop", "--json"}, flags...)...))
}

// send posts a message whose subject is its idempotency key. The status is 0 if the connection fails.
func (s *sendSite) send(host string, login http.Header, key, to string) (status int, answer string) {
	body := fmt.Sprintf(`{"to": %q, "subject": %q, "text": "Xin chao"}`, to, key)
	r, _ := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "https://"+host+"/api/v1/send", strings.NewReader(body))
	r.Header = login.Clone()
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Idempotency-Key", key)
	res, err := s.web.Do(r)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, string(raw)
}

// sendUntilAnswered retries as the manual says, at one node after another.
func (s *sendSite) sendUntilAnswered(node int, key, to string) string {
	for deadline := givesUp(s.t); ; node++ {
		status, answer := s.send(s.Nodes[node%3].HTTPS, bearer(s.token.Secret), key, to)
		if status == http.StatusOK {
			return answer
		}
		if status != 0 && status != 409 && status != 503 || time.Now().After(deadline) {
			s.t.Errorf("%s: %d %s", key, status, answer)
			return ""
		}
		task.Sleep(s.t.Context(), 100*time.Millisecond) // the client's backoff
	}
}

func (s *sendSite) expect(want int, login http.Header, key string) {
	s.t.Helper()
	if status, answer := s.send(s.node.HTTPS, login, key, "guest@far.test"); status != want {
		s.t.Errorf("%s: got %d %s, want %d", key, status, answer, want)
	}
}

func (s *sendSite) runsTheManual(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("curl is not installed")
	}
	page, err := os.ReadFile("../../docs/send-api.md")
	examples := regexp.MustCompile(`(?s)    curl .*?\n\n`).FindAllString(string(page), -1)
	if len(examples) != 2 {
		t.Fatalf("found %d examples: %v", len(examples), err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "invoice.eml"), []byte("From: shop@example.test\nTo: an@example.test\n\nx\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, example := range examples {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", strings.NewReplacer("mail.example.org", s.node.HTTPS, "example.org", "example.test").Replace(example))
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "TOKEN=" + s.token.Secret, "CURL_CA_BUNDLE=" + s.CA}
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", example, err)
		}
		res := jmaptest.Parse(t, out)
		mustHave(t, s.at(t, 1).good("", "trace", res.Text("queue_id")), res.Text("message_id"), "an@example.test")
	}
}

func (s *sendSite) appliesPoliciesBehindAFrontEnd() {
	s.cli("dkim", "create", "example.test")
	s.cli("signature", "set", "example.test", "--text", "Company footer")
	front, token := s.startFront("f1"), bearer(s.token.Secret)
	front.reaches(3)
	status, answer := s.send(front.at("https"), token, "front", "guest@far.test")
	if direct := s.sendUntilAnswered(0, "front", "guest@far.test"); status != http.StatusOK || answer != direct {
		s.t.Fatalf("the front end answered %d %s, and the node %s", status, answer, direct)
	}
	await(s.t, "remote delivery", func() bool { return len(s.far.all()) > 0 })
	mustHave(s.t, s.far.all()[0].raw, "DKIM-Signature:", "Company footer", jmaptest.Parse(s.t, []byte(answer)).Text("message_id"))

	for _, flag := range []string{"--internal-only", "--protocols=imap"} {
		s.cli("restriction", "set", s.shop.Address, flag)
		s.expect(403, token, flag)
		s.cli("restriction", "remove", s.shop.Address)
	}
}

func (s *sendSite) reportsItsIDsToAWebhook() {
	app := &webhookApp{t: s.t, accepted: map[string]webhookEvent{}}
	server := httptest.NewServer(app)
	defer server.Close()
	await(s.t, "an empty queue", s.queueIsEmpty) // no event may arrive before the application has the secret
	s.cli("set", "webhook.private_servers", server.Listener.Addr().String())
	app.configure(as[admin.MailWebhook](s.t, s.cli("webhook", "add", "app", server.URL, "--json")).Secret, true)
	for event, to := range map[string]string{
		"mail.received": s.shop.Address, "mail.delivered": "ok@far.test", "mail.deferred": "busy.x@far.test", "mail.bounced": "refuse.x@far.test",
	} {
		res := jmaptest.Parse(s.t, []byte(s.sendUntilAnswered(0, event, to)))
		await(s.t, event, func() bool {
			_, accepted := app.seen()
			return slices.ContainsFunc(slices.Collect(maps.Values(accepted)), func(e webhookEvent) bool {
				return e.Type == event && e.Data.QueueID == res.Text("queue_id") && e.Data.MessageID == res.Text("message_id")
			})
		})
		if event == "mail.deferred" {
			s.cli("queue", "delete", res.Text("queue_id"), "--yes")
		}
	}
	s.cli("webhook", "remove", "app", "--yes")
}

func (s *sendSite) queueIsEmpty() bool {
	return as[admin.QueueCount](s.t, s.must("queue.count", nil).String()+"\n").Entries == 0
}

func (s *sendSite) sendsOnceAcrossALeaderKill() {
	const workers, rounds = 4, 6
	customer, leader := s.account("customer@example.test", nil), s.leader()
	var answers [workers * rounds][3]string
	var running sync.WaitGroup
	midway := make(chan struct{}, workers*3)
	for client := range workers * 3 { // three clients send each message, each to another node
		running.Go(func() {
			for round := range rounds {
				n, node := client/3*rounds+round, client%3
				if round == rounds/2 {
					midway <- struct{}{}
				}
				answers[n][node] = s.sendUntilAnswered(node, fmt.Sprint("order-", n), customer.Address)
			}
		})
	}
	<-midway
	s.kill(leader)
	running.Wait()
	s.restart(leader)
	await(s.t, "the former leader", func() bool { return s.readyz(leader) && s.readyz(0) })
	var inbox string
	await(s.t, "an empty queue", s.queueIsEmpty)
	for _, m := range fetchAll(s.t, login(s.t, s.Nodes[(leader+1)%3].IMAP, customer)) {
		inbox += string(m)
	}
	for n, got := range answers {
		key := fmt.Sprint("order-", n)
		late := s.sendUntilAnswered(leader, key, customer.Address)
		if copies := strings.Count(inbox, "Subject: "+key+"\r\n"); copies != 1 || got != [3]string{late, late, late} {
			s.t.Errorf("%s has %d copies; the responses were %q, and later %q", key, copies, got, late)
		}
	}
}

func (s *sendSite) endsAccess() {
	await(s.t, "the HTTPS port", func() bool { return answers(s.node.HTTPS) })
	token, full, spare := bearer(s.token.Secret), s.addToken("--full-access"), s.addToken()
	for _, path := range []string{"/jmap/api", "/dav/", "/admin/v1/whoami"} {
		for _, login := range []http.Header{token, bearer(strings.TrimSuffix(s.token.Secret, "_send")), {"Cookie": {"__Host-session=" + s.token.Secret}}} {
			if res, _ := s.post(path, login, fields{}); res.StatusCode != http.StatusUnauthorized {
				s.t.Errorf("a send-only token gets %s from %s", res.Status, path)
			}
		}
	}
	s.expect(401, s.cookie(s.shop), "cookie")
	s.expect(200, bearer(full.Secret), "full token")
	s.cli("account", "token", "revoke", s.shop.Address, spare.ID)
	s.expect(401, bearer(spare.Secret), "revoked")
	jmaptest.Parse(s.t, []byte(s.cli("account", "token", "list", s.shop.Address, "--json"))).Is("*/kind", `["token", "send_token"]`)

	s.cli("account", "set", s.shop.Address, "--suspended")
	s.expect(401, token, "suspended")
	s.cli("account", "set", s.shop.Address, "--suspended=false")
	s.expect(200, token, "resumed")
	mustHave(s.t, s.cli("account", "secure", s.shop.Address), "web shop", "quorumail webhook list", "quorumail audit")
	s.must("account.passwd", fields{"address": s.shop.Address, "password": guardPassword})
	s.expect(401, token, "secured")
}
