package imapd

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
)

// farListener makes its clients come from one address that is not this host's.
type farListener struct{ net.Listener }

func (l farListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return farConn{c}, err
}

type farConn struct{ net.Conn }

func (farConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 1} }

// serveFar makes the server listen for clients from afar, too, who speak TLS from the start, and returns what connects one.
func (ts *testServer) serveFar() (dial func() (*client, error)) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		ts.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(ts.t.Context())
	done := make(chan error, 1)
	go func() { done <- ts.srv.Serve(ctx, tls.NewListener(farListener{l}, ts.srv.cfg.TLS)) }()
	ts.t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			ts.t.Errorf("Serve: %v", err)
		}
	})
	return func() (*client, error) {
		conn, err := tls.Dial("tcp", l.Addr().String(), &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			return nil, err
		}
		ts.t.Cleanup(func() { _ = conn.Close() })
		return &client{ts.t, conn, bufio.NewReader(conn)}, nil
	}
}

// admitted waits until so many connections are open.
func (ts *testServer) admitted(n int) {
	ts.t.Helper()
	open := ts.srv.Open
	for deadline := time.Now().Add(10 * time.Minute); open() != n; <-time.After(time.Millisecond) {
		if time.Now().After(deadline) {
			ts.t.Fatalf("%d connections are open, want %d", open(), n)
		}
	}
}

// An office shares one address: strangers are bounded by it, and who logged in by his own number of sessions.
func TestSessionsAreLimitedByAddressAndByUser(t *testing.T) {
	told := make(chan store.AccountID, 1)
	ts := startServer(t, func(c *Config) {
		c.Counts = func() Counts { return Counts{SessionsPerAddress: 1, SessionsPerUser: 2} }
		c.OnCrowded = func(id store.AccountID, _ netip.Addr) { told <- id }
	})
	dial := ts.serveFar()
	greeted := func() *client {
		c, err := dial()
		must(t, err)
		c.expect("* OK ...")
		return c
	}
	first := greeted()
	first.ok("a LOGIN an@example.test secret")
	greeted().ok("a LOGIN an@example.test secret")
	third := greeted()
	if lines := third.do("a LOGIN an@example.test secret"); !like("a NO [UNAVAILABLE] ...", lines[0]) {
		t.Errorf("the third session of the user: %q", lines)
	}
	if <-told != fakeAccount {
		t.Error("told of another account")
	}
	if _, err := dial(); err == nil {
		t.Error("the third is a stranger still, and another is let in")
	}
	first.ok("b LOGOUT")
	ts.admitted(2)
	third.ok("b LOGIN an@example.test secret")
	greeted()
}

// What a client may send follows the settings of the site, from its next connection on.
func TestLimitsFollowSettings(t *testing.T) {
	var now atomic.Pointer[Counts]
	now.Store(&Counts{CommandsBeforeLogin: 3, LineBytes: 200, LiteralBytes: 10, Depth: 3, SearchDepth: 2, SetRanges: 2, MessageBytes: 19})
	ts := startServer(t, func(c *Config) { c.Counts = func() Counts { return *now.Load() } })
	c := ts.dial()
	c.expect("* OK ...")
	for _, tag := range []string{"a", "b", "c"} {
		c.ok(tag + " NOOP")
	}
	c.send("d NOOP")
	c.expect("* BYE Too many commands before login")
	c.expect("EOF")

	c = ts.login()
	c.ok("s SELECT INBOX")
	for _, tt := range []struct{ says, command, want string }{
		{"a set of two ranges", "UID FETCH 1,3 FLAGS", "a OK ..."},
		{"one of three", "UID FETCH 1,3,5 FLAGS", "a BAD ..."},
		{"two keys in each other", "SEARCH NOT NOT SEEN", "a OK ..."},
		{"three", "SEARCH NOT NOT NOT SEEN", "a BAD ..."},
		{"parentheses elsewhere", `LIST "" (INBOX) RETURN (STATUS (MESSAGES))`, "a OK ..."},
		{"a large literal", "CREATE {11}", "a NO [TOOBIG] ..."},
		{"a large message", "APPEND INBOX {20}", "a NO [TOOBIG] ..."},
		{"one that comes at once is read and thrown away", "APPEND INBOX {20+}\r\na LOGOUT\r\na LOGOUT\r\n", "a NO [TOOBIG] ..."},
	} {
		got := c.do("a " + tt.command)
		if last := got[len(got)-1]; !like(tt.want, last) {
			t.Errorf("%s: %q", tt.says, last)
		}
	}
	c.send("a NOOP " + strings.Repeat("x", 200))
	c.expect("* BYE Command line too long")

	now.Store(&Counts{Idle: 50 * time.Millisecond})
	ts.login().expect("* BYE Idle for too long")
}
