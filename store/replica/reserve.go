package replica

import (
	"fmt"

	"github.com/quorumail/quorumail/store"
)

// reserveFloorBytes is left to the Raft log and the state, without which the node stops.
const reserveFloorBytes = 64 << 20

// NewReservedBody is NewBody for a short alert, which may use the space below MinFreeBytes that
// ordinary mail cannot. The caller must bound how much it stores. The error is store.ErrNoSpace if
// the disk is almost completely full. Write returns that error for a body of more than 256 KiB.
func (r *Replica) NewReservedBody() (*Upload, error) {
	if r.cfg.FreeBytes != nil {
		floor := min(reserveFloorBytes, r.cfg.MinFreeBytes/4)
		if free, err := r.cfg.FreeBytes(); err == nil && free < floor {
			return nil, fmt.Errorf("%d MiB free, and the reserve for alerts ends at %d MiB: %w", free>>20, floor>>20, store.ErrNoSpace)
		}
	}
	if err := r.uploads.start(); err != nil {
		return nil, fmt.Errorf("begin a body: %w", err)
	}
	return r.newUpload(), nil
}
