package statistics

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/peercall"
)

// site is two nodes, of which those in up are running.
type site struct {
	t   *testing.T
	dir string
	now time.Time
	up  map[cluster.ServerID]*History
}

func newSite(t *testing.T) *site {
	return &site{t: t, dir: t.TempDir(), now: time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC), up: map[cluster.ServerID]*History{}}
}

// start starts a node, and returns its metrics.
func (s *site) start(name cluster.ServerID) *Reading {
	nodes := peercall.Nodes{List: func() []cluster.Server { return []cluster.Server{{ID: "a"}, {ID: "b"}} }, Name: func(id cluster.ServerID) string { return string(id) },
		Call: func(ctx context.Context, to cluster.ServerID, _ string, req []byte) ([]byte, error) {
			if s.up[to] == nil {
				return nil, errors.New("down")
			}
			return peercall.Handler(s.up[to].Share)(ctx, name, req)
		}}
	h := Open(Config{Path: filepath.Join(s.dir, string(name)), Node: string(name), Nodes: nodes, Zone: func() *time.Location { return time.UTC },
		Now: func() time.Time { return s.now }, Logger: slog.New(slog.DiscardHandler)})
	metrics := &Reading{}
	h.setReader(func() Reading { return *metrics })
	s.up[name] = h
	return metrics
}

// received returns the last n points of the day at a node, with -1 for a gap.
func (s *site) received(at cluster.ServerID, n int) (counts []int64) {
	for _, p := range s.report(at, "day").Points[48-n:] {
		if counts = append(counts, -1); p.Mail != nil {
			counts[len(counts)-1] = p.Mail.Received
		}
	}
	return counts
}

func (s *site) report(at cluster.ServerID, name string) admin.Statistics {
	res, err := s.up[at].report(s.t.Context(), admin.StatisticsRequest{Range: name})
	if err != nil {
		s.t.Fatal(err)
	}
	return res
}

func TestRestartIsAGapAndNoSpike(t *testing.T) {
	s := newSite(t)
	s.start("a").Mail.Received = 100
	s.up["a"].sample()
	s.up["a"].save()
	s.now = s.now.Add(2 * bucketSpan)
	metrics := s.start("a")
	metrics.Mail.Received = 3
	s.up["a"].sample()
	s.now = s.now.Add(bucketSpan)
	if got, want := s.received("a", 5), []int64{-1, 100, -1, 3, 0}; !slices.Equal(got, want) {
		t.Errorf("received %v, want %v", got, want)
	}
}

func TestHistoryOutlivesANode(t *testing.T) {
	s := newSite(t)
	s.start("a").Mail.Received = 5
	s.start("b").Mail.Received = 2
	s.up["b"].copyFromOthers(t.Context())
	delete(s.up, "a")
	if got := s.received("b", 1)[0]; got != 7 || !slices.Equal(s.report("b", "day").Unreachable, []string{"a"}) {
		t.Errorf("without a: received %d, want 7 and a warning", got)
	}
	s.start("a").Mail.Received = 1 // it saved nothing before it died
	if got := s.received("a", 1)[0]; got != 8 {
		t.Errorf("after the restart of a: received %d, want 8", got)
	}
}

func TestMeansAndMaximumsOverNodes(t *testing.T) {
	s := newSite(t)
	low, high := 10.0, 60.0
	*s.start("a") = Reading{Totals: Totals{Writes: Durations{3, 3}}, QueueAge: &high, DiskUsed: &low}
	*s.start("b") = Reading{Totals: Totals{Writes: Durations{1, 5}}, QueueAge: &low, DiskUsed: &high}
	p := s.report("a", "month").Points[29]
	if *p.WriteSeconds != 2 || *p.QueueAgeSeconds != high || p.DeliverySeconds != nil || p.DiskPercent["a"] != low || p.DiskPercent["b"] != high {
		t.Errorf("today: %+v", p)
	}
}

func TestOldBucketsExpire(t *testing.T) {
	s := newSite(t)
	s.start("a")
	for range 40 * 48 {
		s.now = s.now.Add(bucketSpan)
		s.up["a"].sample()
	}
	if got, want := len(s.up["a"].expire()), int(keep/bucketSpan)+1; got != want {
		t.Errorf("%d buckets are kept, want %d", got, want)
	}
}

func TestPointsBeginAtLocalTimes(t *testing.T) {
	now := time.Date(2026, 3, 1, 13, 10, 0, 0, time.FixedZone("", 7*3600))
	for name, want := range map[string]string{"day": "02-28 13:30", "week": "02-22 18:00", "month": "01-31 00:00"} {
		if got := pointStarts(name, now)[0].Format("01-02 15:04"); got != want {
			t.Errorf("a %s begins at %s, want %s", name, got, want)
		}
	}
}
