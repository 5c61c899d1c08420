package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/quorumail/quorumail/ops/bench"
)

// sides are a cluster of three nodes, with three copies of each message, and Postfix with Dovecot, with one: what each of them gave.
type sides[R any] struct{ theirs, ours R }

// inTurn measures both sides by turns, rounds times, and takes of each the round whose rate is the median. An even number of rounds has
// the lower of the two in the middle.
func inTurn[R any](b *testing.B, rounds int, rate func(R) float64, theirs, ours func(round int) (R, error)) sides[R] {
	b.Helper()
	var all sides[[]R]
	for i := range rounds {
		r, err := theirs(i)
		if err != nil {
			b.Fatalf("the other server: %v", err)
		}
		all.theirs = append(all.theirs, r)
		if r, err = ours(i); err != nil {
			b.Fatalf("the cluster: %v", err)
		}
		all.ours = append(all.ours, r)
	}
	median := func(rs []R) R {
		slices.SortFunc(rs, func(x, y R) int { return cmp.Compare(rate(x), rate(y)) })
		return rs[(len(rs)-1)/2]
	}
	return sides[R]{median(all.theirs), median(all.ours)}
}

// BenchmarkAgainstPostfixAndDovecot sends messages of a fixed size from loopback, without TLS, to
// Postfix with Dovecot, to the last release and to this version. Postfix and Dovecot have no filter
// and no full-text index here. QUORUMAIL_STORED is the number of messages of 1 KiB that each
// cluster holds beforehand.
func BenchmarkAgainstPostfixAndDovecot(b *testing.B) {
	for _, row := range fixedSizes {
		b.Run(row.name(), func(b *testing.B) {
			contest{title: row.name(), rounds: row.rounds, untilIdle: row.untilIdle, load: row.load}.run(b)
		})
	}
}

// fixedSize is a workload in which all messages have the same size.
type fixedSize struct {
	kib, clients     int
	messages, rounds int
	base64           bool // one attachment instead of text
	untilIdle        bool // see contest
}

var fixedSizes = []fixedSize{
	{kib: 1, clients: 64, messages: 2048, rounds: 1},
	{kib: 20, clients: 64, messages: 4096, rounds: 2, untilIdle: true},
	{kib: 20, clients: 1, messages: 400, rounds: 3}, // one round at each node
	{kib: 200, clients: 16, messages: 640, rounds: 2},
	{kib: 2048, clients: 4, messages: 100, rounds: 2, base64: true},
}

func (f fixedSize) name() string { return fmt.Sprintf("KiB=%d/clients=%d", f.kib, f.clients) }

func (f fixedSize) load(accounts []bench.Account, warmUp bool) bench.Options {
	o := bench.Options{Clients: f.clients, SizeBytes: f.kib << 10, Messages: max(f.clients, numberFromEnv("QUORUMAIL_MESSAGES", f.messages)), Seed: 1}
	if warmUp {
		o.Messages, o.Seed = f.clients, 2
	}
	if f.base64 {
		o.Mail = bench.Prepare(o.Messages, func(n int) bench.Mail {
			return bench.Attachment(o.Seed, n, accounts[n%f.clients].Address, o.SizeBytes)
		})
	}
	return o
}

func (c *devCluster) benchAccounts() (all []bench.Account) {
	for _, a := range c.Accounts {
		all = append(all, bench.Account{Address: a.Address, Password: a.Password})
	}
	return all
}

// storeMail gives the accounts so many messages of 1 KiB.
func (c *devCluster) storeMail(b *testing.B, messages int) {
	b.Helper()
	o := bench.Options{Accounts: c.benchAccounts(), Clients: 64, SizeBytes: 1 << 10, Messages: messages, Seed: uint64(messages)}
	o.SMTP, o.IMAP = c.mailPorts()
	if _, err := bench.Run(b.Context(), o); err != nil {
		b.Fatalf("store %d messages: %v", messages, err)
	}
}

// mailPorts are where the nodes take mail, and where they show it.
func (c *devCluster) mailPorts() (smtp, imap []string) {
	for _, n := range c.Nodes {
		smtp, imap = append(smtp, n.SMTP), append(imap, n.IMAP)
	}
	return smtp, imap
}

func compareDelivery(b *testing.B, r *rival, c *devCluster, kib, clients, rounds int) sides[bench.Result] {
	b.Helper()
	at := func(round int, smtp, imap []string, spent func(context.Context) (bench.Spent, error)) (bench.Result, error) {
		return bench.Run(b.Context(), bench.Options{SMTP: smtp, IMAP: imap, Accounts: r.accounts, Clients: clients, SizeBytes: kib << 10,
			Messages: messages(kib, clients), Seed: uint64(round*1_000_000 + kib*1000 + clients), Spent: spent})
	}
	smtp, imap := c.mailPorts()
	return inTurn(b, rounds, func(r bench.Result) float64 { return r.PerSecond },
		func(round int) (bench.Result, error) {
			return at(round, []string{r.smtp()}, []string{r.imap()}, r.spent)
		},
		func(round int) (bench.Result, error) { return at(round, smtp, imap, c.spent) })
}

