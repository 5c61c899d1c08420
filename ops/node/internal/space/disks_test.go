package space

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

func TestDailyGrowthIgnoresWhatHappensOnce(t *testing.T) {
	steady := func(days int, bytes int64) []int64 { return slices.Repeat([]int64{bytes}, days) }
	for name, c := range map[string]struct {
		days []int64
		want int64
	}{
		"import on the first day":    {[]int64{9000, 70, 70}, 70},
		"import on the last day":     {[]int64{70, 70, 9000}, 70},
		"purge or larger disk":       {[]int64{70, -9000, 70, 70}, 70},
		"import of five days":        {slices.Concat(steady(30, 70), steady(5, 9000)), 70},
		"quiet weekends":             {slices.Repeat([]int64{70, 70, 70, 70, 70, 0, 0}, 4), 50},
		"weekly clean-up":            {slices.Repeat([]int64{70, 70, 70, 70, 70, 70, -420}, 4), 0},
		"weekly burst":               {slices.Repeat([]int64{0, 0, 0, 700, 0, 0, 0}, 3), 100},
		"higher rate for a week":     {slices.Concat(steady(28, 70), steady(7, 500)), 500},
		"growth that ended long ago": {slices.Concat(steady(100, 500), steady(21, 0)), 0},
	} {
		var g growth
		for _, bytes := range c.days {
			g.add(0, day/2)
			g.add(bytes, day/2)
		}
		if got := g.daily(); got != c.want || len(g.Days) > keptDays {
			t.Errorf("%s: %d per day from %d days, want %d", name, got, len(g.Days), c.want)
		}
	}
}

// twoDisks gives a site a body disk of 8 GiB, and returns its free bytes.
func twoDisks(t *testing.T, s *site) *uint64 {
	free := uint64(4 << 30)
	s.cfg.BodyDisk = t.TempDir()
	s.cfg.DiskSpace = func(path string) (uint64, uint64, error) {
		if path == s.cfg.BodyDisk {
			return free, 8 << 30, nil
		}
		return s.freeDisk, 1 << 30, nil
	}
	if err := os.Symlink(s.cfg.BodyDisk, filepath.Join(s.cfg.DataDir, "blobs")); err != nil {
		t.Fatal(err)
	}
	return &free
}

func TestForecastSurvivesRestartsAndSkipsARebuild(t *testing.T) {
	s := newSite(t)
	s.write("raft/01.wal", 4)
	free, rebuilding := twoDisks(t, s), true
	s.cfg.CatchingUp = func() bool { return rebuilding }
	now := time.Now()
	run := func(days int, dailyBytes uint64) {
		s.Service = New(s.cfg) // a restart
		last := s.observe(sample{}, now)
		for range 2 * days {
			now, *free = now.Add(day/2), *free-dailyBytes/2
			last = s.observe(last, now)
		}
	}
	run(3, 1<<30)
	rebuilding = false
	run(2, 100<<20)
	if _, bodies, _ := s.Disks(); bodies.Forecast != health.ForecastUnknown || bodies.HistoryDays != 2 || bodies.DailyBytes != 0 {
		t.Errorf("after two days: %+v", bodies)
	}
	now = now.AddDate(-10, 0, 0) // the clock was reset while the node was down
	run(1, 100<<20)
	data, bodies, err := s.Disks()
	if err != nil || data.Forecast != health.ForecastStable || data.DaysUntilFull != nil {
		t.Errorf("data disk: %+v, %v", data, err)
	}
	// 724 MiB are free, of which the node needs 16.
	if bodies.Forecast != health.ForecastGrowing || bodies.DailyBytes != 100<<20 || *bodies.DaysUntilFull != 7 {
		t.Errorf("body disk: %+v", bodies)
	}
	s.cfg.BodyDisk = ""
	if data, _, _ := s.Disks(); data.Forecast != health.ForecastUnknown {
		t.Errorf("after the bodies have moved: %+v", data)
	}
}

// lowReplica is refusing mail.
type lowReplica struct{ Replica }

func (lowReplica) DiskThreshold() (int64, bool) { return 16 << 20, true }

func TestOnlyTheLowDiskIsFull(t *testing.T) {
	s := newSite(t)
	free := twoDisks(t, s)
	s.cfg.Replica = lowReplica{s}
	for _, c := range []struct{ data, bodies uint64 }{{1 << 20, 1 << 30}, {1 << 30, 1 << 20}, {2 << 20, 1 << 20}} {
		s.freeDisk, *free = c.data, c.bodies
		if data, bodies, _ := s.Disks(); data.Full != (c.data < 16<<20) || bodies.Full != (c.bodies < 16<<20) {
			t.Errorf("%+v: full are %v and %v", c, data.Full, bodies.Full)
		}
	}
}

func TestBodyDiskIsMeasuredSeparately(t *testing.T) {
	s := newSite(t)
	twoDisks(t, s)
	for name, kib := range map[string]int{"blobs/seg-1": 256, "blobs/index/1.sst": 64, "state/1.sst": 128} {
		s.write(name, kib)
	}
	n, err := s.measure()
	want := admin.BodyDiskSpace{Path: s.cfg.BodyDisk, TotalBytes: 8 << 30, FreeBytes: 4 << 30, IndexBytes: 64 << 10, OtherBytes: 4<<30 - 320<<10}
	if err != nil || *n.BodyDisk != want || n.BodiesBytes != 192<<10 || n.StateBytes != 128<<10 || n.OutsideBytes != 924<<20-128<<10 {
		t.Errorf("got %+v, %+v, %v", n, n.BodyDisk, err)
	}
}
