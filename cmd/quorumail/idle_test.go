package main

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/bench"
)

// BenchmarkQuiet compares three nodes of this build with the released ones: the CPU time while idle,
// the delay of IDLE notifications, and the failover time. The nodes hold mail and sessions in IDLE.
func BenchmarkQuiet(b *testing.B) {
	const accounts = 32
	var released, ours [3]float64
	b.Run("released", func(b *testing.B) { released = measureQuiet(b, startBaselineCluster(b, 3, accounts, "")) })
	b.Run("this", func(b *testing.B) { ours = measureQuiet(b, startCluster(b, 3, accounts)) })
	rows := "| | " + releaseOfFormat8 + " | This build | Ratio |\n|---|---|---|---|\n"
	for i, name := range []string{"Idle CPU time, ms/s", "IDLE notification, median ms", "Failover, median ms"} {
		rows += fmt.Sprintf("| %s | %.1f | %.1f | %.2f |\n", name, released[i], ours[i], ours[i]/released[i])
	}
	printRows("Three idle nodes", rows)
}

// measureQuiet returns the figures of BenchmarkQuiet in the order of its rows.
func measureQuiet(b *testing.B, c *devCluster) [3]float64 {
	b.ReportMetric(0, "ns/op")
	for i, a := range c.benchAccounts() {
		n := c.Nodes[i%len(c.Nodes)]
		for k := range 10 {
			if err := deliver(n.SMTP, "", a.Address, folderMessage(10*i+k, 4<<10)); err != nil {
				b.Fatal(err)
			}
		}
		l, err := (&imapSide{address: n.IMAP, account: a}).idle(" EXPUNGE")
		if err != nil {
			b.Fatal(err)
		}
		defer l.close()
	}
	time.Sleep(3 * time.Second) // for the work that follows a delivery
	cpu, notified, gaps := c.idleCPU(b), c.notificationDelay(b), c.failoverGaps(b)
	return [3]float64{cpu, notified.Seconds() * 1000, gaps[len(gaps)/2].Seconds() * 1000}
}

// idleCPU returns the milliseconds of CPU time per second that all nodes use.
func (c *devCluster) idleCPU(b *testing.B) float64 {
	const period = 8 * time.Second
	used := func() float64 {
		s, err := bench.ProcessesSpent(c.pid(0), c.pid(1), c.pid(2))
		if err != nil {
			b.Fatal(err)
		}
		return s.CPUSeconds
	}
	before := used()
	time.Sleep(period) // the measurement
	return 1000 * (used() - before) / period.Seconds()
}

// notificationDelay returns the median time from an APPEND's response at the leader until a session
// in IDLE at a follower is notified.
func (c *devCluster) notificationDelay(b *testing.B) time.Duration {
	leader, account := c.leader(), c.benchAccounts()[0]
	w, err := (&imapSide{address: c.Nodes[leader].IMAP, account: account}).login()
	if err != nil {
		b.Fatal(err)
	}
	defer w.Close()
	l, err := (&imapSide{address: c.Nodes[(leader+1)%3].IMAP, account: account}).idle(" EXISTS")
	if err != nil {
		b.Fatal(err)
	}
	defer l.close()
	var delays []time.Duration
	for i := range 21 {
		time.Sleep(60 * time.Millisecond) // the cluster is idle again
		if err := w.appendMessage("INBOX", "", folderMessage(1000+i, 2<<10)); err != nil {
			b.Fatal(err)
		}
		acked := time.Now()
		told, ok := <-l.told
		if !ok {
			b.Fatal(l.err)
		}
		delays = append(delays, max(0, told.Sub(acked)))
	}
	slices.Sort(delays)
	return delays[len(delays)/2]
}

// BenchmarkFailover kills the leader, again and again, and tells how long nobody could deliver at the other nodes.
func BenchmarkFailover(b *testing.B) {
	gaps := startCluster(b, 3, 0).failoverGaps(b)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(gaps[len(gaps)/2].Milliseconds()), "median-ms")
	b.ReportMetric(float64(gaps[len(gaps)-1].Milliseconds()), "max-ms")
}

// failoverGaps kills the leader nine times, and returns the sorted times until the others accepted mail.
func (c *devCluster) failoverGaps(b *testing.B) (gaps []time.Duration) {
	for range 9 {
		leader := c.leader()
		var others []string
		for i, n := range c.Nodes {
			if i != leader {
				others = append(others, n.SMTP)
			}
		}
		done := make(chan time.Duration, len(others))
		var ready sync.WaitGroup
		killed := make(chan time.Time)
		for _, address := range others {
			ready.Add(1)
			go func() {
				if err := deliver(address, "", c.Accounts[0].Address, []byte("Subject: before\r\n\r\nx\r\n")); err != nil {
					b.Errorf("before the kill: %v", err)
				}
				ready.Done()
				start := <-killed
				for {
					if err := deliver(address, "", c.Accounts[0].Address, []byte("Subject: after\r\n\r\nx\r\n")); err == nil {
						break
					}
					time.Sleep(2 * time.Millisecond) // asks again until somebody takes it
				}
				done <- time.Since(start)
			}()
		}
		ready.Wait()
		c.kill(leader)
		now := time.Now()
		for range others {
			killed <- now
		}
		for range others {
			gaps = append(gaps, <-done)
		}
		c.restart(leader)
		c.untilCaughtUp(b, leader)
	}
	slices.Sort(gaps)
	return gaps
}

// BenchmarkIdle tells how much memory a node needs that has nothing to do.
func BenchmarkIdle(b *testing.B) {
	c := startCluster(b, 3, 0)
	var most float64
	for i := range c.Nodes {
		most = max(most, rssMiB(b, c.pid(i)))
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(most, "RSS-MiB")
}
