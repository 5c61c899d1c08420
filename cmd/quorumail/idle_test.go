package main

import (
	"slices"
	"sync"
	"testing"
	"time"
)

// BenchmarkFailover kills the leader, again and again, and tells how long nobody could deliver at the other nodes.
func BenchmarkFailover(b *testing.B) {
	c := startCluster(b, 3, 0)
	var gaps []time.Duration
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
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(gaps[len(gaps)/2].Milliseconds()), "median-ms")
	b.ReportMetric(float64(gaps[len(gaps)-1].Milliseconds()), "max-ms")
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
