package space

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	historyFile    = "disk-history.json"
	sampleInterval = 10 * time.Minute
)

// A series is named after what its disk holds, so the history starts again when the bodies get a disk
// of their own or leave it.
const (
	seriesShared = "data+bodies"
	seriesData   = "data"
	seriesBodies = "bodies"
)

// history has the growth of this node's disks.
type history struct {
	mu     sync.Mutex
	series map[string]growth // guarded by mu
}

// sample is the room on each disk at one moment. The zero value is a moment that must not be used.
type sample struct {
	at   time.Time
	room map[string]int64 // by series
}

// record adds the time between two samples, and returns the series to save, or nil if it added nothing.
func (h *history) record(before, now sample) map[string]growth {
	elapsed := now.at.Sub(before.at)
	if before.room == nil || now.room == nil || elapsed <= 0 || elapsed > day {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	next := map[string]growth{}
	for name, room := range now.room {
		g := h.series[name]
		g.add(before.room[name]-room, elapsed)
		next[name] = g
	}
	h.series = next
	return maps.Clone(next)
}

// forecast completes a disk that has been measured.
func (h *history) forecast(series string, d *health.Disk) {
	h.mu.Lock()
	defer h.mu.Unlock()
	g := h.series[series]
	if d.Forecast, d.HistoryDays = health.ForecastUnknown, len(g.Days); len(g.Days) < minDays {
		return
	}
	d.Forecast, d.DailyBytes = health.ForecastStable, max(g.daily(), 0)
	if days, growing := d.DaysLeft(); growing {
		d.Forecast, d.DaysUntilFull = health.ForecastGrowing, &days
	}
}

func (s *Service) historyPath() string { return filepath.Join(s.cfg.DataDir, historyFile) }

func (s *Service) loadHistory() {
	var series map[string]growth
	if err := durable.ReadJSON(s.historyPath(), &series); err == nil {
		s.history.series = series
	} else if !errors.Is(err, fs.ErrNotExist) {
		s.cfg.Logger.Warn("failed to read the history of disk usage; starting a new one", "err", err)
	}
}

// keepHistory samples the disks until ctx ends. The first sample waits for one interval, so that the
// mail which a node receives when it catches up after a start does not count as growth.
func (s *Service) keepHistory(ctx context.Context) {
	var last sample
	task.Every(ctx, sampleInterval, func(context.Context) { last = s.observe(last, time.Now()) })
}

// observe records the growth since the last sample, and returns the new sample.
func (s *Service) observe(last sample, now time.Time) sample {
	next := s.sample(now)
	if series := s.history.record(last, next); series != nil {
		if err := durable.WriteJSON(s.historyPath(), series); err != nil {
			s.cfg.Logger.Warn("failed to save the history of disk usage", "err", err)
		}
	}
	return next
}

// sample returns the zero value while the disks do not follow the site's mail: the node is refusing
// mail, or is being rebuilt.
func (s *Service) sample(now time.Time) sample {
	data, bodies, err := s.Disks()
	if _, low := s.cfg.Replica.DiskThreshold(); err != nil || low || s.cfg.CatchingUp() {
		return sample{}
	}
	// The Raft log is bounded. It grows slowly and shrinks at once, which a median would take for growth.
	room := data.FreeBytes
	if err := walkFiles(filepath.Join(s.cfg.DataDir, "raft"), func(_ string, bytes int64) { room += bytes }); err != nil {
		return sample{}
	}
	if bodies == nil {
		return sample{now, map[string]int64{seriesShared: room}}
	}
	return sample{now, map[string]int64{seriesData: room, seriesBodies: bodies.FreeBytes}}
}
