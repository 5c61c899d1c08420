package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/bench"
)

// The sides of a contest, as they appear in the names of sub-benchmarks.
const (
	sidePostfix  = "postfix"
	sideBaseline = baselineRelease
	sideOurs     = "quorumail"
)

// contest sends the same load to Postfix with Dovecot, to the last release and to this version.
//
// Each side and round is a sub-benchmark such as quorumail/round=1, so -bench can select them.
// Each starts its own empty server and stops it afterwards, so no side's background work slows
// another. The order of the sides is reversed in every other round, because the speed of a virtual
// machine drifts. QUORUMAIL_ROUNDS sets the number of rounds.
type contest struct {
	title  string
	rounds int
	// load returns the messages and the clients' behaviour: of the measurement, or of a short warm-up.
	load func(accounts []bench.Account, warmUp bool) bench.Options
	// senders, if set, makes the mail come from the Internet, to servers that filter and index it.
	senders *mixSenders
	// untilIdle also counts the CPU time after the last delivery, until the server is idle.
	untilIdle bool
	// lastSent, if set, marks a sustained load. It returns the last messages for the first account.
	lastSent func(accounts []bench.Account) []bench.Mail
}

// contestant is a running mail server.
type contestant interface {
	benchAccounts() []bench.Account
	// ports returns the SMTP and IMAP addresses to use in a round.
	ports(round int) (smtp, imap []string)
	spent(context.Context) (bench.Spent, error)
	// finish waits until all background work is done.
	finish(b *testing.B, m *cpuMeter, messages int)
	// indexed returns the number of messages in the full-text index, on average over the copies.
	indexed(b *testing.B) float64
	// watchLag returns a function that reports the longest time that a delivered message has waited
	// for the full-text index, in seconds. Call that function once, after finish.
	watchLag(b *testing.B) func() float64
	// checkedHeader returns what the header of a message from the Internet has after delivery.
	checkedHeader() []string
}

// outcome is the result of one round, or the mean of several.
type outcome struct {
	bench.Result
	totalCPUMs    float64 // per message, until the server was idle
	idleCores     float64 // CPU use of the idle server
	indexedShare  float64
	documentFound bool    // a search found a message by the text of its attachment
	lagSeconds    float64 // see contestant.watchLag
}

func numberFromEnv(name string, otherwise int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil && n > 0 {
		return n
	}
	return otherwise
}

// runOnce is b.Run for a measurement that takes as long as it takes, whatever -benchtime says. It
// returns nil if the sub-benchmark was not selected, was skipped or failed.
func runOnce[R any](b *testing.B, name string, measure func(*testing.B) R, report func(*testing.B, R)) (got *R) {
	b.Run(name, func(b *testing.B) {
		if got == nil {
			got = new(measure(b))
		}
		b.ReportMetric(0, "ns/op")
		report(b, *got)
	})
	return got
}

func (c contest) run(b *testing.B) {
	if rounds := alternate(b, []string{sidePostfix, sideBaseline, sideOurs}, c.rounds, c.measure, c.report); len(rounds) > 1 {
		c.compare(b, rounds)
	}
}

// alternate measures each side in each round, and returns the results by side. QUORUMAIL_SIDES
// selects sides, separated by commas.
func alternate[R any](b *testing.B, sides []string, count int, measure func(b *testing.B, side string, round int) R, report func(*testing.B, R)) map[string][]R {
	order := slices.Clone(sides)
	if chosen := os.Getenv("QUORUMAIL_SIDES"); chosen != "" {
		order = slices.DeleteFunc(order, func(side string) bool { return !slices.Contains(strings.Split(chosen, ","), side) })
	}
	if len(order) == 0 {
		b.Fatalf("QUORUMAIL_SIDES names none of %v", sides)
	}
	rounds := map[string][]R{}
	for round := range numberFromEnv("QUORUMAIL_ROUNDS", count) {
		for _, side := range order {
			once := func(b *testing.B) R { return measure(b, side, round) }
			if got := runOnce(b, fmt.Sprintf("%s/round=%d", side, round+1), once, report); got != nil {
				rounds[side] = append(rounds[side], *got)
			}
		}
		slices.Reverse(order)
	}
	return rounds
}

