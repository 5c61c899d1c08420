package main

import (
	"context"
	"fmt"
	"maps"
	"math"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/bench"
)

// The rows of the latency table. Times count from the scheduled start, unless the row says otherwise.
const (
	rowOpenIMAP   = "Open a message with its attachments, IMAP"
	rowOpenWeb    = "Open a message, webmail"
	rowNotifyIMAP = "Notification in IDLE, from the 250"
	rowNotifyWeb  = "New row in webmail, from the 250"
	rowDeliver    = "SMTP session until the 250"
	rowEndToEnd   = "SMTP session until the notification in IDLE"
	rowCalendar   = "Calendar synchronisation"
)

// officeLog collects what the clients experience.
type officeLog struct {
	mu      sync.Mutex
	samples map[string][]officeSample // by row
	errors  map[string]int
	back    map[*idleClient]time.Time // the last reconnection
}

// officeSample is an action. Its end is zero if it never succeeded.
type officeSample struct{ due, start, end time.Time }

func (s officeSample) milliseconds() float64 {
	if s.end.IsZero() {
		return math.Inf(1)
	}
	return max(0, s.end.Sub(s.start).Seconds()*1000) // a notification can overtake the 250
}

// phase counts an action that was running when the leader was killed as part of the failover.
func (s officeSample) phase(killed, after time.Time) int {
	switch {
	case !s.end.IsZero() && s.end.Before(killed):
		return 0
	case s.due.Before(after):
		return 1
	}
	return 2
}

func newOfficeLog() *officeLog {
	return &officeLog{samples: map[string][]officeSample{}, errors: map[string]int{}, back: map[*idleClient]time.Time{}}
}

func (l *officeLog) add(row string, due, start, end time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.samples[row] = append(l.samples[row], officeSample{due, start, end})
}

// clientDetails are what differs between the same error of two clients.
var clientDetails = regexp.MustCompile(` [\d.:]+->[\d.:]+\d|/dav/[^:]*| stream ID \d+;|\n`)

func (l *officeLog) failed(what string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errors[what+": "+clientDetails.ReplaceAllString(err.Error(), "")]++
}

func (l *officeLog) reconnected(c *idleClient, cause error) {
	l.failed("IMAP session lost", cause)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.back[c] = time.Now()
}

// retry repeats try until it succeeds, and returns that time. It returns the zero time if ctx ends first.
func (l *officeLog) retry(ctx context.Context, what string, pause func(attempt int) time.Duration, try func() error) time.Time {
	for attempt := 0; ctx.Err() == nil; attempt++ {
		err := try()
		if err == nil {
			return time.Now()
		}
		l.failed(what, err)
		task.Sleep(ctx, pause(attempt))
	}
	return time.Time{}
}

// officeArrivals records when a device first learned of each message.
type officeArrivals struct{ times sync.Map }

func (a *officeArrivals) note(number int, at time.Time) { a.times.LoadOrStore(number, at) }

// await returns the zero time if the device has not learned of the message when ctx ends.
func (a *officeArrivals) await(ctx context.Context, number int) time.Time {
	for {
		if at, ok := a.times.Load(number); ok {
			return at.(time.Time)
		}
		if !task.Sleep(ctx, 10*time.Millisecond) {
			return time.Time{}
		}
	}
}

// officeCost is what an office costs the nodes, including their child processes.
type officeCost struct {
	accounts int
	// sessionKiB is the growth of PSS while the IMAP sessions connect, per session. Sessions can reuse
	// freed memory, so it may be too low, and it needs thousands of them. allKiB is an upper bound:
	// the growth since the cluster was empty, with accounts, mail, calendars and webmail.
	sessionKiB, allKiB float64
	cores, peakMiB     [3][3]float64 // by phase and node
	backSeconds        float64
}

func pssKiB(b *testing.B, pids ...int) float64 {
	kib, err := memoryOf(pids...)()
	if err != nil {
		b.Fatal(err)
	}
	return kib
}

func (d *officeDay) memoryKiB() float64 {
	return pssKiB(d.b, d.cluster.pid(0), d.cluster.pid(1), d.cluster.pid(2))
}

// watchNodes measures the running nodes until a phase ends.
func (d *officeDay) watchNodes(ctx context.Context, phase, dead int) {
	nodes := slices.DeleteFunc([]int{0, 1, 2}, func(i int) bool { return i == dead })
	cpuSeconds := func() (all [3]float64) {
		for _, i := range nodes {
			spent, err := bench.ProcessesSpent(d.cluster.pid(i))
			if err != nil {
				d.b.Fatal(err)
			}
			all[i] = spent.CPUSeconds
		}
		return all
	}
	began, before, end := time.Now(), cpuSeconds(), d.start.Add(time.Duration(phase+1)*d.phase)
	// Reading PSS takes milliseconds of CPU time, so it is done rarely.
	for time.Now().Before(end) && task.Sleep(ctx, min(4*time.Second, time.Until(end))) {
		for _, i := range nodes {
			d.cost.peakMiB[phase][i] = max(d.cost.peakMiB[phase][i], pssKiB(d.b, d.cluster.pid(i))/1024)
		}
	}
	for i, now := range cpuSeconds() {
		d.cost.cores[phase][i] = (now - before[i]) / time.Since(began).Seconds()
	}
}

