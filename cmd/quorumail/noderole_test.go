package main

import (
	"net"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/quorumail/quorumail/ops/config"
)

func TestAWitnessAndAStoreNodeSwapRoles(t *testing.T) {
	sink := newSink(t)
	c := startWitnessCluster(t, elsewhere(t, sink, "elsewhere.test"))
	c.fill(t, 0, 8)
	want := fetchAll(t, login(t, c.Nodes[0].IMAP, c.Accounts[0]))
	sink.setBusy("elsewhere.test", true)
	c.sendsElsewhere([]string{"waits"}, func(int) int { return 1 })
	mentions(t, c.fails(0, "node", "role", "n2", "witness"), "two other store nodes must hold all mail")

	third, err := config.Load(c.configOf(2))
	if err != nil {
		t.Fatal(err)
	}
	taken, err := net.Listen("tcp", third.Listeners.IMAP)
	if err != nil {
		t.Fatal(err)
	}
	mentions(t, c.fails(0, "node", "role", "n3", "store"), "listeners.imap")
	if err := taken.Close(); err != nil {
		t.Fatal(err)
	}
	mentions(t, c.command(0, "node", "role", "n3", "store"), "n3 is a store node")
	mentions(t, c.command(1, "node", "role", "n2", "witness"), "n2 is a witness")

	if got := c.memberRoles(0); !slices.Equal(got, []string{"n1 store", "n2 witness", "n3 store"}) {
		t.Errorf("members: %v", got)
	}
	if _, err := os.Stat(filepath.Join(c.dir, "n2", "data", "search")); !os.IsNotExist(err) || answers(c.Nodes[1].SMTP) {
		t.Errorf("the new witness has a search index (%v) or an SMTP port", err)
	}
	sink.setBusy("elsewhere.test", false)
	c.command(0, "queue", "flush")
	c.cameOnce(sink, []string{"waits"})
	c.check()

	c.takeDown(0, syscall.SIGKILL)
	c.until("n3 leads", func() bool { st, ok := c.statusOf(2); return ok && st.State == "leader" && st.Ready })
	equalMessages(t, fetchAll(t, login(t, third.Listeners.IMAP, c.Accounts[0])), want)
}
