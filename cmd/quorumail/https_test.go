package main

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestSessionOutlivesNodesAndThePortFollowsTheMajority(t *testing.T) {
	c := startCluster(t, 3, 0)
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer browser.CloseIdleConnections()
	status := func(res *http.Response, err error) int {
		if err != nil {
			return 0
		}
		res.Body.Close()
		return res.StatusCode
	}
	gets := func(url string, want int) func() bool {
		return func() bool { return status(browser.Get(url+"jmap/session")) == want }
	}
	an := c.Accounts[0]
	await(t, "a login", func() bool {
		body := fmt.Sprintf(`{"address": %q, "password": %q}`, an.Address, an.Password)
		return status(browser.Post(c.Page+"auth/login", "application/json", strings.NewReader(body))) == 200
	})
	leader := c.leader()
	c.kill(leader)
	await(t, "the session at another node", gets(c.Page, 200))

	c.kill((leader + 1) % 3)
	last := c.Nodes[(leader+2)%3].HTTPS
	await(t, "the node without a majority closes its port", func() bool { return !answers(last) })
	c.restart(leader)
	await(t, "it serves again", gets("https://"+strings.Replace(last, "127.0.0.1", "localhost", 1)+"/", 200))
	c.restart((leader + 1) % 3)

	var had admin.Access
	if err := c.admin(leader, "account.session.end", admin.AccountRequest{Address: an.Address}, &had); err != nil || len(had.Sessions) == 0 {
		t.Fatalf("end the sessions: %+v, %v", had, err)
	}
	await(t, "the session has ended", gets(c.Page, 401))
}
