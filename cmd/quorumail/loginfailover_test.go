package main

import (
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/ops/dev"
)

func TestFailoverNeedsNoHashesOrFullHandshakes(t *testing.T) {
	c := startCluster(t, 3, 0)
	s := &guardSite{devCluster: c, t: t}
	awaitDigests := func(want int, nodes ...int) {
		t.Helper()
		for _, i := range nodes {
			await(t, fmt.Sprintf("%d digests on node %d", want, i), func() bool {
				n, err := tryFigure(c.Nodes[i].Metrics, "quorumail_directory_shared_passwords")
				return err == nil && int(n) == want && c.readyz(i)
			})
		}
	}
	wantHashes := func(node, want int) {
		t.Helper()
		if got := figure(t, c.Nodes[node], "quorumail_directory_password_hashes_total"); int(got) != want {
			t.Fatalf("node %d has computed %v hashes, want %d", node, got, want)
		}
	}
	wantLogin := func(node int, a dev.Account, want bool) {
		t.Helper()
		var err error
		await(t, "a quorum", func() bool {
			err = loginOver("imap", c.Nodes[node], a)
			return err == nil || !strings.Contains(err.Error(), "UNAVAILABLE")
		})
		if (err == nil) != want {
			t.Fatalf("login of %s on node %d: %v", a.Address, node, err)
		}
	}

	user := s.account("mover@example.test", nil)
	wantLogin(2, user, true)
	s.must("account.set", fields{"address": user.Address, "quota_bytes": 1 << 30}) // ends no session
	app := s.must("account.app-password.add", fields{"address": user.Address, "label": "phone"})
	awaitDigests(1, 0, 1)
	for _, move := range [][2]int{{2, 1}, {1, 2}} { // the second move is to a node that has restarted
		from, to := move[0], move[1]
		for _, address := range []string{c.Nodes[to].IMAPS, c.Nodes[to].POP3S, c.Nodes[to].Submissions, c.Nodes[to].LDAPS, c.Nodes[to].HTTPS, c.Nodes[to].DNSTLS} {
			await(t, "another node's ticket to be valid at "+address, func() bool { return resumesTLS(c.Nodes[from].IMAPS, address) })
		}
		c.kill(from)
		wantLogin(to, user, true)
		wantLogin(to, dev.Account{Address: user.Address, Password: app.Text("password")}, true)
		if err := loginOverOtherProtocols(c.Nodes[to], user); err != nil {
			t.Fatal(err)
		}
		wantHashes(to, 0)
		c.restart(from)
		awaitDigests(1, from)
	}
	wantLogin(1, dev.Account{Address: user.Address, Password: "a wrong password"}, false)
	wantHashes(1, 1)

	for name, revoke := range map[string]func(address string){
		"changed":   func(a string) { s.must("account.passwd", fields{"address": a, "password": "another password"}) },
		"suspended": func(a string) { s.must("account.set", fields{"address": a, "suspended": true}) },
		"secured":   func(a string) { s.must("account.secure", fields{"address": a}) },
		"recreated": func(a string) {
			s.must("account.remove", fields{"address": a})
			s.account(a, fields{"password": "another password"})
		},
	} {
		a := s.account(name+"@example.test", nil)
		wantLogin(0, a, true)
		awaitDigests(2, 0, 1, 2)
		revoke(a.Address)
		wantLogin(2, a, false)
		awaitDigests(1, 0, 1, 2)
	}

	c.command(0, "account", "2fa", "require", user.Address, "--grace-days", "0")
	awaitDigests(0, 0, 1, 2)
	wantLogin(2, user, false)

	last := s.account("last@example.test", nil)
	wantLogin(0, last, true)
	s.set("auth.share_cache", "no")
	wantLogin(1, last, true)
	wantHashes(1, 2)
	awaitDigests(0, 0, 1, 2)
}

// resumesTLS reports whether a ticket from an IMAPS port is accepted at another address.
func resumesTLS(imaps, other string) bool {
	config := &tls.Config{InsecureSkipVerify: true, ServerName: "localhost", ClientSessionCache: tls.NewLRUClientSessionCache(1)}
	first, err := tls.Dial("tcp", imaps, config)
	if err != nil {
		return false
	}
	defer first.Close()
	if _, err := io.CopyN(io.Discard, first, 1); err != nil { // the ticket precedes the greeting
		return false
	}
	second, err := tls.Dial("tcp", other, config)
	if err != nil {
		return false
	}
	defer second.Close()
	return second.ConnectionState().DidResume
}

func loginOverOtherProtocols(n dev.Node, a dev.Account) error {
	book, err := ldap.DialURL("ldap://" + n.LDAP)
	if err != nil {
		return err
	}
	defer book.Close()
	web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	plain := base64.StdEncoding.EncodeToString([]byte("\x00" + a.Address + "\x00" + a.Password))
	return errors.Join(book.Bind(a.Address, a.Password), loginOver("smtp", n, a),
		lastReply(n.POP3, "+OK", "AUTH PLAIN "+plain, "+OK", "-ERR [IN-USE]"),
		lastReply(n.ManageSieve, "OK", `AUTHENTICATE "PLAIN" "`+plain+`"`, "OK"),
		httpOK(web.Get("https://"+a.Address+":"+a.Password+"@"+n.HTTPS+"/.well-known/jmap")))
}
