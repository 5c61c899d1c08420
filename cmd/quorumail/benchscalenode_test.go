package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/smtp"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/bench/bigstore"
)

// scaleNode is a single node with a generated store.
type scaleNode struct {
	*devCluster
	messages int    // that were generated
	root     string // for profiles
	started  time.Time
}

// in returns the node for a sub-benchmark.
func (n scaleNode) in(b *testing.B) scaleNode {
	n.devCluster = new(*n.devCluster)
	n.t = b
	return n
}

func (n scaleNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n scaleNode) dataDir() string            { return filepath.Join(n.dir, n.Nodes[0].Name, "data") }
func (n scaleNode) metric(name string) float64 { return figure(n.t, n.Nodes[0], name) }

func (n scaleNode) cpuSeconds() float64 {
	spent, err := bench.ProcessesSpent(n.pid(0))
	n.must(err)
	return spent.CPUSeconds
}

// firstReconcile is a little later than a node's first comparison of all its bodies with the state.
const firstReconcile = 62 * time.Second

// awaitSettled returns when the node has done the work that follows its start, and is idle.
func (n scaleNode) awaitSettled() {
	task.Sleep(n.t.Context(), time.Until(n.started.Add(firstReconcile)))
	n.awaitIdle()
}

// awaitIdle returns when all mail is indexed, and the node has used next to no CPU time for a second.
// It has no deadline: compactions after the load, or a scrub, take as long as the store is large.
func (n scaleNode) awaitIdle() {
	for seconds := 1; ; seconds++ {
		before := n.cpuSeconds()
		time.Sleep(time.Second) // the window in which CPU time is measured
		cores := n.cpuSeconds() - before
		if cores < 0.05 && n.metric("quorumail_search_waiting") == 0 {
			return
		}
		if seconds%60 == 0 {
			fmt.Printf("waiting for the node with %d messages, which still uses %.2f cores\n", n.messages, cores)
		}
	}
}

// deliverMail sends new compact messages to random ordinary accounts, by SMTP.
func (n scaleNode) deliverMail(messages int) {
	const clients, perSession = 16, 20
	var g errgroup.Group
	g.SetLimit(clients)
	for left := messages; left > 0; left -= perSession {
		g.Go(func() error { return sendCompactMail(n.Nodes[0].SMTP, min(left, perSession)) })
	}
	n.must(g.Wait())
}

func sendCompactMail(address string, messages int) error {
	// More filler would not take more space. It would only hide the costs that depend on the store.
	const maxBytes = 32 << 10
	client, err := smtp.Dial(address)
	if err != nil {
		return err
	}
	defer client.Close()
	seed := rand.Uint64() // the node drops a message that it has had before
	for i := range messages {
		to := bigstore.Address(rand.IntN(bigstore.DefaultAccounts))
		mail := bench.Stored{Seed: seed, N: i, To: to, Date: time.Now(), SizeBytes: min(bench.StoredSize(seed, i), maxBytes)}.Mail()
		if err := transmit(client, mail.From, to, mail.Data); err != nil {
			return err
		}
	}
	return client.Quit()
}

// saveProfile saves a profile of the node. A CPU profile takes five seconds.
func (n scaleNode) saveProfile(kind, name string) (path string, err error) {
	var p admin.Profile
	if err := n.admin(0, "profile", admin.ProfileRequest{Kind: kind, Seconds: 5}, &p); err != nil {
		return "", err
	}
	path = filepath.Join(n.root, fmt.Sprintf("%s-%d-%s.pprof", name, n.messages, kind))
	return path, os.WriteFile(path, p.Data, 0o644)
}

// profileCPU saves a CPU profile of each node while work is repeated on it.
func (s *scaleRun) profileCPU(b *testing.B, name string, work func(scaleNode) func()) {
	for _, n := range s.nodes {
		n = n.in(b)
		once := work(n)
		ctx, done := context.WithCancel(b.Context())
		go func() { defer done(); fmt.Println(profileNote(n.saveProfile("cpu", name))) }()
		for ctx.Err() == nil {
			once()
		}
	}
}

func profileNote(path string, err error) string {
	if err != nil {
		return fmt.Sprint("failed to save a profile: ", err)
	}
	return "saved the profile " + path
}

const (
	cacheMetric = "quorumail_state_cache_bytes"
	memoryPoll  = 500 * time.Millisecond
)

// peakMemory returns the node's highest memory use beside its cache while work runs, in MiB. Above the
// target it saves a heap profile, and replaces that whenever the use has grown by another 5%.
func (n scaleNode) peakMemory(name string, work func()) float64 {
	profileAt, note := float64(maxMiBBesideCache), ""
	stop := watchBesideCache(n.t, n.pid(0), n.Nodes[0].Metrics, func(mib float64) {
		if mib > profileAt {
			profileAt, note = mib*1.05, profileNote(n.saveProfile("heap", name))
		}
	})
	defer stop()
	work()
	peak := stop()
	if note != "" {
		fmt.Println(note)
	}
	return peak
}

// watchBesideCache tells observe a node's resident memory minus its cache, in MiB, until stop is called.
// That returns the highest value. While the node serves no metrics, its cache counts as empty.
func watchBesideCache(t testing.TB, pid int, metrics string, observe func(mib float64)) (stop func() float64) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	peak := 0.0
	wg.Go(func() {
		for more := true; more; more = task.Sleep(ctx, memoryPoll) {
			resident, err := bench.ProcessesMemory(pid)
			if err != nil {
				t.Error(err)
				return
			}
			cache, _ := tryFigure(metrics, cacheMetric)
			mib := (float64(resident) - cache) / (1 << 20)
			peak = max(peak, mib)
			observe(mib)
		}
	})
	return func() float64 { cancel(); wg.Wait(); return peak }
}
