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
)

// statusEvery keeps the status line fresh, however patient the watchdog is.
const statusEvery = 2 * time.Second

// Notifier speaks to systemd.
type Notifier struct {
	log   *slog.Logger
	ready chan func() string
	stop  context.CancelFunc
	wg    sync.WaitGroup
}

// Start feeds the watchdog from now on: after the process has replaced itself, that runs while the node starts. When ctx ends, the node is stopping.
func Start(ctx context.Context, log *slog.Logger) *Notifier {
	n := &Notifier{log: log, ready: make(chan func() string, 1)}
	ctx, n.stop = context.WithCancel(ctx)
	if os.Getenv("NOTIFY_SOCKET") != "" {
		n.wg.Go(func() { n.run(ctx) })
	}
	return n
}

// Ready says, once, that the node has started. From now on the watchdog is fed only as long as condition returns, whatever it says.
func (n *Notifier) Ready(condition func() string) { n.ready <- condition }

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
	condition := func() string { return "starting" }
	for {
		n.send(daemon.SdNotifyWatchdog + "\nSTATUS=" + strings.ReplaceAll(condition(), "\n", " "))
		select {
		case condition = <-n.ready:
			n.send(daemon.SdNotifyReady)
		case <-time.After(every):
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
