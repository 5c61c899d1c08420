package jobs

import (
	"context"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/config"
)

// NewPacer returns a pacer that follows the settings backup.rate and backup.adaptive. adapt waits
// until the load of the cluster allows n more bytes.
func NewPacer(lookup config.Lookup, adapt func(ctx context.Context, n int) error) *backup.Pacer {
	return backup.NewAdaptivePacer(func() int64 { return config.BackupRate.From(lookup) }, func(ctx context.Context, n int) error {
		if !config.BackupAdaptive.From(lookup) {
			return nil
		}
		return adapt(ctx, n)
	})
}
