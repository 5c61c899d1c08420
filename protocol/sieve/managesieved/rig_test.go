package managesieved

import (
	"bufio"
	"context"
	"encoding/base64"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// rig is a server on a real state, with the accounts "an" and "binh", whose password is "secret".
type rig struct {
	*statetest.Alone
	Auth     // SCRAM is tried on the whole program
	t        *testing.T
	server   *Server
	accounts map[string]store.AccountID
	trouble  error // of each change
}

func newRig(t *testing.T, cfg Config) *rig {
	r := &rig{Alone: statetest.New(t), t: t, accounts: map[string]store.AccountID{}}
	for _, name := range []string{"an", "binh"} {
		r.accounts[name] = store.AccountID(r.AddAccount(name + "@example.org"))
	}
	cfg.Scripts, cfg.Auth, cfg.AllowPlainAuth = scripts.New(scripts.Config{Store: r}), r, true
	var err error
	if r.server, err = New(cfg); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rig) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	if r.trouble != nil {
		return nil, r.trouble
	}
	return r.Alone.Propose(ctx, fill)
}

func (r *rig) Authenticate(_ context.Context, _ netip.Addr, user, password string) (Identity, error) {
	switch {
	case user == "slowed":
		return Identity{}, store.ErrTooMany
	case r.accounts[user] == 0 || password != "secret":
		return Identity{}, store.ErrDenied
	}
	return Identity{r.accounts[user], user + "@example.org"}, nil
}

// pipeFrom is a connection in memory that says it comes from an address.
type pipeFrom struct {
	net.Conn
	ip string
}

func (p pipeFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(p.ip)} }

type client struct {
	t    *testing.T
	conn net.Conn
	r    *bufio.Reader
}

func (r *rig) connect(from string) *client {
	ours, theirs := net.Pipe()
	done := make(chan struct{})
	go func() { r.server.ServeConn(r.t.Context(), pipeFrom{theirs, from}); close(done) }()
	r.t.Cleanup(func() { _ = ours.Close(); <-done })
	return &client{r.t, ours, bufio.NewReader(ours)}
}

func (r *rig) greeted() *client {
	c := r.connect("127.0.0.1")
	c.capabilities()
	return c
}

func (r *rig) loggedIn() *client {
	c := r.greeted()
	c.do(plain("an", "secret"), "OK")
	return c
}

func encoded(s string) string { return `"` + base64.StdEncoding.EncodeToString([]byte(s)) + `"` }

func plain(user, password string) string {
	return `AUTHENTICATE "PLAIN" ` + encoded("\x00"+user+"\x00"+password)
}

// do sends a line and expects lines that begin as given.
func (c *client) do(line string, want ...string) {
	c.t.Helper()
	if _, err := io.WriteString(c.conn, line+"\r\n"); err != nil {
		c.t.Fatal(err)
	}
	c.expect(want...)
}

func (c *client) expect(lines ...string) {
	c.t.Helper()
	for _, want := range lines {
		if got, err := c.r.ReadString('\n'); err != nil || !strings.HasPrefix(got, want) {
			c.t.Fatalf("got %q (%v), want %q", got, err, want)
		}
	}
}

func (c *client) ends(lines ...string) {
	c.t.Helper()
	c.expect(lines...)
	if rest, _ := io.ReadAll(c.r); len(rest) > 0 {
		c.t.Fatalf("after the end: %q", rest)
	}
}

// capabilities reads a list of them, which must have the given ones.
func (c *client) capabilities(want ...string) (list string) {
	c.t.Helper()
	for !strings.Contains(list, "\nOK") {
		line, err := c.r.ReadString('\n')
		if list += line; err != nil {
			c.t.Fatal(list, err)
		}
	}
	for _, line := range want {
		if !strings.Contains(list, line+"\r\n") {
			c.t.Errorf("%s is not in\n%s", line, list)
		}
	}
	return list
}
