package ldapsource

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/ops/internal/logincache"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// countBinds returns the URL of a proxy that counts connections. Each has exactly one bind.
func countBinds(s *site, server *slapdtest.Server, binds *atomic.Int32) string {
	_, address, _ := strings.Cut(server.URL, "//")
	host, _, _ := net.SplitHostPort(address)
	l, err := net.Listen("tcp", host+":0")
	s.must(err)
	s.t.Cleanup(func() { l.Close() })
	pipe := func(to, from net.Conn) { _, _ = io.Copy(to, from); to.Close() } // either side may hang up
	go func() {
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			binds.Add(1)
			if out, err := net.Dial("tcp", address); err == nil {
				go pipe(in, out)
				go pipe(out, in)
			}
		}
	}()
	return "ldap://" + l.Addr().String()
}

func TestFailoverNeedsNoBindsAndProlongsNoPassword(t *testing.T) {
	var names, users []string
	for i := range 8 {
		names = append(names, fmt.Sprint("u", i))
		users = append(users, user(names[i]))
	}
	server, s := slapdtest.Start(t, users...), newSite(t)
	var binds atomic.Int32
	s.report(s.Add(s.ctx, request(server, "url", countBinds(s, server, &binds))))
	nodes := map[cluster.ServerID]*logincache.Cache{}
	for self, other := range map[cluster.ServerID]cluster.ServerID{"a": "b", "b": "a"} {
		nodes[self] = logincache.New(logincache.Config{Self: self, Peers: func() []cluster.ServerID { return []cluster.ServerID{other} },
			Enabled: func() bool { return true }, Leaving: func() bool { return false }, OnSize: func(float64) {},
			Barrier: s.ReadBarrier, Current: s.local.AdmitsClients, Now: s.cfg.Now,
			Call: func(ctx context.Context, to cluster.ServerID, _ string, req []byte) ([]byte, error) {
				if nodes[to] == nil {
					return nil, errors.New("killed")
				}
				return nodes[to].Answer(ctx, self, req)
			}})
	}
	sessions := map[store.AccountID]bool{}
	idle := func(node cluster.ServerID, d time.Duration) {
		for range d / time.Minute {
			s.now = s.now.Add(time.Minute)
			nodes[node].Share(s.ctx, func() map[store.AccountID]bool { return sessions })
		}
	}
	// bindsOf logs users in without a hasher, so that any slow hash fails the test.
	bindsOf := func(names ...string) int32 {
		before, v := binds.Load(), s.View()
		defer v.Close()
		for _, name := range names {
			a, err := v.AccountByAddress(name + at)
			s.must(err)
			_, err = s.CheckPassword(s.ctx, (*sasl.Hasher)(nil), a, nil, name+"-secret")
			s.must(err)
		}
		return binds.Load() - before
	}
	s.cfg.Shared = nodes["a"]
	for _, name := range names {
		s.must(s.logIn(name, name+"-secret"))
		sessions[s.account(name).ID] = true
	}
	idle("a", 5*time.Hour)

	s.restart()
	s.cfg.Shared = nodes["b"]
	if n := bindsOf("u0"); n != 2 {
		t.Errorf("%d binds while the first node is up, want the service account's and the user's", n)
	}
	delete(nodes, "a")
	server.Replace("u1", "userPassword", "another")
	idle("b", time.Minute)
	if n := bindsOf(names[2:]...); n != 0 {
		t.Errorf("%d binds in a failover", n)
	}
	s.refused(s.logIn("u1", "u1-secret"), store.ErrDenied, "wrong password")
	s.refused(s.logIn("u0", "guess"), store.ErrDenied, "wrong password")

	// No sync runs, and a late login must not add to the age of the reading.
	server.Replace("u2", "userPassword", "another")
	server.Replace("u3", "pwdAccountLockedTime", "000001010000Z")
	server.Change("u4", "changetype: delete")
	s.now = s.now.Add(trustAccepted - time.Second)
	bindsOf("u2")
	s.now = s.now.Add(time.Second)
	for name, why := range map[string]string{"u2": "wrong password", "u3": "disabled", "u4": "no such user"} {
		s.refused(s.logIn(name, name+"-secret"), store.ErrDenied, why)
	}

	idle("b", logincache.Lease)
	if n := bindsOf("u7"); n != 1 {
		t.Errorf("%d binds after the failover, want 1", n)
	}
}
