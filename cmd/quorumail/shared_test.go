package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
)

// TestAcrossNodes runs the tests that write at one node and read at another on one cluster. Each
// has a domain of its own. A test belongs here if it stops no node, changes no setting, and counts
// nothing outside its domain.
func TestAcrossNodes(t *testing.T) {
	remote := newSink(t)
	c := startClusterWith(t, 3, 0, elsewhere(t, remote, "elsewhere.test"))
	for _, test := range []struct {
		name     string
		accounts int
		run      func(*testing.T, *devCluster)
	}{
		{"account administration", 0, accountsAreAdministeredAtAnyNode},
		{"remote delivery", 2, func(t *testing.T, c *devCluster) { mailLeavesAndComesBack(t, c, remote) }},
		{"full group member", 2, fullGroupMemberGetsTheCopyLater},
		{"real clients", 2, realClientsSendAndRead},
		{"neomutt", 2, neomuttWorksBesideOtherClients},
		{"offlineimap", 1, offlineIMAPWorksBesideOtherClients},
		{"POP3 clients", len(popTools), pop3ClientsFetchEachMessageOnce},
		{"corpus by IMAP", 2, corpusComesBackByIMAP},
		{"corpus by POP3", 2, corpusComesBackByPOP3},
		{"corpus by real clients", 5, corpusComesBackByRealClients},
		{"many messages", 1, manyMessagesComeBack},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.run(t, c.inDomain(t, strings.ToLower(strings.ReplaceAll(test.name, " ", "-"))+".test", test.accounts))
		})
	}
	c.check()
}

// inDomain adds a domain with empty accounts, and returns a view of the cluster for t whose
// Accounts are those.
func (c *devCluster) inDomain(t *testing.T, domain string, accounts int) *devCluster {
	t.Helper()
	view := *c
	view.t, view.domain, view.Accounts = t, domain, nil
	view.command(0, "domain", "add", domain)
	for i := range accounts {
		a := dev.Account{Address: fmt.Sprintf("u%d@%s", i, domain), Password: guardPassword}
		if err := view.admin(0, "account.add", admin.AccountRequest{Address: a.Address, Password: a.Password}, nil); err != nil {
			t.Fatal(err)
		}
		view.Accounts = append(view.Accounts, a)
	}
	return &view
}
