package main

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

const guardPassword = "a-long-password-1"

// guardSite is a one-node cluster with a name server and a remote mail server (far.test) of its
// own. Its helpers use JSON and wire protocols only, so that a test also runs against an older
// binary.
type guardSite struct {
	*devCluster
	t    *testing.T
	far  *sink
	node dev.Node
	web  *http.Client
}

// fields is a JSON object.
type fields = map[string]any

func newGuardSite(t *testing.T, env ...string) *guardSite {
	t.Helper()
	far := newSink(t)
	c := startClusterWith(t, 1, 0, elsewhere(t, far, "far.test"), env...)
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	t.Cleanup(web.CloseIdleConnections)
	return &guardSite{devCluster: c, t: t, far: far, node: c.Nodes[0], web: web}
}

// must calls the admin API as the node's own machine.
func (s *guardSite) must(method string, request fields) jmaptest.Value {
	s.t.Helper()
	if request == nil {
		request = fields{}
	}
	var answer json.RawMessage
	if err := s.admin(0, method, request, &answer); err != nil {
		s.t.Fatalf("%s %v: %v", method, request, err)
	}
	return jmaptest.Parse(s.t, answer)
}

func (s *guardSite) set(name, value string) {
	s.t.Helper()
	s.must("set", fields{"name": name, "value": value})
}

// account creates an account with guardPassword; more has further fields of account.add.
func (s *guardSite) account(address string, more fields) dev.Account {
	s.t.Helper()
	request := fields{"address": address, "password": guardPassword}
	for name, value := range more {
		request[name] = value
	}
	s.must("account.add", request)
	return dev.Account{Address: address, Password: guardPassword}
}

// post sends JSON to the HTTPS listener.
func (s *guardSite) post(path string, header http.Header, request any) (*http.Response, []byte) {
	s.t.Helper()
	raw, err := json.Marshal(request)
	if err != nil {
		s.t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "https://"+s.node.HTTPS+path, bytes.NewReader(raw))
	if err != nil {
		s.t.Fatal(err)
	}
	for name, values := range header {
		r.Header[name] = values
	}
	r.Header.Set("Content-Type", "application/json")
	res, err := s.web.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return res, body
}

// cookie logs in as the webmail does, and returns the header that carries the session.
func (s *guardSite) cookie(a dev.Account) http.Header {
	s.t.Helper()
	res, body := s.post("/auth/login", nil, fields{"address": a.Address, "password": a.Password})
	if res.StatusCode != http.StatusOK {
		s.t.Fatalf("login of %s: %s %s", a.Address, res.Status, body)
	}
	cookie, _, _ := strings.Cut(res.Header.Get("Set-Cookie"), ";")
	return http.Header{"Cookie": {cookie}}
}

// callAs calls the admin API by HTTPS with a session or a token.
func (s *guardSite) callAs(caller http.Header, method string, request fields) (status int, body string) {
	s.t.Helper()
	if request == nil {
		request = fields{}
	}
	res, raw := s.post("/admin/v1/"+method, caller, request)
	return res.StatusCode, string(raw)
}

func (s *guardSite) jmap(a dev.Account) *jmaptest.Client {
	s.t.Helper()
	return jmaptest.Connect(s.t, s.web, "https://"+s.node.HTTPS, a.Address, a.Password)
}

// imapSession is a logged-in IMAP connection that takes commands as text.
func (s *guardSite) imapSession(a dev.Account) *wireClient {
	s.t.Helper()
	c, err := dialWire(s.node.IMAP)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = c.Close() })
	if _, err := c.do(fmt.Sprintf("LOGIN %q %q", a.Address, a.Password)); err != nil {
		s.t.Fatalf("IMAP login of %s: %v", a.Address, err)
	}
	return c
}

// receive sends a message from an external sender to port 25. header has further header fields,
// each with its line end.
func (s *guardSite) receive(to, subject, header, body string) error {
	return deliver(s.node.SMTP, "sender@far.test", to,
		fmt.Appendf(nil, "From: sender@far.test\r\nTo: %s\r\nSubject: %s\r\n%s\r\n%s\r\n", to, subject, header, body))
}
