package main

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// A login succeeds even if it waits longer for its password hash than a read barrier may take.
func TestSimultaneousLoginsOnEveryProtocol(t *testing.T) {
	clustertest.OnlyLong(t, "keeps two cores busy for several seconds")
	s := newGuardSite(t)
	s.set("auth.remember_logins", "0s")
	user := s.account("slow@example.test", nil)
	plain := base64.StdEncoding.EncodeToString([]byte("\x00" + user.Address + "\x00" + user.Password))
	logins := map[string]func() error{
		"IMAP":        func() error { return loginOver("imap", s.node, user) },
		"SMTP":        func() error { return loginOver("smtp", s.node, user) },
		"POP3":        func() error { return lastReply(s.node.POP3, "+OK", "AUTH PLAIN "+plain, "+OK", "-ERR [IN-USE]") },
		"ManageSieve": func() error { return lastReply(s.node.ManageSieve, "OK", `AUTHENTICATE "PLAIN" "`+plain+`"`, "OK") },
		"LDAP": func() error {
			c, err := ldap.DialURL("ldap://" + s.node.LDAP)
			if err != nil {
				return err
			}
			defer c.Close()
			return c.Bind(user.Address, user.Password)
		},
		"JMAP": func() error {
			return httpOK(s.web.Get("https://" + user.Address + ":" + user.Password + "@" + s.node.HTTPS + "/.well-known/jmap"))
		},
		"webmail": func() error {
			body := fmt.Sprintf(`{"address": %q, "password": %q}`, user.Address, user.Password)
			return httpOK(s.web.Post("https://"+s.node.HTTPS+"/auth/login", "application/json", strings.NewReader(body)))
		},
	}
	release := s.fillHashQueue()
	var released atomic.Bool
	var all sync.WaitGroup
	for protocol, login := range logins {
		for range 8 {
			all.Go(func() {
				if err := login(); err != nil {
					t.Errorf("%s: %v", protocol, err)
				} else if !released.Load() {
					t.Errorf("%s: the login did not wait in the queue", protocol)
				}
			})
		}
	}
	time.Sleep(6 * time.Second) // outlasts the timeout of a login's read barrier
	released.Store(true)
	release()
	all.Wait()
}

// fillHashQueue queues expensive logins of unknown users until release cancels them. The queue
// serves user names in turn, so a later login waits for all of them. Because they are cancelled
// rather than completed, the length of that wait does not depend on the machine's load.
func (s *guardSite) fillHashQueue() (release func()) {
	const clients, requested = 400, "quorumail_directory_password_hashes_total"
	s.set("web.max_connections_per_address", fmt.Sprint(2*clients))
	s.set("auth.argon2_passes", "16")
	probe := s.account("probe@example.test", nil)
	await(s.t, "the node to use the new costs", func() bool {
		s.at(s.t, 0).good(guardPassword+"\n", "account", "passwd", probe.Address)
		return strings.Contains(s.at(s.t, 0).good("", "account", "export", "--hashes"), ",t=16,")
	})
	before := figure(s.t, s.node, requested)
	ctx, cancel := context.WithCancel(s.t.Context())
	var all sync.WaitGroup
	s.t.Cleanup(all.Wait)
	for client := range clients {
		all.Go(func() {
			for attempt := 0; ctx.Err() == nil; attempt++ {
				req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+s.node.HTTPS+"/.well-known/jmap", nil)
				req.SetBasicAuth(fmt.Sprintf("unknown%d.%d@example.test", client, attempt), guardPassword)
				_ = httpOK(s.web.Do(req)) // refused or cancelled
			}
		})
	}
	await(s.t, "the queue to fill", func() bool { return figure(s.t, s.node, requested) >= before+clients })
	return cancel
}

// lastReply sends a command after the greeting, and expects a reply that begins like one of want.
func lastReply(address, greeting, command string, want ...string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	r := bufio.NewReader(conn)
	if err := converse(conn, r, [][2]string{{"", greeting}}); err != nil {
		return err
	}
	fmt.Fprintf(conn, "%s\r\n", command)
	reply, err := r.ReadString('\n')
	for _, prefix := range want {
		if strings.HasPrefix(reply, prefix) {
			return nil
		}
	}
	return fmt.Errorf("reply %q, error %v", reply, err)
}

func httpOK(res *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("status %s", res.Status)
	}
	return nil
}
