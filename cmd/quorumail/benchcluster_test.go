package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// contestAccounts is the number of accounts that receive mail in a contest.
const contestAccounts = 16

// clusterContestant is three nodes of this version or of the last release, with default settings.
type clusterContestant struct {
	*devCluster
	baseline bool
	// indexedBefore counts the messages that the nodes had indexed before they were restarted.
	indexedBefore float64
}

func startClusterContestant(b *testing.B, side string, senders *mixSenders) *clusterContestant {
	zone := routetest.New()
	if senders != nil {
		zone = senders.zone
	}
	dns := fmt.Sprintf("[dns]\nservers = %q\n", routetest.Serve(b, zone))
	c := &clusterContestant{baseline: side == sideBaseline}
	if c.baseline {
		c.devCluster = startBaselineCluster(b, 3, contestAccounts, dns)
	} else {
		c.devCluster = startClusterWith(b, 3, contestAccounts, dns)
	}
	if senders != nil {
		c.trustProxy()
		c.untilServing()
	}
	if stored := numberFromEnv("QUORUMAIL_STORED", 0); stored > 0 {
		c.storeMail(b, stored)
	}
	return c
}

func (c *clusterContestant) untilServing() {
	for i := range c.Nodes {
		c.until("the node is ready", func() bool { st, ok := c.statusOf(i); return ok && st.Ready })
	}
}

// benchAccounts leaves out the sample accounts of "quorumail dev", which already have mail.
func (c *clusterContestant) benchAccounts() []bench.Account {
	all := c.devCluster.benchAccounts()
	return all[len(all)-contestAccounts:]
}

// ports orders the nodes so that a single client sends to a follower in the first two rounds and to
// the leader in the third. Left to chance, that would decide the comparison.
func (c *clusterContestant) ports(round int) (smtp, imap []string) {
	smtp, imap = c.mailPorts()
	first := (c.leader() + 2 + round) % len(smtp)
	return slices.Concat(smtp[first:], smtp[:first]), slices.Concat(imap[first:], imap[:first])
}

// spent reads /proc, so that asking costs the nodes nothing.
func (c *clusterContestant) spent(context.Context) (bench.Spent, error) {
	return bench.ProcessesSpent(c.pid(0), c.pid(1), c.pid(2))
}

// sum adds up a metric of all nodes.
func (c *clusterContestant) sum(b *testing.B, metric string) (sum float64) {
	for _, n := range c.Nodes {
		sum += figure(b, n, metric)
	}
	return sum
}

func (c *clusterContestant) indexed(b *testing.B) float64 {
	return c.indexedBefore + c.sum(b, "quorumail_search_indexed_total")/float64(len(c.Nodes))
}

func (c *clusterContestant) finish(b *testing.B, m *cpuMeter, messages int) {
	if !c.baseline {
		m.untilQuiet(func() bool { return c.sum(b, "quorumail_search_waiting") == 0 })
		return
	}
	// The last release pauses its indexing for up to five minutes, and its metric then says that
	// nothing waits. After a restart it indexes within 15 s. The restart is not counted.
	m.untilQuiet(func() bool { return true })
	if c.indexed(b) >= 0.98*float64(messages) {
		return
	}
	c.indexedBefore = c.indexed(b)
	c.configure("")
	c.untilServing()
	m.skip()
	latest := time.Now().Add(16 * time.Second)
	m.untilQuiet(func() bool { return time.Now().After(latest) })
}

func (c *clusterContestant) checkedHeader() []string {
	return []string{"spf=pass", "dkim=pass", "dmarc=pass", "iprev=pass", "X-Spam-"}
}

// profileIfAsked saves CPU profiles of this version's nodes in the directory QUORUMAIL_PROFILES,
// until stop is called. Each file covers 2 s; "go tool pprof" merges the files that it is given.
func profileIfAsked(b *testing.B, server contestant) (stop func()) {
	dir := os.Getenv("QUORUMAIL_PROFILES")
	c, ok := server.(*clusterContestant)
	if dir == "" || !ok || c.baseline {
		return func() {}
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(b.Context())
	var wg sync.WaitGroup
	leader := c.leader()
	for i, n := range c.Nodes {
		role := "follower"
		if i == leader {
			role = "leader"
		}
		wg.Go(func() {
			for part := 0; ctx.Err() == nil; part++ {
				var p admin.Profile
				err := c.admin(i, "profile", admin.ProfileRequest{Kind: "cpu", Seconds: 2}, &p)
				if err == nil {
					name := fmt.Sprintf("%s-%s-%s-%02d.pprof", strings.ReplaceAll(b.Name(), "/", "-"), role, n.Name, part)
					err = os.WriteFile(filepath.Join(dir, name), p.Data, 0o644)
				}
				if err != nil {
					b.Errorf("profile %s: %v", n.Name, err)
					return
				}
			}
		})
	}
	return func() { cancel(); wg.Wait() }
}

// BenchmarkLatencyAtHalfPeak measures the peak rate for messages of 20 KiB from 64 clients. It then
// sends at half that rate for QUORUMAIL_SECONDS (60), on a fixed schedule, and reports the time from
// the scheduled start to the 250. It also reports each node's snapshots and compactions meanwhile.
func BenchmarkLatencyAtHalfPeak(b *testing.B) {
	runOnce(b, sideOurs, func(b *testing.B) map[string]float64 {
		c := startClusterContestant(b, sideOurs, nil)
		o := bench.Options{Accounts: c.benchAccounts(), Clients: 64, SizeBytes: 20 << 10, Seed: 1}
		o.SMTP, o.IMAP = c.ports(0)
		o.Messages = max(o.Clients, numberFromEnv("QUORUMAIL_MESSAGES", 8000))
		peak := mustRun(b, o).PerSecond

		counters := map[string]string{"snapshots/node": "quorumail_raft_snapshots_total", "compactions/node": "quorumail_state_compactions_total"}
		figures := map[string]float64{}
		for unit, metric := range counters {
			figures[unit] = c.sum(b, metric)
		}
		o.Seed, o.PerSecond = 2, peak/2
		o.Messages = max(o.Clients, int(o.PerSecond)*numberFromEnv("QUORUMAIL_SECONDS", 60))
		defer profileIfAsked(b, c)()
		r := mustRun(b, o)
		for unit, metric := range counters {
			figures[unit] = (c.sum(b, metric) - figures[unit]) / float64(len(c.Nodes))
		}
		figures["peak/s"], figures["delivered/s"], figures["p99/p50"] = peak, r.PerSecond, r.AckP99Ms/r.AckP50Ms
		figures["ack-p50-ms"], figures["ack-p99-ms"], figures["ack-max-ms"] = r.AckP50Ms, r.AckP99Ms, r.AckMaxMs
		return figures
	}, reportFigures)
}

func reportFigures(b *testing.B, figures map[string]float64) {
	for unit, v := range figures {
		b.ReportMetric(v, unit)
	}
}
