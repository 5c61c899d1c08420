package node

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store/durable"
)

// lastAlertTime bounds the delay of the exit.
const lastAlertTime = 15 * time.Second

// alertBeforeExit reports a fatal error that a full disk caused. Replicas fill up together, so no
// other node may be left to report it, and this node cannot start again until there is space. The
// node's ports must already be closed.
func (h *host) alertBeforeExit(cause error) {
	alerter := h.lastAlerter.Load()
	if alerter == nil || !durable.IsNoSpace(cause) {
		return
	}
	// Other parts that fail in the meantime wait here too, instead of exiting first.
	h.lastAlert.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), lastAlertTime)
		defer cancel()
		go func() { // not awaited, because it may need a lock that the failed part holds
			defer cancel()
			dir, _, _ := h.fullestDisk() // a disk that cannot be measured is the likely cause
			if err := alerter.SendLast(ctx, health.StoppedOnFullDisk(h.cfg.Name, dir)); err != nil {
				h.log.Error("failed to send an alert before stopping", "pkg", "node", "err", err)
			}
		}()
		<-ctx.Done()
	})
}
