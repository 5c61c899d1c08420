package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/store/replica"
)

func TestCopyStormRefusesNoMailAndDeniesNoCopy(t *testing.T) {
	clustertest.OnlyLong(t, "copies 20,000 messages for each of many users")
	users := clustertest.Sized(9, 9, 64)
	c := startCluster(t, 3, users+1)
	s := runCopyStorm(t, c, users)
	t.Logf("%+v", s.figures())
	if s.misreported > 0 || s.closed > 0 || s.copied == 0 || len(s.refusals) > 0 {
		t.Errorf("%d copies were made, %d got a wrong answer and %d got none; refused deliveries: %v", s.copied, s.misreported, s.closed, s.refusals)
	}
}

// BenchmarkCopyStorm lets 64 users each copy 20,000 messages at once, and times deliveries to
// another user meanwhile.
func BenchmarkCopyStorm(b *testing.B) {
	const users = 64
	compareWithRelease(b, users+1, func(b *testing.B, c *devCluster) map[string]float64 { return runCopyStorm(b, c, users).figures() })
}

// BenchmarkOverload measures the peak rate of deliveries with 64 clients. It then overloads the
// cluster in two ways: with ten times the clients, and with new connections at ten times that rate.
// Each part takes QUORUMAIL_SECONDS (30). The clients use the same CPUs as the nodes, so the flood is
// also compared by the messages per CPU second of the nodes.
func BenchmarkOverload(b *testing.B) {
	compareWithRelease(b, contestAccounts, func(b *testing.B, c *devCluster) map[string]float64 {
		c.command(0, "set", "smtp.max_connections_per_address", "1000000") // all senders are on the loopback address
		window := time.Duration(numberFromEnv("QUORUMAIL_SECONDS", 30)) * time.Second
		measureFlood(b, c, window/3, closedLoop(64)) // a new cluster is slower at first
		peak := measureFlood(b, c, window, closedLoop(64))
		crowd := measureFlood(b, c, window, closedLoop(640))
		flood := measureFlood(b, c, window, openLoop(10*peak.accepted))
		return map[string]float64{"peak/s": peak.accepted, "crowd/peak": crowd.accepted / peak.accepted, "flood-offered/s": flood.offered,
			"flood/peak": flood.accepted / peak.accepted, "flood/peak-per-cpu": flood.perCPUSecond / peak.perCPUSecond, "unknown": crowd.unknown + flood.unknown}
	})
}

// compareWithRelease measures a three-node cluster of 0.3.0, and then one of this version.
func compareWithRelease(b *testing.B, accounts int, measure func(*testing.B, *devCluster) map[string]float64) {
	runOnce(b, "released", func(b *testing.B) map[string]float64 {
		return measure(b, startReleaseCluster(b, "0.3.0", 3, accounts, ""))
	}, reportFigures)
	runOnce(b, sideOurs, func(b *testing.B) map[string]float64 { return measure(b, startCluster(b, 3, accounts)) }, reportFigures)
}

// copyStorm is the outcome of runCopyStorm.
type copyStorm struct {
	took                     time.Duration
	copied, declined, closed int // by the answer to COPY: OK, NO, or none
	misreported              int // copies whose answer contradicts the destination mailbox
	deliveries               []time.Duration
	refusals                 []error
}

func (s copyStorm) figures() map[string]float64 {
	slices.Sort(s.deliveries)
	return map[string]float64{"storm-s": s.took.Seconds(), "copied": float64(s.copied), "declined": float64(s.declined), "closed": float64(s.closed),
		"misreported": float64(s.misreported), "deliveries": float64(len(s.deliveries)), "refused-deliveries": float64(len(s.refusals)),
		"delivery-p99-ms": float64(s.deliveries[len(s.deliveries)*99/100].Milliseconds())}
}

// runCopyStorm spreads the users over the nodes. The cluster needs one more account than users.
func runCopyStorm(t testing.TB, c *devCluster, users int) (s copyStorm) {
	accounts := c.Accounts[len(c.Accounts)-users-1:]
	sessions := make([]*imapclient.Client, users)
	for i := range sessions {
		sessions[i] = fillInbox(t, c.Nodes[i%len(c.Nodes)], accounts[i])
	}
	answers := make([]error, users)
	var copies sync.WaitGroup
	start, over := time.Now(), make(chan struct{})
	for i, session := range sessions {
		copies.Go(func() { _, answers[i] = session.Copy(firstMessages(replica.MaxCopies), "Trash").Wait() })
	}
	go func() { copies.Wait(); close(over) }()
	s.deliverUntil(over, c, accounts[users].Address)
	s.took = time.Since(start)
	for i, answer := range answers {
		s.judge(answer, messagesInTrash(t, c.Nodes[i%len(c.Nodes)], accounts[i]))
	}
	return s
}

func firstMessages(n uint32) imap.SeqSet { return imap.SeqSet{{Start: 1, Stop: n}} }