func (c contest) measure(b *testing.B, side string, round int) outcome {
	server := c.start(b, side)
	options := func(warmUp bool) bench.Options {
		o := c.load(server.benchAccounts(), warmUp)
		o.Accounts, o.Spent = server.benchAccounts(), server.spent
		o.SMTP, o.IMAP = server.ports(round)
		return o
	}
	warmUp, load := mustRun(b, options(true)), options(false)
	var meter *cpuMeter
	if c.untilIdle {
		if side == sideOurs { // indexing the warm-up must not pass for idle use, which is subtracted
			await(b, "the warm-up is indexed", func() bool { return server.(*clusterContestant).sum(b, "quorumail_search_waiting") == 0 })
		}
		meter = newCPUMeter(b, server.spent)
		load.Spent = meter.read
	}
	defer profileIfAsked(b, server)()
	var greatestLag func() float64
	if c.lastSent != nil {
		greatestLag = server.watchLag(b)
	}
	got := outcome{Result: mustRun(b, load)}
	if c.untilIdle {
		stored := warmUp.Messages + got.Messages
		server.finish(b, meter, stored)
		got.totalCPUMs = got.CPUMsPerMessage + 1000*meter.workSeconds()/float64(got.Messages)
		got.idleCores, got.indexedShare = meter.idleCores, server.indexed(b)/float64(stored)
	}
	if c.lastSent != nil {
		got.lagSeconds, load.Mail = greatestLag(), c.lastSent(load.Accounts)
	}
	if c.senders != nil {
		checkDelivered(b, load, server.checkedHeader())
	}
	if ours, ok := server.(*clusterContestant); ok && !ours.baseline {
		got.documentFound = ours.checkDocumentSearch(b, load.Mail)
	}
	return got
}

func mustRun(b *testing.B, o bench.Options) bench.Result {
	b.Helper()
	r, err := bench.Run(b.Context(), o)
	if err != nil {
		b.Fatal(err)
	}
	return r
}

func (c contest) start(b *testing.B, side string) contestant {
	if side == sidePostfix {
		return startRivalContestant(b, c.senders)
	}
	return startClusterContestant(b, side, c.senders)
}

func (c contest) report(b *testing.B, o outcome) {
	b.ReportMetric(o.PerSecond, "delivered/s")
	b.ReportMetric(o.CPUMsPerMessage, "cpu-ms/msg")
	b.ReportMetric(float64(o.WrittenPer), "written-B/msg")
	b.ReportMetric(o.AckP50Ms, "ack-p50-ms")
	b.ReportMetric(o.AckP99Ms, "ack-p99-ms")
	if c.untilIdle {
		b.ReportMetric(o.totalCPUMs, "cpu-until-idle-ms/msg")
		b.ReportMetric(100*o.indexedShare, "indexed-%")
		b.ReportMetric(100*o.idleCores, "idle-cpu-%")
	}
	if c.lastSent != nil {
		b.ReportMetric(o.lagSeconds, "index-lag-s")
	}
}

// meanOf combines rounds of the same number of messages.
func meanOf(rounds []outcome) (mean outcome) {
	n, secondsPerMessage := float64(len(rounds)), 0.0
	for _, r := range rounds {
		secondsPerMessage += 1 / r.PerSecond / n
		mean.CPUMsPerMessage += r.CPUMsPerMessage / n
		mean.totalCPUMs += r.totalCPUMs / n
		mean.indexedShare += r.indexedShare / n
		mean.AckP50Ms += r.AckP50Ms / n
		mean.AckP99Ms += r.AckP99Ms / n
		mean.VisibleP50Ms += r.VisibleP50Ms / n
	}
	mean.PerSecond = 1 / secondsPerMessage
	return mean
}

