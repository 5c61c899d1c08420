package statistics

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/internal/peercall"
	"github.com/quorumail/quorumail/store/durable"
)

// Method is the call between nodes that History.Share answers.
const Method = "statistics/buckets"

const (
	keep = 32 * 24 * time.Hour
	// maxBuckets bounds the history if nodes restart very often. A node fills 1,536 in that time.
	maxBuckets     = 20_000
	samplesPerSave = 5
	// overlap is how far before the last complete copy the next one begins. It covers the open
	// bucket and differences between clocks.
	overlap = 2 * bucketSpan
)

// Config has the parts that a History uses. All fields but Interval are required.
type Config struct {
	Path     string
	Node     string // this node's name
	Nodes    peercall.Nodes
	Zone     func() *time.Location // the site's
	Interval time.Duration         // between samples; default one minute
	Now      func() time.Time
	Logger   *slog.Logger
}

// History has the buckets of all nodes.
type History struct {
	cfg     Config
	process int64

	mu      sync.Mutex
	read    func() Reading // nil until Run starts
	last    Totals         // of the previous reading
	buckets map[Key]Bucket
	copied  time.Time // when all nodes last answered
}

// Open returns a history with the buckets of its file.
func Open(cfg Config) *History {
	cfg.Interval, cfg.Logger = cmp.Or(cfg.Interval, time.Minute), cfg.Logger.With("pkg", "statistics")
	h := &History{cfg: cfg, process: time.Now().UnixNano(), buckets: map[Key]Bucket{}}
	var saved []Bucket
	if err := durable.ReadJSON(cfg.Path, &saved); err == nil {
		h.merge(saved)
	} else if !errors.Is(err, fs.ErrNotExist) {
		cfg.Logger.Warn("failed to read the statistics; they will be copied from the other nodes", "err", err)
	}
	return h
}

// Run samples the node's metrics with read, until ctx ends.
func (h *History) Run(ctx context.Context, read func() Reading) error {
	h.setReader(read)
	samples := 0
	task.Every(ctx, h.cfg.Interval, func(ctx context.Context) {
		h.sample()
		if samples++; samples%samplesPerSave == 1 {
			h.copyFromOthers(ctx)
			h.save()
		}
	})
	h.sample()
	h.setReader(nil) // the parts that it reads are stopping
	h.save()
	return nil
}

func (h *History) setReader(read func() Reading) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.read = read
}

// sample adds a reading to the current bucket. It reads under the lock to keep readings in order.
func (h *History) sample() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.read == nil {
		return
	}
	now, key := h.read(), Key{Node: h.cfg.Node, Process: h.process, Start: h.cfg.Now().Truncate(bucketSpan).Unix()}
	b := h.buckets[key]
	b.Key, b.Samples = key, b.Samples+1
	b.add(now.Totals, 1)
	b.add(h.last, -1)
	b.QueueAge, b.DiskUsed = highest(b.QueueAge, now.QueueAge), highest(b.DiskUsed, now.DiskUsed)
	h.buckets[key], h.last = b, now.Totals
}

// Share takes a sample, and returns the buckets of all nodes that start at or after since.
func (h *History) Share(since time.Time) []Bucket {
	h.sample()
	return h.since(since)
}

func (h *History) since(t time.Time) []Bucket {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(h.buckets)), func(b Bucket) bool { return b.Start < t.Unix() })
}

func (h *History) copyFromOthers(ctx context.Context) peercall.Missing {
	h.mu.Lock()
	since, now := h.copied, h.cfg.Now()
	h.mu.Unlock()
	if !since.IsZero() {
		since = since.Add(-overlap)
	}
	answers, missing := peercall.AskAll[[]Bucket](ctx, h.cfg.Nodes, Method, since)
	h.merge(slices.Concat(answers...))
	if len(missing.Unreachable) == 0 && len(answers) > 1 { // a node that is joining knows no others yet
		h.mu.Lock()
		defer h.mu.Unlock()
		h.copied = now
	}
	return missing
}

func (h *History) merge(buckets []Bucket) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, b := range buckets {
		if b.Samples > h.buckets[b.Key].Samples {
			h.buckets[b.Key] = b
		}
	}
}

// expire removes old buckets, and returns the others.
func (h *History) expire() []Bucket {
	oldest := h.cfg.Now().Add(-keep).Unix()
	h.mu.Lock()
	defer h.mu.Unlock()
	all := slices.SortedFunc(maps.Values(h.buckets), func(a, b Bucket) int { return cmp.Compare(a.Start, b.Start) })
	for len(all) > maxBuckets || len(all) > 0 && all[0].Start < oldest {
		delete(h.buckets, all[0].Key)
		all = all[1:]
	}
	return all
}

func (h *History) save() {
	if err := durable.WriteJSON(h.cfg.Path, h.expire()); err != nil {
		h.cfg.Logger.Warn("failed to save the statistics", "err", err)
	}
}
