package imapd

import (
	"context"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/carry"
	"github.com/quorumail/quorumail/store"
)

// resumingListener takes its connections for those of a front end that shows a bookmark.
type resumingListener struct {
	net.Listener
	bookmark []byte
}

func (l resumingListener) Accept() (net.Conn, error) {
	line, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	open := carry.Open{Client: netip.MustParseAddrPort("127.0.0.1:1"), Greeted: true, State: l.bookmark}
	c := carry.NewConn(line, open, func(state []byte) []byte { return state })
	go c.Finish()
	return c, nil
}

// carrySession runs one command at a new server, and returns its output and the last bookmark.
func carrySession(t *testing.T, cfg Config, bookmark []byte, command string) (heard string, last []byte) {
	srv, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- srv.Serve(ctx, resumingListener{l, bookmark}) }()
	defer func() { cancel(); <-done }()
	line, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer line.Close()
	_ = carry.WriteData(line, []byte(command+"\r\n"))
	_ = carry.Write(line, carry.KindEnd)
	for frames := (carry.Reader{From: line}); ; {
		kind, data, err := frames.Next()
		if err != nil || kind == carry.KindEnd {
			return heard, last
		}
		if kind == carry.KindRest {
			_, state, rest, _ := carry.ParseRest(data)
			last, data = append([]byte{}, state...), rest
		}
		heard += string(data)
	}
}

func TestBookmarksEnd(t *testing.T) {
	cfg, issued := startServer(t, func(*Config) {}).srv.cfg, time.Now()
	cfg.Credentials = func(store.AccountID) (string, error) { return "1", nil }
	cfg.Now = func() time.Time { return issued }
	_, dated := carrySession(t, cfg, nil, "a LOGIN an@example.test secret")
	undated := regexp.MustCompile(`,"IssuedUnix":\d+`).ReplaceAll(dated, nil)
	for _, c := range []struct {
		name              string
		bookmark          []byte
		age               time.Duration
		credentials       string
		upgraded, resumes bool
	}{
		{name: "silent up to the idle timeout", bookmark: dated, age: 31 * time.Minute, credentials: "1", upgraded: true, resumes: true},
		{name: "expired", bookmark: dated, age: time.Hour, credentials: "1"},
		{name: "credentials changed", bookmark: dated, credentials: "2"},
		{name: "of an old node during the upgrade", bookmark: undated, credentials: "1", resumes: true},
		{name: "of an old node after the upgrade", bookmark: undated, credentials: "1", upgraded: true},
	} {
		cfg.Now = func() time.Time { return issued.Add(c.age) }
		cfg.Credentials = func(store.AccountID) (string, error) { return c.credentials, nil }
		cfg.RequireDatedBookmarks = func() bool { return c.upgraded }
		heard, _ := carrySession(t, cfg, c.bookmark, "b STATUS INBOX (MESSAGES)")
		if strings.Contains(heard, "b OK") != c.resumes || strings.Contains(heard, "* BYE") == c.resumes {
			t.Errorf("%s: resumes should be %v, but the server said %q", c.name, c.resumes, heard)
		}
	}
}
