package statecheck

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

// replicaTime is how much longer than the main site the off-site replicas may take to answer for
// the same index.
const replicaTime = 3 * time.Second

// compareSites compares the states of the main site, and then those of the replicas too. A replica
// that differs changes the verdict. One that is behind or unreachable does not.
func compareSites(ctx context.Context, mainSite, replicas []admin.NodeHash, ask func(context.Context, string) (admin.StateHash, error)) admin.StateHashes {
	began := time.Now()
	result := compareHashes(ctx, slices.Clone(mainSite), ask)
	if len(replicas) > 0 && result.Verdict == admin.HashesAgree {
		ctx, cancel := context.WithTimeout(ctx, replicaTime+2*time.Since(began))
		defer cancel()
		if all := compareHashes(ctx, slices.Concat(mainSite, replicas), ask); all.Verdict != admin.HashesUnknown {
			return all
		}
	}
	for _, r := range replicas {
		r.Error = "not compared: the off-site replica did not answer for the same index in time"
		result.Nodes = append(result.Nodes, r)
	}
	return result
}
