package main

import (
	"testing"

	"github.com/quorumail/quorumail/ops/bench"
)

func TestNodesShareIndexingAndSurviveTheIndexer(t *testing.T) {
	const messages = 30
	c := startCluster(t, 3, 3)
	accounts := c.benchAccounts()
	smtp, imap := c.mailPorts()
	deliver := func(seed uint64) {
		mail := bench.Prepare(messages, func(n int) bench.Mail { return bench.Mix(seed, n, accounts[n%len(accounts)].Address) })
		if _, err := bench.Run(t.Context(), bench.Options{Accounts: accounts, SMTP: smtp[:1], IMAP: imap[:1], Clients: 2, Mail: mail}); err != nil {
			t.Fatal(err)
		}
	}
	deliver(1)
	copied := 0.0
	for i, n := range c.Nodes {
		c.untilIndexed(i, messages)
		copied += figure(t, n, "quorumail_search_copied_total")
	}
	// On an overloaded machine, nodes read some messages themselves.
	if t.Logf("%v of %d copies came from another node", copied, 2*messages); copied == 0 {
		t.Error("every node read every message")
	}
	deliver(2)
	c.kill(2)
	for i := range 2 {
		c.untilIndexed(i, 2*messages)
	}
}
