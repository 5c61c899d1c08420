package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/bench/bigstore"
)

// The targets of BenchmarkScale.
const (
	maxScaleRatio        = 1.3
	maxMiBBesideCache    = 1024
	maxRestartSeconds    = 10
	maxNextBackupPercent = 3
)

// BenchmarkScale compares a node that holds QUORUMAIL_MESSAGES (a million) with one that holds a tenth
// of them. Each phase is a sub-benchmark. docs/development.md describes the phases and the variables.
func BenchmarkScale(b *testing.B) {
	if os.Getenv("QUORUMAIL_SOAK") == "" {
		b.Skip("takes from a quarter of an hour to two hours: set QUORUMAIL_SOAK=1")
	}
	root, err := filepath.Abs(cmp.Or(os.Getenv("QUORUMAIL_STORES"), b.TempDir()))
	if err != nil {
		b.Fatal(err)
	}
	total := numberFromEnv("QUORUMAIL_MESSAGES", 1_000_000)
	s := &scaleRun{root: root, table: []string{tableRow("", fmt.Sprint(total/10), fmt.Sprint(total), "ratio", "target")}}
	for i, messages := range []int{total / 10, total} {
		o := bigstore.Options{Messages: messages, Accounts: bigstore.DefaultAccounts, ProbeMessages: min(5000, total/100), Seed: 1}
		s.nodes[i] = scaleNode{devCluster: startBigStore(b, root, o), messages: messages, root: root, started: time.Now()}
	}
	fmt.Println(s.table[0])
	defer func() { fmt.Printf("\n%s\n\n", strings.Join(s.table, "\n")) }()
	for _, phase := range []struct {
		name    string
		measure func(*testing.B)
	}{
		{"sizes", s.sizes}, {"rest", s.rest}, {"clients", s.clients}, {"delivery", s.delivery},
		{"check", s.check}, {"backup", s.backup}, {"snapshot", s.snapshot}, {"restart", s.restart},
	} {
		runOnce(b, phase.name, func(b *testing.B) bool {
			fmt.Println() // ends the line with the benchmark's name
			for _, n := range s.nodes {
				n.in(b).awaitSettled()
			}
			phase.measure(b)
			return true
		}, func(*testing.B, bool) {})
	}
}

// scaleRun is the two nodes of BenchmarkScale, the smaller first, and the results so far.
type scaleRun struct {
	root  string
	nodes [2]scaleNode
	table []string
}

// pair is a figure of the smaller and of the larger node.
type pair [2]float64

func (p pair) ratio() float64 { return p[1] / p[0] }

// onBoth measures some figures on each node. The result is indexed like what measure returns.
func (s *scaleRun) onBoth(b *testing.B, measure func(scaleNode) []float64) (pairs []pair) {
	small, large := measure(s.nodes[0].in(b)), measure(s.nodes[1].in(b))
	for i := range small {
		pairs = append(pairs, pair{small[i], large[i]})
	}
	return pairs
}

func tableRow(what, small, large, ratio, target string) string {
	return strings.TrimRight(fmt.Sprintf("%-66s %10s %10s %6s  %s", what, small, large, ratio, target), " ")
}

func (s *scaleRun) addRow(row string) {
	s.table = append(s.table, row)
	fmt.Println(row)
}

func (s *scaleRun) addPair(what string, p pair, target string) {
	s.addRow(tableRow(what, fmt.Sprintf("%.2f", p[0]), fmt.Sprintf("%.2f", p[1]), fmt.Sprintf("%.2f", p.ratio()), target))
}

// report adds a figure that has no target.
func (s *scaleRun) report(what string, p pair) { s.addPair(what, p, "") }

// reportRatio adds a figure that may grow by maxScaleRatio, and reports whether it meets that target.
func (s *scaleRun) reportRatio(what string, p pair) bool {
	met := p.ratio() <= maxScaleRatio
	s.addPair(what, p, fmt.Sprintf("ratio <= %v: %s", maxScaleRatio, metOrMissed(met)))
	return met
}

// reportLimit adds a figure that has a limit on the larger node.
func (s *scaleRun) reportLimit(what string, p pair, limit float64) {
	s.addPair(what, p, fmt.Sprintf("<= %v: %s", limit, metOrMissed(p[1] <= limit)))
}

func (s *scaleRun) reportMemory(when string, p pair) {
	s.reportLimit("memory beside the cache "+when+", MiB", p, maxMiBBesideCache)
}

func metOrMissed(met bool) string {
	if met {
		return "met"
	}
	return "MISSED"
}

// sizes reports the disk space per message. Compact messages have little text, so the figures for
// a sizing guide come from a third, small store of complete messages.
func (s *scaleRun) sizes(b *testing.B) {
	parts := []string{"state", "body index", "search index", "bodies"}
	for i, p := range s.onBoth(b, scaleNode.bytesPerMessage) {
		s.report(parts[i]+", bytes per compact message", p)
	}
	o := bigstore.Options{Messages: min(20_000, s.nodes[0].messages/10), Accounts: 2, Content: bench.Incompressible, Seed: 1}
	complete := scaleNode{devCluster: startBigStore(b, b.TempDir(), o), messages: o.Messages}
	for i, size := range complete.bytesPerMessage() {
		s.addRow(tableRow(fmt.Sprintf("%s, bytes per complete message (of %d)", parts[i], o.Messages), "", fmt.Sprintf("%.0f", size), "", ""))
	}
}

func (n scaleNode) bytesPerMessage() []float64 {
	d, err := bigstore.MeasureDisk(n.dataDir())
	n.must(err)
	messages := n.metric("quorumail_blob_bodies")
	return []float64{float64(d.State) / messages, float64(d.BodyIndex) / messages, float64(d.Search) / messages, float64(d.Bodies) / messages}
}

func (s *scaleRun) rest(b *testing.B) {
	p := s.onBoth(b, func(n scaleNode) []float64 {
		memory := n.peakMemory("rest", func() { time.Sleep(2 * memoryPoll) }) // for a few samples
		return []float64{memory, n.metric(cacheMetric) / (1 << 20)}
	})
	s.reportMemory("at rest", p[0])
	s.report("cache at rest, MiB", p[1])
}

func (s *scaleRun) check(b *testing.B) {
	p := s.onBoth(b, func(n scaleNode) []float64 {
		node, began := n.adminOf(0), time.Now()
		defer node.Close()
		memory := n.peakMemory("check", func() { n.must(node.Call(b.Context(), "check", admin.Empty{}, nil)) })
		return []float64{memory, n.metric(cacheMetric) / (1 << 20), time.Since(began).Seconds()}
	})
	s.reportMemory("during check", p[0])
	s.report("cache after check, MiB", p[1])
	s.report("check, s", p[2])
}

// restart kills the node right after deliveries, so that it has logs to replay. The time ends when
// it has accepted a message and opened a mailbox.
func (s *scaleRun) restart(b *testing.B) {
	p := s.onBoth(b, func(n scaleNode) []float64 {
		n.deliverMail(s.roundMessages())
		n.kill(0)
		began := time.Now()
		n.restart(0)
		n.must(deliver(n.Nodes[0].SMTP, "x@example.net", bigstore.Address(0), simpleMessage(began.String())))
		n.loginAndSelect(bigstore.ProbeAddress)()
		seconds := time.Since(began).Seconds()
		if seconds > maxRestartSeconds {
			fmt.Println("the times of the slow start are in", filepath.Join(n.dir, n.Nodes[0].Name, "log"))
		}
		return []float64{seconds}
	})
	s.reportLimit("restart after kill -9 until serving, s", p[0], maxRestartSeconds)
}