// fillInbox returns a session whose selected INBOX has replica.MaxCopies messages.
func fillInbox(t testing.TB, node dev.Node, account dev.Account) *imapclient.Client {
	session := login(t, node.IMAP, account)
	_, err := appendMessage(session, "INBOX", []byte("Subject: one of many\r\n\r\ntext\r\n"))
	if err == nil {
		_, err = session.Select("INBOX", nil).Wait()
	}
	for have := uint32(1); err == nil && have < replica.MaxCopies; have *= 2 {
		_, err = session.Copy(firstMessages(min(have, replica.MaxCopies-have)), "INBOX").Wait()
	}
	if err != nil {
		t.Fatalf("fill the INBOX of %s: %v", account.Address, err)
	}
	return session
}

// messagesInTrash waits until the node has applied what it was sent.
func messagesInTrash(t testing.TB, node dev.Node, account dev.Account) (messages uint32) {
	await(t, "the node to serve "+account.Address, func() bool {
		session, err := imapclient.DialInsecure(node.IMAP, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer session.Close()
		if session.Login(account.Address, account.Password).Wait() != nil {
			return false
		}
		status, err := session.Status("Trash", &imap.StatusOptions{NumMessages: true}).Wait()
		if err == nil {
			messages = *status.NumMessages
		}
		return err == nil
	})
	return messages
}

func (s *copyStorm) judge(answer error, messages uint32) {
	want := messages
	switch _, answered := errors.AsType[*imap.Error](answer); {
	case answer == nil:
		s.copied, want = s.copied+1, replica.MaxCopies
	case answered:
		s.declined, want = s.declined+1, 0
	default:
		s.closed++
	}
	if messages != want {
		s.misreported++
	}
}

// deliverUntil starts ten deliveries per second, at the nodes in turn, however long each takes.
func (s *copyStorm) deliverUntil(over <-chan struct{}, c *devCluster, to string) {
	var mu sync.Mutex
	var deliveries sync.WaitGroup
	defer deliveries.Wait()
	for i := 0; ; i++ {
		deliveries.Go(func() {
			start := time.Now()
			err := deliver(c.Nodes[i%len(c.Nodes)].SMTP, "sender@example.net", to, fmt.Appendf(nil, "Subject: number %d\r\n\r\ntext\r\n", i))
			mu.Lock()
			defer mu.Unlock()
			if s.deliveries = append(s.deliveries, time.Since(start)); err != nil {
				s.refusals = append(s.refusals, err)
			}
		})
		select {
		case <-over:
			return
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// floodRates are in messages per second.
type floodRates struct {
	offered, accepted float64
	perCPUSecond      float64 // accepted, per second of the nodes' CPU time
	unknown           float64 // the number of messages whose client got no answer to the end of DATA
}

// load calls send in goroutines of senders until the end.
type load func(senders *sync.WaitGroup, end time.Time, send func())

func closedLoop(clients int) load {
	return func(senders *sync.WaitGroup, end time.Time, send func()) {
		for range clients {
			senders.Go(func() {
				for time.Now().Before(end) {
					send()
				}
			})
		}
		time.Sleep(time.Until(end)) // the window defines the measurement
	}
}

func openLoop(perSecond float64) load {
	return func(senders *sync.WaitGroup, end time.Time, send func()) {
		for next := time.Now(); time.Now().Before(end); next = next.Add(time.Duration(float64(time.Second) / perSecond)) {
			time.Sleep(time.Until(next)) // the schedule defines the load
			senders.Go(send)
		}
	}
}

// measureFlood sends messages of QUORUMAIL_KIB (100) KiB to all accounts at all nodes, each on a new
// connection. It counts only those that were accepted within the window.
func measureFlood(b *testing.B, c *devCluster, window time.Duration, offer load) floodRates {
	message := []byte("Subject: flood\r\n\r\n") // without a Message-ID, a copy is not taken for a repetition
	for len(message) < numberFromEnv("QUORUMAIL_KIB", 100)<<10 {
		message = fmt.Appendf(message, "%016x %016x %016x\r\n", rand.Uint64(), rand.Uint64(), rand.Uint64())
	}
	cpuSeconds := func() float64 {
		spent, err := bench.ProcessesSpent(c.pid(0), c.pid(1), c.pid(2))
		if err != nil {
			b.Fatal(err)
		}
		return spent.CPUSeconds
	}
	var offered, accepted, unknown atomic.Int64
	var senders sync.WaitGroup
	start, cpu := time.Now(), cpuSeconds()
	offer(&senders, start.Add(window), func() {
		i := int(offered.Add(1))
		if err := deliver(c.Nodes[rand.IntN(len(c.Nodes))].SMTP, "sender@example.net", c.Accounts[i%len(c.Accounts)].Address, message); err == nil {
			accepted.Add(1)
		} else if errors.Is(err, errUnknown) {
			unknown.Add(1)
		}
	})
	count, took := float64(accepted.Load()), time.Since(start).Seconds()
	rates := floodRates{offered: float64(offered.Load()) / took, accepted: count / took, perCPUSecond: count / (cpuSeconds() - cpu)}
	senders.Wait()
	rates.unknown = float64(unknown.Load())
	return rates
}
