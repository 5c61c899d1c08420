package node

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/oidctest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/spamsetup"
	"github.com/quorumail/quorumail/queue/route/routetest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
)

// model drives a whole node in this process through its listeners, and reads its state directly.
type model struct {
	t        *testing.T
	node     *node
	root     *admin.Client
	https    *http.Client
	idp      *oidctest.Provider
	closed   string // the address of a server that closes every connection
	declared map[string]record.Declaration
	logins   map[store.AccountID]*modelLogin
	existed  map[scope.Scope]bool
	created  map[scope.Scope]int   // how often
	granted  map[modelGrant]string // all grants that operations have led to
	filled   map[string]bool       // the kinds that have had records
	number   int                   // of the current operation
	history  []string              // the requests so far, with their errors
}

// sure returns the value of a call that fails only if the test itself is broken.
func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func startModel(t *testing.T) *model {
	t.Setenv(spamsetup.ScannersVariable, "") // ignore the scanners of this machine
	dir := sure(os.MkdirTemp("", "model"))   // short enough for a socket
	t.Cleanup(func() { os.RemoveAll(dir) })
	m := &model{t: t, idp: oidctest.New(t, time.Now), closed: serveClosing(t), node: serveWholeNode(t, dir),
		declared: map[string]record.Declaration{}, logins: map[store.AccountID]*modelLogin{},
		existed: map[scope.Scope]bool{}, created: map[scope.Scope]int{}, granted: map[modelGrant]string{}, filled: map[string]bool{}}
	for _, table := range tables() {
		m.declared[table.Declaration().Kind] = table.Declaration()
	}
	cfg, roots := m.node.cfg, x509.NewCertPool()
	m.root = admin.NewClient(cfg.Listeners.AdminSocket, "")
	m.await("the node is ready", func() bool {
		var status admin.Status
		return m.root.Call(t.Context(), "status", admin.Empty{}, &status) == nil && status.Ready
	})
	roots.AppendCertsFromPEM(sure(os.ReadFile(filepath.Join(cfg.DataDir, "ca.pem"))))
	m.https = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: cfg.Hostname}}}
	t.Cleanup(m.logHistory)
	for name, value := range map[string]string{"backup.schedule": "off", "fetch.enabled": "yes", "fetch.private_servers": m.closed,
		"archive.enabled": "yes", "web.password_recovery": "yes",
		"auth.argon2_memory": "8MiB", "auth.argon2_passes": "1", "auth.scram_iterations": "4096"} {
		m.must("set", `{"name":%q,"value":%q}`, name, value)
	}
	m.must("route.set", `{"domain":"far.test","kind":"smarthost","hosts":%q}`, m.closed)
	m.must("policy.add", `{"id":"hold","action":"hold","field":"subject","pattern":"held"}`)
	return m
}

func serveWholeNode(t *testing.T, dir string) *node {
	// With these set, the node does not tune the collector for all later tests of the process.
	t.Setenv("GOGC", "100")
	t.Setenv("GOMEMLIMIT", "off")
	cfg, logger := sure(config.Load(writeModelConfig(t, dir))), slog.Default()
	opened, ended := make(chan *node, 1), make(chan error, 1)
	go func() {
		defer close(ended)
		ended <- serveOn(t.Context(), platform{opened: func(n *node) { opened <- n }}, cfg, Options{Init: true, Version: "test"})
	}()
	t.Cleanup(func() { <-ended; slog.SetDefault(logger) })
	select {
	case n := <-opened:
		return n
	case err := <-ended:
		t.Fatalf("the node has ended: %v", err)
		return nil
	}
}

func writeModelConfig(t *testing.T, dir string) string {
	args := []any{dir, routetest.Serve(t, routetest.New())}
	// At 127.0.0.1 another test could take a port before the node does.
	host := fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(250), rand.IntN(256), 1+rand.IntN(250))
	for range 6 {
		l := sure(net.Listen("tcp", host+":0"))
		defer l.Close()
		args = append(args, l.Addr().String())
	}
	path := filepath.Join(dir, "node.toml")
	return sure(path, os.WriteFile(path, fmt.Appendf(nil, string(sure(os.ReadFile("testdata/model.toml"))), args...), 0o600))
}

func serveClosing(t *testing.T) string {
	l := sure(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func (m *model) ok(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *model) await(what string, done func() bool) {
	m.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !done(); time.Sleep(10 * time.Millisecond) { // the admin API can only be polled
		if time.Now().After(deadline) {
			m.t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// logHistory shows the last requests of a failed test, and with -v all of them.
func (m *model) logHistory() {
	for i, line := range m.history {
		if m.t.Failed() && (testing.Verbose() || i >= len(m.history)-30) {
			m.t.Log(line)
		}
	}
}
