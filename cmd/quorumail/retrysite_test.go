package main

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/internal/oidctest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate/pebbletest"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// effectTimeout bounds the wait for the work that a call has started.
const effectTimeout = 2 * time.Minute

// retrySite is three nodes, and the servers that the admin API's write methods talk to.
type retrySite struct {
	*guardSite
	rng     *rand.Rand
	idp     *oidctest.Provider
	methods map[string]describedMethod
	values  map[string]string // of the script's variables
	session http.Header       // of the last "login" step

	lead        int // the node that this round kills
	pending     []*retryCall
	interrupted int // calls with an unknown outcome
}

type describedMethod struct {
	Effect   string `json:"x-effect"`
	Audience string `json:"x-audience"`
}

func newRetrySite(t *testing.T) *retrySite {
	directory, far := slapdtest.Start(t, officeUsers(2)...), newSink(t)
	dns := routetest.Serve(t, routetest.New("far.test. MX 10 mx.far.test.", "mx.far.test. A "+far.ip, "test.multi.uribl.com. A 127.0.0.14"))
	c := startClusterWith(t, 3, 0, fmt.Sprintf("[dns]\nservers = %q\n[delivery]\nport = %d\n", dns, sinkPort))
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	s := &retrySite{guardSite: &guardSite{devCluster: c, t: t, far: far, node: c.Nodes[0], web: web},
		rng: rand.New(rand.NewPCG(clustertest.Seed(t), 0)), idp: oidctest.New(t, time.Now)}
	acme, dir := pebbletest.Start(t, pebbletest.Config{DNS: dns, HTTPPort: 8080, TLSPort: 8443}), t.TempDir()
	app, stuck := httptest.NewServer(http.NotFoundHandler()), deaf(t)
	t.Cleanup(app.Close)
	issue(t, dir, 1)
	file := func(name string) string {
		return base64.StdEncoding.EncodeToString([]byte(contentsOf(t, filepath.Join(dir, name))))
	}
	s.values = map[string]string{"password": guardPassword, "dir": dir, "app": app.Listener.Addr().String(), "stuck": stuck,
		"bucket": startBucket(t).url, "certificate": file("mail.crt"), "key": file("mail.key"),
		"ldap": jsonText(directory.Settings()), "ldap_password": slapdtest.Password,
		"acme": acme.Directory, "acme_roots": jsonText(acme.Roots),
		"oidc": fmt.Sprintf(`"issuer":%q,"ca":%s,"client_id":%q,"client_secret":%q`, s.idp.Issuer, jsonText(s.idp.CA), oidctest.ClientID, oidctest.ClientSecret)}
	s.describeMethods()
	return s
}

func jsonText(v any) string {
	raw, _ := json.Marshal(v) // strings and maps of them always encode
	return string(raw)
}

func (s *retrySite) describeMethods() {
	var api struct {
		Paths map[string]struct{ Post describedMethod }
	}
	if err := s.admin(0, "openapi", admin.Empty{}, &api); err != nil {
		s.t.Fatal(err)
	}
	s.methods = map[string]describedMethod{}
	for path, p := range api.Paths {
		s.methods[strings.TrimPrefix(path, "/")] = p.Post
	}
}

func (s *retrySite) beginRound() {
	for i, n := range s.Nodes {
		s.until(n.Name+" sees all nodes ready", func() bool {
			status, ok := s.statusOf(i)
			for _, m := range status.Members {
				ok = ok && m.Alive
			}
			return ok && (status.Drained || status.Ready && answers(n.HTTPS))
		})
	}
	s.pending, s.lead = nil, s.leader()
	s.values["leader"] = s.Nodes[s.lead].Name
}

// apiAnswer is a response of the admin API. As in admin.Client, a refused connection counts as 503
// and a broken one as 504.
type apiAnswer struct {
	status int
	body   string
}

func (a apiAnswer) String() string {
	return fmt.Sprintf("%d %.1500s", a.status, strings.TrimSpace(a.body))
}

func (a apiAnswer) isTemporary() bool {
	return a.status == http.StatusAccepted || a.status == http.StatusServiceUnavailable || a.status == http.StatusGatewayTimeout
}

// read repeats a request until its answer is final.
func (s *retrySite) read(node int, method, request string) apiAnswer {
	for p := newPoller(s.t); ; {
		if answer := s.request(node, method, request); !answer.isTemporary() || !p.pause() {
			return answer
		}
	}
}

func (s *retrySite) request(node int, method, request string) apiAnswer {
	r, err := s.newRequest(node, method, request)
	if err != nil {
		return apiAnswer{body: err.Error()}
	}
	res, err := s.web.Do(r)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return apiAnswer{http.StatusServiceUnavailable, err.Error()}
	} else if err != nil {
		return apiAnswer{http.StatusGatewayTimeout, err.Error()}
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return apiAnswer{http.StatusGatewayTimeout, err.Error()}
	}
	if method == "node.remove" && bytes.Contains(body, []byte(`"done":false`)) {
		res.StatusCode = http.StatusAccepted // only the leader knows of the request, so clients repeat it until it is done
	}
	return apiAnswer{res.StatusCode, string(body)}
}

// newRequest calls as the node's machine, except for the methods that only an auditor may call.
func (s *retrySite) newRequest(node int, method, request string) (*http.Request, error) {
	token, tokenErr := os.ReadFile(filepath.Join(s.dataDir(node), admin.TokenFile))
	url, header := "http://"+s.Nodes[node].Admin+"/v1/", bearer(string(bytes.TrimSpace(token)))
	if s.methods[method].Audience == "auditor" {
		url, header = "https://"+s.Nodes[node].HTTPS+"/admin/v1/", maps.Clone(s.session)
	}
	header.Set("Content-Type", "application/json")
	if method == "import.message" {
		header.Set("Content-Type", "application/octet-stream")
		header.Set(admin.RequestHeader, request)
		request = string(simpleMessage("imported"))
	}
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, url+method, strings.NewReader(request))
	if err == nil {
		r.Header = header
	}
	return r, cmp.Or(tokenErr, err)
}
