package main

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/dev"
)

// BenchmarkIndexAfterBurst delivers 30,000 messages (QUORUMAIL_MESSAGES) to three nodes as fast as
// it can. It reports the seconds from the last message until every node's metrics say that its
// index is complete. Two figures do not depend on these metrics: the seconds until the nodes stop
// using CPU time, and the time of a search that no message matches.
func BenchmarkIndexAfterBurst(b *testing.B) {
	total := 30_000
	if n, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		total = n
	}
	for _, tt := range []struct{ kib, mailboxes int }{{2, 1}, {20, 1}, {20, 16}} {
		b.Run(fmt.Sprintf("KiB=%d/mailboxes=%d", tt.kib, tt.mailboxes), func(b *testing.B) {
			c := startCluster(b, 3, 16)
			o := bench.Options{Accounts: c.benchAccounts()[:tt.mailboxes], Clients: 64, SizeBytes: tt.kib << 10, Messages: total}
			o.SMTP, o.IMAP = c.mailPorts()
			r, err := bench.Run(b.Context(), o)
			if err != nil {
				b.Fatal(err)
			}
			last := time.Now()
			b.ReportMetric(figure(b, c.Nodes[0], "quorumail_search_waiting"), "waiting-after-burst")
			for _, n := range c.Nodes {
				awaitIndex(b, n, total)
			}
			b.ReportMetric(time.Since(last).Seconds(), "s-until-complete")
			b.ReportMetric(c.awaitLowCPU(b).Sub(last).Seconds(), "s-until-idle")
			var slowest time.Duration
			for _, n := range c.Nodes {
				slowest = max(slowest, timeTextSearch(b, n, c.Accounts[0]))
			}
			b.ReportMetric(float64(slowest.Milliseconds()), "search-ms")
			b.ReportMetric(r.PerSecond, "delivered/s")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// awaitIndex waits until no message is waiting on a node, and checks that all were indexed.
func awaitIndex(b *testing.B, n dev.Node, messages int) {
	for deadline := time.Now().Add(10 * time.Minute); figure(b, n, "quorumail_search_waiting") > 0; task.Sleep(b.Context(), 200*time.Millisecond) {
		if time.Now().After(deadline) {
			b.Fatalf("the index of %s is still not complete", n.Name)
		}
	}
	if indexed := figure(b, n, "quorumail_search_indexed_total"); int(indexed) != messages {
		b.Fatalf("no message is waiting on %s, but %v of %d are indexed", n.Name, indexed, messages)
	}
}

// awaitLowCPU returns the start of the first second in which all nodes used less than 0.2 cores.
func (c *devCluster) awaitLowCPU(b *testing.B) time.Time {
	used := func() float64 {
		s, err := c.spent(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		return s.CPUSeconds
	}
	for range 300 {
		start, before := time.Now(), used()
		if task.Sleep(b.Context(), time.Second); used()-before < 0.2 {
			return start
		}
	}
	b.Fatal("the nodes do not become idle")
	return time.Time{}
}

func timeTextSearch(b *testing.B, n dev.Node, a dev.Account) time.Duration {
	client, err := imapclient.DialInsecure(n.IMAP, nil)
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	if err := client.Login(a.Address, a.Password).Wait(); err != nil {
		b.Fatal(err)
	}
	if _, err := client.Select("INBOX", nil).Wait(); err != nil {
		b.Fatal(err)
	}
	start := time.Now()
	found, err := client.Search(&imap.SearchCriteria{Text: []string{"occursinnomessage"}}, nil).Wait()
	if err != nil || len(found.AllSeqNums()) > 0 {
		b.Fatalf("search on %s: %v, %v", n.Name, found, err)
	}
	return time.Since(start)
}
