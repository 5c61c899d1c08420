package retention

import (
	"errors"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store/state"
)

// Job is paused in a copy of the cluster: see progress.Cluster.
var Job = &pause.Job{Name: "retention", Command: "retention resume", Waits: func(v *state.View) (bool, error) {
	rules, rulesErr := readRules(v, "")
	row, cluster, err := readProgress(v)
	return err == nil && len(rules) > 0 && row.Value.isPaused(cluster), errors.Join(rulesErr, err)
}}
