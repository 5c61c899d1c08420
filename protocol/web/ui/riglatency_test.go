package ui_test

import (
	"net/http"
	"os"
	"time"
)

// smallLatency is added to one variant of the long form. It is enough to let keys and clicks
// overtake responses, which they rarely do on loopback.
const smallLatency = 30 * time.Millisecond

// setLatency delays every request of the browser until the test ends. QUORUMAIL_LATENCY sets a
// minimum for all tests.
func (p *page) setLatency(latency time.Duration) {
	if text := os.Getenv("QUORUMAIL_LATENCY"); text != "" {
		minimum, err := time.ParseDuration(text)
		must(p.t, err)
		latency = max(latency, minimum)
	}
	p.cluster.latency.Store(int64(latency))
	p.t.Cleanup(func() { p.cluster.latency.Store(0) })
}

// delay holds a request back as a slow network does.
func (c *cluster) delay(r *http.Request) {
	select {
	case <-time.After(time.Duration(c.latency.Load())):
	case <-r.Context().Done():
	}
}
