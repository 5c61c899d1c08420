package main

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

// BenchmarkRecoveryPoint delivers 5 messages of 100 KB per second for a minute, and reports the
// recovery point that "status" shows meanwhile.
//
//	go test ./cmd/quorumail -run '^$' -bench RecoveryPoint -benchtime 1x
func BenchmarkRecoveryPoint(b *testing.B) {
	s := newTwoSites(b)
	s.replica.says(b, 0, "", "join", s.invite("--replica"))
	s.sendAndCopy(1)
	client := admin.NewClient(s.main.ip+":7402", s.main.data)
	defer client.Close()
	var mu sync.Mutex
	var ages []float64
	var running sync.WaitGroup
	before, began := s.link.toReplica.carried.Load(), time.Now()
	tick := time.NewTicker(time.Second / 5)
	defer tick.Stop()
	for range 5 * 60 * b.N {
		<-tick.C
		running.Go(s.send)
		running.Go(func() {
			age := recoveryPointSeconds(b.Context(), b, client)
			mu.Lock()
			defer mu.Unlock()
			ages = append(ages, age)
		})
	}
	running.Wait()
	slices.Sort(ages)
	b.ReportMetric(ages[len(ages)/2], "p50-s")
	b.ReportMetric(ages[len(ages)*99/100], "p99-s")
	b.ReportMetric(float64(s.link.toReplica.carried.Load()-before)*8/1e6/time.Since(began).Seconds(), "Mbit/s")
}

func recoveryPointSeconds(ctx context.Context, t testing.TB, client *admin.Client) float64 {
	var status admin.Status
	err := client.Call(ctx, "status", admin.Empty{}, &status)
	for _, m := range status.Members {
		if m.RecoveryPointSeconds != nil {
			return *m.RecoveryPointSeconds
		}
	}
	t.Errorf("the status has no recovery point: %v", err)
	return 0
}
