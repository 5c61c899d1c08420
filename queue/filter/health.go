package filter

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/internal/metric"
)

// Health remembers whether a checker answers at one address, and counts its answers. It may be used by any number of goroutines.
type Health struct {
	name    string
	metrics *Metrics
	now     func() time.Time

	mu       sync.Mutex
	timeouts int       // one after the other; guarded by mu
	since    time.Time // of the first failure in a row; guarded by mu
	last     time.Time // of the last of them, or of the try after it; guarded by mu
	err      error     // the last one's; guarded by mu
}

const (
	// restAfter is after how many timeouts in a row a checker is left alone, so that a hanging one does not cost each message its whole time. Other
	// failures cost nothing, and must not count: a stranger could switch a checker off with messages that it fails at.
	restAfter = 3
	// rest is for how long, until one message tries it again.
	rest = 5 * time.Second
)

// ErrResting is the error for a checker that did not answer lately.
var ErrResting = errors.New("skipped after repeated timeouts")

// NewHealth begins with a checker that is well. metrics may be nil.
func NewHealth(name string, metrics *Metrics) *Health {
	return &Health{name: name, metrics: metrics, now: time.Now}
}

// resting is an error as long as the checker is left alone.
func (h *Health) resting() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.timeouts < restAfter {
		return nil
	}
	if now := h.now(); now.Sub(h.last) >= rest {
		h.last = now // this one tries it, the others wait for what comes of it
		return nil
	}
	return fmt.Errorf("%w: %w", ErrResting, h.err)
}

func (h *Health) answered(a Action, took time.Duration) {
	h.note(nil)
	if h.metrics != nil {
		h.metrics.Answers.WithLabelValues(h.name, a.String()).Inc()
		h.metrics.Seconds.WithLabelValues(h.name).Observe(took.Seconds())
	}
}

func (h *Health) failed(err error) {
	h.note(err)
	if h.metrics != nil {
		h.metrics.Answers.WithLabelValues(h.name, "away").Inc()
	}
}

// note takes what came of a message or a probe.
func (h *Health) note(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.last = h.now(); h.err == nil {
		h.since = h.last
	}
	h.err = err
	if timeout := net.Error(nil); errors.As(err, &timeout) && timeout.Timeout() {
		h.timeouts++
	} else {
		h.timeouts = 0
	}
}

// Trouble says since when the checker does not answer, and what was met; err is nil when it answers.
func (h *Health) Trouble() (since time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.since, h.err
}

// Metrics counts what checks answer.
type Metrics struct {
	prometheus.Collector
	Answers *prometheus.CounterVec   // by check and verdict; "away": none came
	Seconds *prometheus.HistogramVec // by check
	Up      *prometheus.GaugeVec     // by check and address, as the settings name them
	Scores  *prometheus.HistogramVec // by direction
}

// NewMetrics returns new metrics. The caller registers them.
func NewMetrics() *Metrics {
	set := new(metric.Set)
	return &Metrics{
		Collector: set,
		Up:        set.GaugeVec("quorumail_check_up", "Whether the scanner responded to its last health check (1) or not (0).", "check", "address"),
		Answers:   set.CounterVec("quorumail_check_answers_total", "Scanned messages, by scanner and verdict.", "check", "verdict"),
		Seconds: set.HistogramVec("quorumail_check_seconds", "Time that a scanner takes for one message, in seconds.",
			prometheus.ExponentialBuckets(0.001, 4, 8), "check"),
		Scores: set.HistogramVec("quorumail_spam_score", "Distribution of the built-in spam score, by direction.",
			[]float64{-0.1, 0.9, 1.9, 2.9, 3.9, 4.9, 5.9, 7.9, 9.9, 14.9}, "direction"), // scores have one decimal: 4.9 is "below 5"
	}
}
