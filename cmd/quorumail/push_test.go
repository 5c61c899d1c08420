package main

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// jmapAt waits until node i serves HTTPS, and connects as a.
func (c *devCluster) jmapAt(i int, a dev.Account) *jmaptest.Client {
	c.t.Helper()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}}
	site := "https://" + c.Nodes[i].HTTPS
	c.until("HTTPS is served", func() bool { status, _ := get(client, site); return status == http.StatusOK })
	return jmaptest.Connect(c.t, client, site, a.Address, a.Password)
}

// startPushService also returns the environment variable that makes a node trust its certificate.
func startPushService(t *testing.T) (service *httptest.Server, trust string, next func() jmaptest.Value) {
	posts := make(chan []byte, 100)
	service = httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if raw, err := io.ReadAll(r.Body); err == nil {
			posts <- raw
		}
	}))
	t.Cleanup(service.Close)
	roots := filepath.Join(t.TempDir(), "roots.pem")
	if err := os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	return service, "SSL_CERT_FILE=" + roots, func() jmaptest.Value { return jmaptest.Parse(t, <-posts) }
}

func TestUploadsAndPushOutliveTheLeader(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster")
	service, trust, nextPush := startPushService(t)
	site := startClusterWith(t, 3, 0, "", trust)
	leader := site.leader()
	other := (leader + 1) % 3
	c := site.jmapAt(leader, site.Accounts[0])
	const subscribe = `{"create": {"s": {"deviceClientId": "phone", "url": $1, "types": ["Email"]}}}`
	c.Call("PushSubscription/set", subscribe, service.URL).Is("notCreated/s/properties", `["url"]`)
	site.command(leader, "set", "web.push_servers", service.Listener.Addr().String())
	id := c.Call("PushSubscription/set", subscribe, service.URL).Text("created/s/id")
	c.Call("PushSubscription/set", `{"update": {$1: {"verificationCode": $2}}}`, id, nextPush().Text("verificationCode"))
	message := "Subject: too large for the log\r\n\r\n"
	for len(message) < 60_000 {
		message += rand.Text() + "\r\n"
	}
	blob, session := c.Upload("message/rfc822", message), c.Session.Text("state")

	site.kill(leader)
	site.until("a new leader", func() bool {
		s, ok := site.statusOf(other)
		return ok && s.Ready && s.Leader != "" && s.Leader != site.Nodes[leader].Name
	})
	c = site.jmapAt(other, site.Accounts[0])
	c.Session.Is("state", "$1", session)
	inbox := c.Call("Mailbox/query", `{"filter": {"role": "inbox"}}`).Text("ids/0")
	res := c.Call("Email/import", `{"emails": {"m": {"blobId": $1, "mailboxIds": {$2: true}}}}`, blob, inbox)
	if got, status := c.Download(res.Text("created/m/blobId")); got != message {
		t.Errorf("%d: %d bytes of %d", status, len(got), len(message))
	}
	for state := ""; state != res.Text("newState"); {
		state = nextPush().Text("changed/" + c.AccountID + "/Email")
	}
}
