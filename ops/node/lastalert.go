package node

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

// lastAlertTime bounds the delay of the exit.
const lastAlertTime = 15 * time.Second

// lastFinding returns a function that describes a fatal error which a restart does not fix, or nil.
// A full disk or a failing command stops all nodes together, so no other may be left to report it.
func (h *host) lastFinding(cause error) func() health.Finding {
	failed, isCommand := errors.AsType[*state.CommandError](cause)
	switch {
	case durable.IsNoSpace(cause):
		return func() health.Finding {
			dir, _, _ := h.fullestDisk() // a disk that cannot be measured is the likely cause
			return health.StoppedOnFullDisk(h.cfg.Name, dir)
		}
	case errors.Is(cause, cluster.ErrDiverged):
		return func() health.Finding { return health.Diverged(h.cfg.Name) }
	case isCommand:
		return func() health.Finding {
			return health.CommandFailed(h.cfg.Name, string(failed.ID), failed.Operation, failed.Account)
		}
	}
	return nil
}

// alertBeforeExit sends the lastFinding. The node's ports must already be closed.
func (h *host) alertBeforeExit(cause error) {
	alerter, describe := h.lastAlerter.Load(), h.lastFinding(cause)
	if alerter == nil || describe == nil {
		return
	}
	// Other parts that fail in the meantime wait here too, instead of exiting first.
	h.lastAlert.Do(func() {
		ctx, cancel := context.WithTimeout(context.Background(), lastAlertTime)
		defer cancel()
		go func() { // not awaited, because it may need a lock that the failed part holds
			defer cancel()
			if err := alerter.SendLast(ctx, describe()); err != nil {
				h.log.Error("failed to send an alert before stopping", "pkg", "node", "err", err)
			}
		}()
		<-ctx.Done()
	})
}
