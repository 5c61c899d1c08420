package jobs

import (
	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store/state"
)

// Job is paused in a copy of the cluster, which would prune the original's backups.
var Job = &pause.Job{Name: "backups", Command: "backup target LOCATION --adopt", Waits: func(v *state.View) (bool, error) {
	r, err := readRecord(v)
	return err == nil && r.Paused, err
}}