func reportDelivery(b *testing.B, s sides[bench.Result]) {
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(s.ours.PerSecond/s.theirs.PerSecond, "rate-ratio")
	b.ReportMetric(s.ours.CPUMsPerMessage/s.theirs.CPUMsPerMessage, "cpu-ratio")
	for name, r := range map[string]bench.Result{"theirs": s.theirs, "ours": s.ours} {
		b.ReportMetric(r.PerSecond, name+"-delivered/s")
		b.ReportMetric(r.CPUMsPerMessage, name+"-cpu-ms/msg")
		b.ReportMetric(float64(r.WrittenPer), name+"-written-B/msg")
		b.ReportMetric(r.AckP50Ms, name+"-ack-p50-ms")
		b.ReportMetric(r.AckP99Ms, name+"-ack-p99-ms")
		b.ReportMetric(r.VisibleP50Ms, name+"-visible-p50-ms")
		b.ReportMetric(r.VisibleP99Ms, name+"-visible-p99-ms")
	}
}

const deliveryHead = `| Message | Clients | Delivered/s | Ratio | 250 after, p50; p99, ms | Visible after, p50; p99, ms | Processor per message, ms | Ratio | Written per message, KB |
|---|---|---|---|---|---|---|---|---|
`

func deliveryRow(s sides[bench.Result]) string {
	t, o := s.theirs, s.ours
	return fmt.Sprintf("| %d KiB | %d | %.0f / %.0f | %.2f | %.1f; %.1f / %.1f; %.1f | %.1f; %.1f / %.1f; %.1f | %.2f / %.2f | %.2f | %.1f / %.1f |\n",
		t.SizeBytes>>10, t.Clients, t.PerSecond, o.PerSecond, o.PerSecond/t.PerSecond, t.AckP50Ms, t.AckP99Ms, o.AckP50Ms, o.AckP99Ms,
		t.VisibleP50Ms, t.VisibleP99Ms, o.VisibleP50Ms, o.VisibleP99Ms, t.CPUMsPerMessage, o.CPUMsPerMessage, o.CPUMsPerMessage/t.CPUMsPerMessage,
		float64(t.WrittenPer)/1000, float64(o.WrittenPer)/1000)
}

// BenchmarkRemoteDelivery queues messages for another site, smtp-sink, at Postfix and at a cluster, and waits until the sink has them all.
// Postfix takes them from this machine without a login, a node on its submission port from an account.
func BenchmarkRemoteDelivery(b *testing.B) {
	needRival(b)
	site := startSMTPSink(b)
	const domain = "elsewhere.test"
	c := startClusterWith(b, 3, 2, elsewhere(b, &sink{ip: site.ip}, domain))
	r := startRival(b, nil, fmt.Sprintf("[%s]:%d", site.ip, sinkPort))
	from := c.benchAccounts()[0]
	at := func(round int, smtp []string, from bench.Account, spent func(context.Context) (bench.Spent, error)) (bench.RemoteResult, error) {
		return bench.RunRemote(b.Context(), bench.RemoteOptions{SMTP: smtp, From: from, Domain: domain, Clients: remoteClients, Messages: remoteMessages(), SizeBytes: 20 << 10,
			Seed: uint64(round), Arrived: site.arrived, Spent: spent})
	}
	var submission []string
	for _, n := range c.Nodes {
		submission = append(submission, n.Submission)
	}
	s := inTurn(b, 3, func(r bench.RemoteResult) float64 { return r.PerSecond },
		func(round int) (bench.RemoteResult, error) {
			return at(round, []string{r.smtp()}, bench.Account{Address: from.Address}, r.spent)
		},
		func(round int) (bench.RemoteResult, error) { return at(round, submission, from, c.spent) })
	reportRemote(b, s)
}

// remoteClients submit at once.
const remoteClients = 64

func remoteMessages() int {
	if n, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		return max(n, remoteClients)
	}
	return 3000
}

func reportRemote(b *testing.B, s sides[bench.RemoteResult]) {
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(s.ours.PerSecond/s.theirs.PerSecond, "rate-ratio")
	b.ReportMetric(s.ours.CPUMsPerMessage/s.theirs.CPUMsPerMessage, "cpu-ratio")
	for name, r := range map[string]bench.RemoteResult{"theirs": s.theirs, "ours": s.ours} {
		b.ReportMetric(r.PerSecond, name+"-delivered/s")
		b.ReportMetric(r.QueuedPerSecond, name+"-queued/s")
		b.ReportMetric(r.CPUMsPerMessage, name+"-cpu-ms/msg")
		b.ReportMetric(float64(r.WrittenPer), name+"-written-B/msg")
	}
	t, o := s.theirs, s.ours
	printRows("Theirs / ours: Postfix against three nodes, to smtp-sink", fmt.Sprintf("%s| 20 KiB | %d | %.0f / %.0f | %.0f / %.0f | %.2f | %.2f / %.2f | %.2f | %.1f / %.1f |\n", remoteHead, remoteClients, t.QueuedPerSecond, o.QueuedPerSecond,
		t.PerSecond, o.PerSecond, o.PerSecond/t.PerSecond, t.CPUMsPerMessage, o.CPUMsPerMessage, o.CPUMsPerMessage/t.CPUMsPerMessage, float64(t.WrittenPer)/1000, float64(o.WrittenPer)/1000))
}

// printRows prints what a report can take over as it is. The log of a benchmark is cut after ten lines, and that of one with parts not shown.
func printRows(title, rows string) { fmt.Printf("\n%s\n\n%s\n", title, rows) }

const remoteHead = `| Message | Clients | Queued/s | At the sink/s | Ratio | Processor per message, ms | Ratio | Written per message, KB |
|---|---|---|---|---|---|---|---|
`
