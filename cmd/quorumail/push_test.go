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
	"slices"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

func (n *rigNode) jmap(a admin.AccountRequest) *jmaptest.Client {
	n.rig.t.Helper()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}}
	n.waitFor("serve HTTPS", func(admin.Status) bool {
		res, err := client.Get("https://" + n.ip + ":8443/")
		return err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusOK
	})
	return jmaptest.Connect(n.rig.t, client, "https://"+n.ip+":8443", a.Address, a.Password)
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
	t.Parallel()
	service, trust, nextPush := startPushService(t)
	r := newRig(t, 1, "wal", 3, 1, trust)
	var leads int
	r.nodes[0].waitFor("know the leader", func(s admin.Status) bool {
		leads = slices.IndexFunc(r.nodes, func(n *rigNode) bool { return n.name == s.Leader })
		return leads >= 0
	})
	leader, other := r.nodes[leads], r.nodes[(leads+1)%3]
	c := leader.jmap(r.accounts[0])
	const subscribe = `{"create": {"s": {"deviceClientId": "phone", "url": $1, "types": ["Email"]}}}`
	c.Call("PushSubscription/set", subscribe, service.URL).Is("notCreated/s/properties", `["url"]`)
	if err := leader.call("set", admin.SettingRequest{Name: "web.push_servers", Value: service.Listener.Addr().String()}, nil); err != nil {
		t.Fatal(err)
	}
	id := c.Call("PushSubscription/set", subscribe, service.URL).Text("created/s/id")
	c.Call("PushSubscription/set", `{"update": {$1: {"verificationCode": $2}}}`, id, nextPush().Text("verificationCode"))
	message := "Subject: too large for the log\r\n\r\n"
	for len(message) < 60_000 {
		message += rand.Text() + "\r\n"
	}
	blob, session := c.Upload("message/rfc822", message), c.Session.Text("state")

	leader.kill()
	other.waitFor("have a new leader", func(s admin.Status) bool { return s.Ready && s.Leader != "" && s.Leader != leader.name })
	c = other.jmap(r.accounts[0])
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
