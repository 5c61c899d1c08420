package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/store/durable"
)

// sustainedOriginals is prime, so each account gets every text before it gets one again.
const sustainedOriginals = 1597

// BenchmarkSustainedMix is BenchmarkRealisticMix at full speed for QUORUMAIL_SECONDS (300). It also
// reports how far the full-text index fell behind.
func BenchmarkSustainedMix(b *testing.B) {
	s := &sustainedLoad{
		senders:  newMixSenders(b),
		series:   bench.NewSeries(1, sustainedOriginals),
		duration: time.Duration(numberFromEnv("QUORUMAIL_SECONDS", 300)) * time.Second,
	}
	c := contest{load: s.load, lastSent: s.lastSent, senders: s.senders, untilIdle: true}
	sides := []string{sidePostfix, sideOurs}
	rounds := alternate(b, sides, 5, func(b *testing.B, side string, round int) outcome {
		got := c.measure(b, side, round)
		if s.diskFull.Swap(false) {
			b.Fatalf("the disk was nearly full after %d messages, at %.0f per second: lower QUORUMAIL_SECONDS", got.Messages, got.PerSecond)
		}
		if side == sideOurs && !got.documentFound {
			b.Fatal("the run was too short to search for a Word file: raise QUORUMAIL_SECONDS")
		}
		return got
	}, c.report)
	printMedians(fmt.Sprintf("Realistic mix for %v", s.duration), sides, rounds, rateColumn, cpuColumn, lagColumn)
}

// sustainedLoad supplies the mail of one round after the other.
type sustainedLoad struct {
	senders  *mixSenders
	series   *bench.Series
	duration time.Duration
	sent     atomic.Int64 // in this round, with its warm-up
	diskFull atomic.Bool
}

func (s *sustainedLoad) mail(accounts []bench.Account, n int) bench.Mail {
	return s.series.Mail(n, accounts[n%len(accounts)].Address, s.senders.quick.sign)
}

func (s *sustainedLoad) load(accounts []bench.Account, warmUp bool) bench.Options {
	if warmUp {
		s.sent.Store(0)
	}
	o, start := fromInternet(), sync.OnceValue(time.Now)
	o.Next = func(n int) (bench.Mail, bool) {
		if n%256 == 255 {
			if free, err := durable.FreeBytes(os.TempDir()); err == nil && free < 2<<30 {
				s.diskFull.Store(true)
			}
		}
		if warmUp && n >= 2*mixClients || time.Since(start()) >= s.duration || s.diskFull.Load() {
			return bench.Mail{}, false
		}
		return s.mail(accounts, int(s.sent.Add(1))-1), true
	}
	return o
}

// lastSent returns the first account's last messages, and the last one with a Word file.
func (s *sustainedLoad) lastSent(accounts []bench.Account) (last []bench.Mail) {
	hasDocument := false
	for n := int(s.sent.Load()) - 1; n >= 0 && (len(last) < 32 || !hasDocument); n-- {
		m := s.mail(accounts, n)
		if isFirst := !hasDocument && wordFile(m) != nil; isFirst || m.To == accounts[0].Address {
			last, hasDocument = append(last, m), hasDocument || isFirst
		}
	}
	return last
}

// watchLag reads each node's gauge once a second. The result is NaN if a reading failed.
func (c *clusterContestant) watchLag(b *testing.B) func() float64 {
	ctx, stop := context.WithCancel(b.Context())
	result := make(chan float64, 1)
	go func() {
		var greatest float64
		for task.Sleep(ctx, time.Second) {
			for _, n := range c.Nodes {
				lag, err := tryFigure(n.Metrics, "quorumail_search_lag_seconds")
				if err != nil {
					lag = math.NaN()
				}
				greatest = max(greatest, lag)
			}
		}
		result <- greatest
	}()
	return func() float64 { stop(); return <-result }
}

var dovecotEvent = regexp.MustCompile(`(?m)^(\w+ +\d+ [\d:]+) [\w-]+\(([^)]+)\).*(?:saved mail to INBOX|Indexed (\d+) messages)`)

// watchLag pairs each account's deliveries in Dovecot's log with the runs of its indexer, to the
// second. The time in Postfix's queue is not included.
func (r rivalContestant) watchLag(b *testing.B) func() float64 {
	return func() (greatest float64) {
		log, err := os.ReadFile(r.Path("dovecot.log"))
		if err != nil {
			b.Fatal(err)
		}
		saved, indexed := map[string][]time.Time{}, map[string]int{}
		for _, event := range dovecotEvent.FindAllStringSubmatch(string(log), -1) {
			at, err := time.Parse(time.Stamp, event[1])
			if err != nil {
				b.Fatal(err)
			}
			account := event[2]
			count, _ := strconv.Atoi(event[3]) // empty for a delivery
			if event[3] == "" {
				saved[account] = append(saved[account], at)
			} else if oldest := indexed[account]; count > 0 && oldest < len(saved[account]) {
				greatest = max(greatest, at.Sub(saved[account][oldest]).Seconds())
			}
			indexed[account] += count
		}
		if first := r.accounts[0].Address; len(saved[first]) == 0 || indexed[first] == 0 {
			b.Fatalf("Dovecot's log lacks the deliveries or the indexing of %s\n%s", first, r.Logs())
		}
		return greatest
	}
}

// outcomeColumn is a figure of each round.
type outcomeColumn struct {
	title string
	value func(outcome) float64
}

var (
	rateColumn = outcomeColumn{"Delivered per second", func(o outcome) float64 { return o.PerSecond }}
	cpuColumn  = outcomeColumn{"CPU time per message until idle, ms", func(o outcome) float64 { return o.totalCPUMs }}
	lagColumn  = outcomeColumn{"Greatest index lag, s", func(o outcome) float64 { return o.lagSeconds }}
)

// printMedians prints the median and the range of two sides, and of their ratios round by round.
func printMedians(title string, sides []string, rounds map[string][]outcome, columns ...outcomeColumn) {
	table := fmt.Sprintf("| Median (range) | %s | %s | %[2]s ÷ %[1]s |\n|---|---|---|---|\n", sides[0], sides[1])
	for _, column := range columns {
		var values [2][]float64
		for i, side := range sides {
			for _, o := range rounds[side] {
				values[i] = append(values[i], column.value(o))
			}
		}
		var ratios []float64
		for round := range min(len(values[0]), len(values[1])) {
			ratios = append(ratios, values[1][round]/values[0][round])
		}
		table += "| " + strings.Join([]string{column.title, medianAndRange(values[0]), medianAndRange(values[1]), medianAndRange(ratios)}, " | ") + " |\n"
	}
	printRows(title, table)
}

func medianAndRange(values []float64) string {
	if len(values) == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", medianValue(values), slices.Min(values), slices.Max(values))
}

func medianValue(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
