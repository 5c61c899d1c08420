package node

import (
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// The kinds of lines in a history.
const (
	lineFault     = "fault"     // what the simulator did to the cluster
	lineNode      = "node"      // a process started or ended, or the membership changed
	lineCheck     = "check"     // what the simulator is waiting for
	lineClient    = "client"    // an operation and its outcome
	lineLog       = "log"       // a node's own log
	lineViolation = "VIOLATION" // a promise was broken
)

// simHistory writes what happens in a run, with the simulated time. It does not buffer, so a panic
// loses nothing.
type simHistory struct {
	began    time.Time
	violated atomic.Bool

	mu  sync.Mutex
	out io.Writer // guarded by mu
}

// serverIDZeros starts every server ID in the simulator. The history shows the node's name instead.
var serverIDZeros = regexp.MustCompile(`\b0{14,15}(\d{1,2})\b`)

func (h *simHistory) note(kind, format string, args ...any) {
	text := strings.ReplaceAll(strings.TrimSpace(fmt.Sprintf(format, args...)), "\n", "; ")
	if strings.Contains(text, "00000000000000") {
		text = serverIDZeros.ReplaceAllString(text, "n$1")
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	fmt.Fprintf(h.out, "%9.4f %-6s %s\n", time.Since(h.began).Seconds(), kind, text)
}

// violation records a broken promise. The run ends at its next step.
func (h *simHistory) violation(format string, args ...any) {
	h.note(lineViolation, format, args...)
	h.violated.Store(true)
}

// newLogger returns a logger that writes to the history while the process lives.
func (p *simProcess) newLogger() *slog.Logger {
	return slog.New(slog.NewTextHandler(simLog{p}, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == "pkg" {
			return slog.Attr{}
		}
		return a
	}}))
}

type simLog struct{ p *simProcess }

func (l simLog) Write(line []byte) (int, error) {
	if l.p.alive() {
		l.p.s.note(lineLog, "%s %s", l.p.on, line)
	}
	return len(line), nil
}
