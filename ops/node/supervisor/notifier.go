package supervisor

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/quorumail/quorumail/internal/task"
)

// statusEvery keeps the status line fresh, however patient the watchdog is.
const statusEvery = 2 * time.Second

// Notifier speaks to systemd.
type Notifier struct {
	log   *slog.Logger
	watch chan watched
	stop  context.CancelFunc
	wg    sync.WaitGroup
}

// watched is the node as the Notifier sees it.
type watched struct {
	condition func() string
	startup   func() Startup // nil before Watch and after READY=1
}

// Start feeds the watchdog from now on: after the process has replaced itself, that runs while the node starts. When ctx ends, the node is stopping.
func Start(ctx context.Context, log *slog.Logger) *Notifier {
	n := &Notifier{log: log, watch: make(chan watched, 1)}
	ctx, n.stop = context.WithCancel(ctx)
	if os.Getenv("NOTIFY_SOCKET") != "" {
		n.wg.Go(func() { n.run(ctx) })
	}
	return n
}

// Watch reports the node as ready when startup allows it. From now on, condition supplies the status
// line, and the watchdog is fed only as long as both return. Call Watch or Ready once.
func (n *Notifier) Watch(condition func() string, startup func() Startup) {
	n.watch <- watched{condition, startup}
}

// Ready is Watch for a node that has started.
func (n *Notifier) Ready(condition func() string) {
	n.Watch(condition, func() Startup { return Started })
}

// Delay asks that the node, which is stopping, is not killed for so long, whatever its unit says; "systemctl status" shows why.
func (n *Notifier) Delay(longest time.Duration, why string) {
	n.send(fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d\nSTATUS=stopping: %s", longest.Microseconds(), why))
}

// Close ends the notifications.
func (n *Notifier) Close() {
	n.stop()
	n.wg.Wait()
}

func (n *Notifier) run(ctx context.Context) {
	every := statusEvery
	if limit, _ := daemon.SdWatchdogEnabled(false); limit > 0 {
		every = min(every, limit/4)
	}
	node, clock := watched{condition: func() string { return "starting" }}, startClock{}
	for due := time.Now(); ; {
		if node.startup != nil && clock.done(node.startup(), time.Now()) {
			n.send(daemon.SdNotifyReady)
			node.startup, due = nil, time.Now()
		}
		if !time.Now().Before(due) {
			n.send(daemon.SdNotifyWatchdog + "\nSTATUS=" + strings.ReplaceAll(node.condition(), "\n", " "))
			due = time.Now().Add(task.Aligned(every))
		}
		pause := time.Until(due)
		if node.startup != nil {
			pause = min(pause, startupEvery)
		}
		select {
		case node = <-n.watch:
			due = time.Now()
		case <-time.After(pause):
		case <-ctx.Done():
			n.send(daemon.SdNotifyStopping + "\nSTATUS=stopping")
			return
		}
	}
}

func (n *Notifier) send(state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		n.log.Debug("failed to notify systemd", "pkg", "supervisor", "err", err)
	}
}
