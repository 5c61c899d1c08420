package tier

import (
	"errors"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state"
)

// Job is paused in a copy of the cluster, which would delete objects that the original needs.
var Job = &pause.Job{Name: "tier", Command: "tier adopt", Waits: func(v *state.View) (bool, error) {
	cluster, clusterErr := v.Cluster()
	t, err := v.Tier()
	return err == nil && stateOf(t, t.Target.GetOwner() == cluster.GetClusterId()) == admin.TierReadOnly, errors.Join(clusterErr, err)
}}