// compare prints each side's mean over the rounds, and reports our figures divided by theirs.
func (c contest) compare(b *testing.B, rounds map[string][]outcome) {
	var table strings.Builder
	table.WriteString("| Side | Delivered/s | Time to 250: median; p99, ms | Until visible: median, ms | CPU per message, ms | Until idle, ms | Indexed |\n")
	table.WriteString("|---|---|---|---|---|---|---|\n")
	ratios := map[string]float64{}
	for _, side := range []string{sidePostfix, sideBaseline, sideOurs} {
		if len(rounds[side]) == 0 {
			continue
		}
		m, afterwards := meanOf(rounds[side]), "| |"
		if c.untilIdle {
			afterwards = fmt.Sprintf("%.2f | %.0f%% |", m.totalCPUMs, 100*m.indexedShare)
		}
		fmt.Fprintf(&table, "| %s | %.1f | %.1f; %.1f | %.1f | %.2f | %s\n",
			side, m.PerSecond, m.AckP50Ms, m.AckP99Ms, m.VisibleP50Ms, m.CPUMsPerMessage, afterwards)
		if side == sideOurs || len(rounds[sideOurs]) == 0 {
			continue
		}
		ours := meanOf(rounds[sideOurs])
		ratios["rate/"+side], ratios["cpu/"+side] = ours.PerSecond/m.PerSecond, ours.CPUMsPerMessage/m.CPUMsPerMessage
		if c.untilIdle {
			ratios["cpu-until-idle/"+side] = ours.totalCPUMs / m.totalCPUMs
		}
	}
	printRows(c.title, table.String())
	b.Run("ratios", func(b *testing.B) {
		b.ReportMetric(0, "ns/op")
		for unit, v := range ratios {
			b.ReportMetric(v, unit)
		}
	})
}

// cpuMeter measures the CPU time that a server uses after a load has ended. It subtracts what the
// server would have used in the same time without work. Otherwise a server that polls when idle, or
// that pauses its background work, would be charged for how long the benchmark has to wait.
type cpuMeter struct {
	b     *testing.B
	spent func(context.Context) (bench.Spent, error)

	idleCores float64 // the lowest use of any window

	at         time.Time // of the last reading
	cpuSeconds float64   // at the last reading

	countedSeconds, countedCPUSeconds float64 // of the windows since the load
}

const (
	meterWindow = time.Second
	// quietCores is how far a window may be above the idle use and still count as quiet.
	quietCores = 0.05
	// quietWindows in a row mean that the server is idle.
	quietWindows = 2
)

// newCPUMeter measures the server's idle use.
func newCPUMeter(b *testing.B, spent func(context.Context) (bench.Spent, error)) *cpuMeter {
	m := &cpuMeter{b: b, spent: spent}
	m.skip()
	seconds, cpuSeconds := m.window(2 * meterWindow)
	m.idleCores = cpuSeconds / seconds
	return m
}

// read is for bench.Options.Spent, so that the meter starts exactly where the run's count ends.
func (m *cpuMeter) read(ctx context.Context) (bench.Spent, error) {
	s, err := m.spent(ctx)
	m.at, m.cpuSeconds = time.Now(), s.CPUSeconds
	return s, err
}

// skip leaves the CPU time since the last reading uncounted.
func (m *cpuMeter) skip() {
	if _, err := m.read(m.b.Context()); err != nil {
		m.b.Fatal(err)
	}
}

func (m *cpuMeter) window(d time.Duration) (seconds, cpuSeconds float64) {
	at, before := m.at, m.cpuSeconds
	time.Sleep(d) // the length of the measurement
	m.skip()
	return m.at.Sub(at).Seconds(), m.cpuSeconds - before
}

// untilQuiet counts CPU time until done reports true and the server is quiet.
func (m *cpuMeter) untilQuiet(done func() bool) {
	m.b.Helper()
	var quiet int
	var quietSeconds, quietCPUSeconds float64
	for deadline := time.Now().Add(15 * time.Minute); quiet < quietWindows; {
		if time.Now().After(deadline) {
			m.b.Fatal("the server is still busy 15 minutes after the last message")
		}
		seconds, cpuSeconds := m.window(meterWindow)
		m.countedSeconds, m.countedCPUSeconds = m.countedSeconds+seconds, m.countedCPUSeconds+cpuSeconds
		quiet, quietSeconds, quietCPUSeconds = quiet+1, quietSeconds+seconds, quietCPUSeconds+cpuSeconds
		if cpuSeconds/seconds > m.idleCores+quietCores || !done() {
			quiet, quietSeconds, quietCPUSeconds = 0, 0, 0
		}
	}
	// The first measurement is too high if the server was still busy with the warm-up.
	m.idleCores = min(m.idleCores, quietCPUSeconds/quietSeconds)
}

// workSeconds returns the CPU time since the load, without the idle use.
func (m *cpuMeter) workSeconds() float64 {
	return max(0, m.countedCPUSeconds-m.idleCores*m.countedSeconds)
}
