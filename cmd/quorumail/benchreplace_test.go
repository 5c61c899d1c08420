package main

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench/bigstore"
	"github.com/quorumail/quorumail/ops/config"
)

// BenchmarkReplace grows a node with QUORUMAIL_MESSAGES (a million) into a cluster of three, and then
// replaces a node that has lost its disk, while mail arrives. No step has a time limit.
func BenchmarkReplace(b *testing.B) {
	if os.Getenv("QUORUMAIL_SOAK") == "" {
		b.Skip("takes hours for a million messages: set QUORUMAIL_SOAK=1")
	}
	messages := numberFromEnv("QUORUMAIL_MESSAGES", 1_000_000)
	o := bigstore.Options{Messages: messages, Accounts: bigstore.DefaultAccounts, ProbeMessages: min(5000, messages/100), Seed: 1}
	n := scaleNode{devCluster: startBigStore(b, b.TempDir(), o), messages: messages}
	began := time.Now()
	nodes := map[string]*lone{"second": n.newLone("second"), "third": n.newLone("third")}
	for _, joiner := range nodes {
		var invite admin.InviteResponse
		n.must(n.admin(0, "invite", admin.InviteRequest{ValidMinutes: 240}, &invite))
		joiner.start("--join", invite.Token)
	}
	for name, joiner := range nodes {
		for voter := false; !voter; voter, _, _, _ = n.member(0, name) {
			if len(joiner.done) > 0 || !task.Sleep(b.Context(), time.Second) {
				b.Fatalf("%s has ended", name)
			}
		}
	}
	b.ReportMetric(time.Since(began).Seconds(), "s-to-join")

	nodes["third"].kill()
	n.must(os.RemoveAll(nodes["third"].dir))
	var longest time.Duration
	var sender sync.WaitGroup
	sending, stop := context.WithCancel(b.Context())
	defer sender.Wait()
	defer stop()
	sender.Go(func() { longest = n.deliverEachSecond(sending) })
	began = time.Now()
	fetched := n.replaceMember("third")
	b.ReportMetric(time.Since(began).Seconds(), "s-to-replace")
	stop()
	sender.Wait()
	b.ReportMetric(longest.Seconds(), "s-of-the-slowest-delivery")
	if fetched < float64(messages) {
		b.Errorf("the new node has %v of %d bodies", fetched, messages)
	}
}

// replaceMember returns how many bodies the new node holds when the replacement is complete.
func (n scaleNode) replaceMember(name string) (bodies float64) {
	var r admin.Replacement
	n.must(json.Unmarshal([]byte(n.command(0, "node", "replace", name, "--no-wait", "--json")), &r))
	successor := n.newLone("successor")
	cfg, err := config.Load(successor.config)
	n.must(err)
	successor.start("--join", r.Token)
	n.command(0, "node", "replace", r.Old)
	bodies, err = tryFigure(cfg.Listeners.Metrics, "quorumail_blob_bodies")
	n.must(err)
	return bodies
}

// deliverEachSecond returns the longest time that a delivery took.
func (n scaleNode) deliverEachSecond(ctx context.Context) (longest time.Duration) {
	for task.Sleep(ctx, time.Second) {
		began := time.Now()
		if err := sendCompactMail(n.Nodes[0].SMTP, 1); err != nil {
			n.t.Errorf("a delivery was refused: %v", err)
		}
		longest = max(longest, time.Since(began))
	}
	return longest
}
