package main

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
)

// The hashes are so expensive that the last logins wait longer than a read barrier may take.
func TestSimultaneousLoginsOnEveryProtocol(t *testing.T) {
	clustertest.OnlyLong(t, "keeps two cores busy for several seconds")
	s := newGuardSite(t)
	s.set("auth.remember_logins", "0s")
	s.set("auth.argon2_passes", "16")
	user := dev.Account{Address: "slow@example.test", Password: guardPassword}
	s.account(user.Address, nil)
	await(t, "the node to use the new costs", func() bool {
		s.at(t, 0).good(guardPassword+"\n", "account", "passwd", user.Address)
		return strings.Contains(s.at(t, 0).good("", "account", "export", "--hashes"), ",t=16,")
	})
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
	// Two hashes run at a time, so the rush takes about six seconds on a machine of any speed.
	began := time.Now()
	if err := logins["IMAP"](); err != nil {
		t.Fatal(err)
	}
	protocols := slices.Collect(maps.Keys(logins))
	var all sync.WaitGroup
	for i := range min(max(int(12*time.Second/time.Since(began)), len(protocols)), 12*len(protocols)) {
		protocol := protocols[i%len(protocols)]
		all.Go(func() {
			if err := logins[protocol](); err != nil {
				t.Errorf("%s: %v", protocol, err)
			}
		})
	}
	all.Wait()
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
