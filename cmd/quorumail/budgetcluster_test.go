package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

const (
	// messagePause is longer than the time for which a node collects receipts for one fsync.
	messagePause = 300 * time.Millisecond
	// groupMessages arrive before the index stops waiting for more, so it handles them in one pass.
	groupMessages = 8
	// settlePause is longer than a node delays work that follows a delivery or a login.
	settlePause = 3 * time.Second
)

// These entries of workCounts say how much idle work a measurement includes. Most of what an idle
// node allocates is a buffer for each gossip datagram, and their rate varies with the machine's load.
const (
	clockMinutes   = "minutes"
	clockDatagrams = "datagrams"
	clockReadings  = "readings"
)

// countedCluster is three nodes whose work is counted.
type countedCluster struct {
	clusterContestant
	senders  *mixSenders
	series   *bench.Series
	sent     int // messages of the series
	counters []*syscallCounter
	started  time.Time
	traced   workCounts // by the counters so far
	idle     workCounts // per minute

	readingBytes float64 // what the nodes allocate to answer one reading
}

func startCountedCluster(t *testing.T) *countedCluster {
	c := &countedCluster{senders: newMixSenders(t), series: bench.NewSeries(budgetSeed, budgetMessages), traced: workCounts{}}
	dns := routetest.Serve(t, c.senders.zone)
	c.devCluster = startClusterWith(t, 3, 0, fmt.Sprintf("[dns]\nservers = %q\n", dns))
	// Pools of buffers are kept for each CPU, and are emptied by the garbage collector.
	c.env = []string{"GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=512MiB"}
	c.env = append(c.env, "QUORUMAIL_TEST_STRAGGLER_WAIT=10s") // a late copy costs another command
	// The longer timeout prevents elections on a busy machine. Heartbeats keep their interval.
	edit := strings.NewReplacer("[cluster]\n", "[raft]\nheartbeat = \"3s\"\n[cluster]\n", "[listeners]\n", fmt.Sprintf("[listeners]\nproxy_from = %q\n", proxyHost))
	for i := range c.Nodes {
		config, err := os.ReadFile(c.configOf(i))
		if err == nil {
			err = os.WriteFile(c.configOf(i), []byte(edit.Replace(string(config))), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		c.counters = append(c.counters, c.restartTraced(i, dns))
	}
	c.untilServing()
	c.started = time.Now()
	return c
}

// workReading is the work since the nodes started.
type workReading struct {
	counts workCounts
	busy   bool // a node has yet to apply a command, to fetch a body or to index a message
}

func (c *countedCluster) read() workReading {
	r := workReading{counts: workCounts{}}
	var calls []string // parsed afterwards, so that all counts are of the same moment
	for i, n := range c.Nodes {
		calls = append(calls, c.counters[i].readNew(c.t))
		metric := c.scrape(n.Metrics)
		if i == 0 {
			r.counts[countCommands] = metric("quorumail_raft_last_index")
		}
		r.counts[countAllocated] += metric("go_memstats_alloc_bytes_total")
		r.busy = r.busy || metric("quorumail_raft_applied_index") < r.counts[countCommands] ||
			metric("quorumail_missing_bodies") > 0 || metric("quorumail_search_waiting") > 0
	}
	r.counts[clockMinutes] = time.Since(c.started).Minutes()
	for i, lines := range calls {
		c.counters[i].add(lines, c.traced)
	}
	c.traced[clockReadings]++
	maps.Copy(r.counts, c.traced)
	return r
}

func (r workReading) since(before workReading) workCounts {
	work := workCounts{}
	for name, count := range r.counts {
		work[name] = count - before.counts[name]
	}
	return work
}

// scrape reads all metrics of a node at once, because each request allocates memory there.
func (c *countedCluster) scrape(address string) func(name string) float64 {
	response, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		c.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return func(name string) (value float64) {
		_, rest, _ := strings.Cut(string(text), "\n"+name+" ")
		if _, err := fmt.Sscan(rest, &value); err != nil {
			c.t.Fatalf("read the metric %s: %v", name, err)
		}
		return value
	}
}

func (c *countedCluster) readWhenIdle() (r workReading) {
	c.until("the nodes are idle", func() bool {
		time.Sleep(settlePause) // delayed work shows in no metric
		r = c.read()
		return !r.busy
	})
	return r
}

func (c *countedCluster) idleMinute() workCounts {
	before := c.read()
	time.Sleep(time.Minute) // the length of the measurement
	c.idle = c.read().since(before)
	c.readingBytes = math.Inf(1)
	for range 3 {
		before = c.read()
		c.readingBytes = min(c.readingBytes, c.beyondIdle(c.read().since(before), countAllocated))
	}
	return c.idle
}

// sendSample returns the work per message until the nodes are idle, without what idle nodes do in
// that time. Messages are sent one by one and each to a new account, so that no two can share a
// command, an fsync or a block of the index, however fast the machine is.
func (c *countedCluster) sendSample() workCounts {
	o := fromInternet()
	o.Clients, o.Accounts = 1, c.newAccounts()
	o.SMTP, o.IMAP = c.ports(0)
	o.Next = func(n int) (bench.Mail, bool) {
		time.Sleep(messagePause) // no metric shows that the receipt is synced
		if n == budgetMessages {
			return bench.Mail{}, false
		}
		if n > 0 && n%groupMessages == 0 {
			c.readWhenIdle()
		}
		return c.series.Mail(c.sent+n, o.Accounts[n].Address, c.senders.quick.sign), true
	}
	var readings []workReading // after the logins, and after the last message
	o.Spent = func(context.Context) (bench.Spent, error) {
		readings = append(readings, c.readWhenIdle())
		return bench.Spent{}, nil
	}
	if _, err := bench.Run(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
	}
	c.sent += budgetMessages
	work, each := readings[1].since(readings[0]), workCounts{}
	work[countAllocated] -= work[clockReadings] * c.readingBytes
	for _, name := range countNames {
		each[name] = c.beyondIdle(work, name) / budgetMessages
	}
	return each
}

// beyondIdle returns a count without the work of idle nodes.
func (c *countedCluster) beyondIdle(work workCounts, name string) float64 {
	clock := clockMinutes
	if name == countAllocated {
		clock = clockDatagrams
	}
	return work[name] - c.idle[name]*work[clock]/max(1, c.idle[clock])
}

// newAccounts creates a multiple of three accounts. Their ids decide which node indexes them, so each
// message then goes to the node whose buffers the first sample has grown for it.
func (c *countedCluster) newAccounts() (all []bench.Account) {
	for n := range (budgetMessages + 2) / 3 * 3 {
		a := bench.Account{Address: fmt.Sprintf("budget%03d-%02d@example.test", c.sent, n), Password: "a password for counting"}
		if err := c.admin(n%len(c.Nodes), "account.add", admin.AccountRequest{Address: a.Address, Password: a.Password}, nil); err != nil {
			c.t.Fatal(err)
		}
		all = append(all, a)
	}
	return all[:budgetMessages]
}
