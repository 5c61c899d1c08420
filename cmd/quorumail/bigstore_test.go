package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench/bigstore"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// startBigStore starts a single node with default settings and a generated store. It keeps the node
// below root, and generates the store only if root does not have it from an earlier run.
func startBigStore(t testing.TB, root string, o bigstore.Options) *devCluster {
	t.Helper()
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	name := fmt.Sprintf("%d-accounts%d-probe%d-content%d-seed%d", o.Messages, o.Accounts, o.ProbeMessages, o.Content, o.Seed)
	c := &devCluster{t: t, dir: filepath.Join(root, name), also: fmt.Sprintf("[dns]\nservers = %q\n", routetest.Serve(t, routetest.New()))}
	complete := filepath.Join(c.dir, "complete")
	if _, err := os.Stat(complete); err != nil {
		if err := errors.Join(os.RemoveAll(c.dir), os.MkdirAll(c.dir, 0o700)); err != nil {
			t.Fatal(err)
		}
		c.run(bin, 1, 0)
		c.loadBigStore(o)
		if err := os.WriteFile(complete, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c.run(bin, 1, 0)
	t.Cleanup(c.stopAndShowLogs)
	return c
}

// loadBigStore stops a cluster of one node and fills it. It prints the progress every minute.
func (c *devCluster) loadBigStore(o bigstore.Options) {
	c.t.Helper()
	c.stop()
	cfg, err := config.Load(c.configOf(0))
	if err != nil {
		c.t.Fatal(err)
	}
	began, minutes := time.Now(), 0
	o.Progress = func(loaded int) {
		if now := int(time.Since(began).Minutes()); now > minutes {
			minutes = now
			fmt.Printf("loaded %d of %d messages in %d min\n", loaded, o.Messages, minutes)
		}
	}
	if err := bigstore.Load(c.t.Context(), cfg, o); err != nil {
		c.t.Fatal(err)
	}
	debug.FreeOSMemory() // for the node's page cache
}

func TestNodeServesAGeneratedStore(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real processes; run without -short")
	}
	besideOthers(t)
	o := bigstore.Options{Messages: 200, Accounts: 3}
	c := startBigStore(t, t.TempDir(), o)
	if waiting := figure(t, c.Nodes[0], "quorumail_search_waiting"); waiting > 0 {
		t.Errorf("%v messages are not indexed", waiting)
	}
	if indexed := figure(t, c.Nodes[0], "quorumail_search_indexed_total"); indexed >= float64(o.Messages) {
		t.Errorf("the node has indexed %v messages again", indexed)
	}
	if err := deliver(c.Nodes[0].SMTP, "x@example.net", bigstore.LargeAddress, simpleMessage("new")); err != nil {
		t.Fatal(err)
	}
	c.kill(0)
	c.restart(0)
	client := login(t, c.Nodes[0].IMAP, dev.Account{Address: bigstore.LargeAddress, Password: bigstore.Password})
	if got := len(fetchAll(t, client)); got != o.LargeMessages()+1 {
		t.Errorf("the large folder has %d messages, want %d", got, o.LargeMessages()+1)
	}
	if found, err := client.Search(&imap.SearchCriteria{Body: []string{"regards"}}, nil).Wait(); err != nil || len(found.AllSeqNums()) == 0 {
		t.Errorf("search: %v, %v", found, err)
	}
	if err := c.admin(0, "check", admin.Empty{}, nil); err != nil {
		t.Error(err)
	}
}
