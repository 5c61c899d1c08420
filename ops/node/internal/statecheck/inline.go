package statecheck

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
)

// RestoreInlineBodies rewrites, from this node's log, the inline message bodies that were lost in a
// crash before they were synced. It must run before anything is applied: the next entry may record
// that all earlier ones are durable, and after another crash they would not be checked again.
func RestoreInlineBodies(m *state.Machine, blobs *blob.Disk, r *replica.Replica, c *cluster.Node, log *slog.Logger) error {
	gone, err := m.UnsureInline()
	if err != nil {
		return fmt.Errorf("find message bodies lost in a crash: %w", err)
	}
	for _, b := range gone {
		cmd, err := c.Command(b.Index)
		if errors.Is(err, cluster.ErrTruncated) {
			r.Suspect(b.ID) // the log is truncated only past durable bodies, so a peer has it
			continue
		}
		if err == nil {
			err = m.PutInlineAgain(cmd)
		}
		if err != nil {
			return fmt.Errorf("restore the body of entry %d: %w", b.Index, err)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	log.Info("restored message bodies lost in a crash", "pkg", "node", "count", len(gone))
	if err := blobs.Sync(); err != nil {
		return fmt.Errorf("restore message bodies lost in a crash: %w", err)
	}
	return nil
}
