package node

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// job is a background job of a feature. No field has a usable zero value.
type job struct {
	name   string
	where  placement
	effect effect
	runner func(*node) runner
}

// runner works until its context ends. An error stops the node.
type runner = func(context.Context) error

// placement says which nodes run a job. While a witness is the leader, no node runs the leader's
// jobs. That ends as soon as a store node has caught up and could run them.
type placement int

const (
	onAllNodes     placement = iota + 1
	onMailHolders            // store nodes and off-site replicas
	onStoreNodes             // from their start
	onServingNodes           // store nodes, once they have the certificate for clients
)

// effect says whether a job acts on the outside world, and so what it does in a restored, recovered
// or promoted cluster. That cluster may be a test that runs beside the original.
type effect struct {
	pause     *pause.Job
	whole     bool   // the job does not start during the pause
	whyItRuns string // of a job without a pause
}

// inside is the effect of a job that changes only this cluster. It may query other servers.
var inside = neverPaused("it changes nothing outside the cluster")

// paused is the effect of a job that does not start until it is resumed.
func paused(p *pause.Job) effect { return effect{pause: p, whole: true} }

// partlyPaused is the effect of a job that also has work inside the cluster, and checks p itself.
func partlyPaused(p *pause.Job) effect { return effect{pause: p} }

// neverPaused is the effect of a job that acts on the outside world even in a copy of the cluster.
func neverPaused(why string) effect { return effect{whyItRuns: why} }

// runs reports whether the node's role is in a placement.
func (n *node) runs(where placement) bool {
	return n.role == store.RoleStore || where == onAllNodes || where == onMailHolders && n.role == store.RoleReplica
}

// startJobs starts the features' jobs of some placements, as far as this node runs them.
func (n *node) startJobs(ctx context.Context, parts *serving.Group, placements ...placement) {
	for _, f := range features() {
		for _, j := range f.jobs {
			if slices.Contains(placements, j.where) && n.runs(j.where) {
				parts.Start(ctx, j.name, j.effect.guard(n.machine, j.runner(n)))
			}
		}
	}
}

// guard delays a job that is paused as a whole. A node without any state cannot know of a pause yet.
func (e effect) guard(m *state.Machine, run runner) runner {
	return func(ctx context.Context) error {
		for e.whole && (m.Position().GetIndex() == 0 || e.pause.CheckLocal(m) != nil) {
			if !task.Tick(ctx, task.TickInterval) {
				return nil
			}
		}
		return run(ctx)
	}
}

// withSecrets delays a job until the node has the key that decrypts secrets.
func (n *node) withSecrets(run runner) runner {
	return func(ctx context.Context) error {
		n.secretsKey.Await(ctx)
		return run(ctx)
	}
}

// onLeader repeats step while this node is the leader, and logs its errors with the message failure.
func (n *node) onLeader(interval time.Duration, step func(context.Context) error, failure string) runner {
	return func(ctx context.Context) error {
		task.OnLeader(ctx, interval, n.roster.IsLeader, step, func(err error) { n.log.Warn(failure, "pkg", "node", "err", err) })
		return nil
	}
}