// nearestRank returns a percentile of values, which it sorts.
func nearestRank(values []float64, percent int) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	slices.Sort(values)
	return values[(len(values)*percent+99)/100-1]
}

func (d *officeDay) report(leader int, killed time.Time) {
	d.log.mu.Lock()
	defer d.log.mu.Unlock()
	var out strings.Builder
	out.WriteString("| Median / p99 in ms (samples) | Before | Failover | After, on two nodes |\n|---|---|---|---|\n")
	for _, row := range slices.Sorted(maps.Keys(d.log.samples)) {
		var phases [3][]float64
		for _, s := range d.log.samples[row] {
			phase := s.phase(killed, d.start.Add(2*d.phase))
			phases[phase] = append(phases[phase], s.milliseconds())
		}
		fmt.Fprintf(&out, "| %s |", row)
		for _, ms := range phases {
			fmt.Fprintf(&out, " %.1f / %.1f (%d) |", nearestRank(ms, 50), nearestRank(ms, 99), len(ms))
			if slices.Contains(ms, math.Inf(1)) {
				d.b.Errorf("%s: some never succeeded", row)
			}
		}
		out.WriteString("\n")
	}
	for i, n := range d.cluster.Nodes {
		fmt.Fprintf(&out, "| %s: cores, peak PSS |", n.Name)
		for phase := range 3 {
			fmt.Fprintf(&out, " %.2f, %.0f MiB |", d.cost.cores[phase][i], d.cost.peakMiB[phase][i])
		}
		out.WriteString("\n")
	}
	var back []float64
	for i, e := range d.staff {
		for _, c := range []*idleClient{e.desktop, e.phone} {
			if nodeOrder(i)[0] == leader {
				back = append(back, officeSample{start: killed, end: d.log.back[c]}.milliseconds()/1000)
			}
		}
	}
	d.cost.backSeconds = nearestRank(back, 99)
	fmt.Fprintf(&out, "\n99%% of the %d IMAP sessions of %s were back after %.1f s.\n", len(back), d.cluster.Nodes[leader].Name, d.cost.backSeconds)
	for i, n := range d.cluster.Nodes {
		if i != leader {
			fmt.Fprintf(&out, "%s: highest RSS %.0f MiB, quorumail_search_waiting %.0f.\n", n.Name,
				statusMiB(d.b, d.cluster.pid(i), "VmHWM"), figure(d.b, n, "quorumail_search_waiting"))
		}
	}
	frequent := slices.SortedFunc(maps.Keys(d.log.errors), func(a, b string) int { return d.log.errors[b] - d.log.errors[a] })
	fmt.Fprintf(&out, "The clients retried after %d kinds of error. The most frequent:\n", len(frequent))
	for _, text := range frequent[:min(len(frequent), 15)] {
		fmt.Fprintf(&out, "%6d × %.160s\n", d.log.errors[text], text)
	}
	printRows(fmt.Sprintf("%d accounts, %d messages in three phases of %v", len(d.staff), len(d.mail), d.phase), out.String())
}

func ofAllNodes(each [3]float64) float64 { return each[0] + each[1] + each[2] }

func reportOfficeCost(b *testing.B, c officeCost) {
	reportFigures(b, map[string]float64{"all-KiB/session": c.allKiB, "cores": ofAllNodes(c.cores[0]), "back-p99-s": c.backSeconds})
}

func printOfficeCosts(costs []officeCost, dovecotKiB *float64) {
	beside := func(kib float64) string {
		if dovecotKiB == nil {
			return fmt.Sprintf("%.0f KiB", kib)
		}
		return fmt.Sprintf("%.0f KiB, %.2f of Dovecot's", kib, kib / *dovecotKiB)
	}
	rows := "| Accounts | Added by a session | All growth per session | Cores per 1,000 accounts | Peak MiB per 1,000 accounts |\n|---|---|---|---|---|\n"
	for _, c := range costs {
		added, thousands := "not measurable", float64(c.accounts)/1000
		if thousands >= 1 && c.sessionKiB > 0 {
			added = beside(c.sessionKiB)
		}
		rows += fmt.Sprintf("| %d | %s | %s | %.2f | %.0f |\n", c.accounts, added, beside(c.allKiB),
			ofAllNodes(c.cores[0])/thousands, ofAllNodes(c.peakMiB[0])/thousands)
	}
	printRows("All three nodes together, before the failover", rows)
}

// dovecotSessionKiB returns by how much each of the same IMAP sessions raises the PSS of all of
// Dovecot's processes. Its login processes, which do the TLS, are shared between sessions.
func dovecotSessionKiB(b *testing.B) float64 {
	accounts := officeAccounts((numberFromEnv("QUORUMAIL_DOVECOT", 400) + 1) / 2)
	r := startMdbox(b, accounts)
	route, log := officeRoute{addresses: []string{net.JoinHostPort(r.ip, strconv.Itoa(mdboxIMAPS))}}, newOfficeLog()
	var clients sync.WaitGroup
	b.Cleanup(clients.Wait)
	client := func(i int) *idleClient { return newIdleClient(accounts[i], route, log) }
	forEachOf(b, len(accounts), func(i int) error { return client(i).fillInbox(b.Context(), i) })
	before := pssKiB(b, r.Roots...)
	forEachOf(b, len(accounts), func(i int) error { return connectAll(b.Context(), &clients, client(i), client(i)) })
	return (pssKiB(b, r.Roots...) - before) / float64(2*len(accounts))
}
