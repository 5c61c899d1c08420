package install

import (
	"errors"

	"github.com/quorumail/quorumail/store"
)

// SeedWith makes Start call seed after the cluster has admitted the node and before the node runs.
// The join token then no longer expires, however long seed takes. SeedWith reports whether the node
// is running already, in which case seed is not called.
func (in *Installation) SeedWith(seed func() error) (running bool, err error) {
	if in.role != store.RoleReplica {
		return false, errors.New(`--seed is only for a replica: create the join token with "quorumail invite --replica"`)
	}
	if !in.running {
		in.seed = seed
	}
	return in.running, nil
}
