package install

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/preflight"
	"github.com/quorumail/quorumail/store"
)

// Progress is how far a node is on its way to voting and serving.
type Progress struct {
	Percent int
	Step    string
	Detail  string // changes often
}

// Await returns when the node votes and serves. When ctx ends before, the error is store.ErrUnavailable, and the node goes on.
func (in *Installation) Await(ctx context.Context, show func(Progress)) error {
	g := gauge{role: in.role}
	var p Progress
	for {
		var s admin.Status
		switch err := in.admin.Call(ctx, "status", admin.Empty{}, &s); {
		case ctx.Err() != nil:
			return store.Errorf(store.ErrUnavailable, "the node is still %s (%s). It continues in the background: run this command again to follow its progress", p.Step, cmp.Or(p.Detail, "see its log"))
		case err == nil:
			if err := in.obstacle(ctx, s); err != nil {
				return err
			}
			p = g.read(s, in.Config.Cluster.Advertise)
		default:
			if err := in.service.ended(ctx); err != nil {
				return in.blameDisk(err)
			}
			if p = (Progress{Percent: 5, Step: "starting"}); identity.Joining(in.Config.DataDir) {
				p = fetchProgress(in.Config.DataDir)
			}
		}
		if show(p); p.Percent == 100 {
			return nil
		}
		pause(ctx)
	}
}

// fetchProgress is for a joining node that does not answer yet, because it is loading its snapshot.
func fetchProgress(dataDir string) Progress {
	p := Progress{Percent: 5, Step: "fetching accounts and folders"}
	if s, ok := cluster.ReadSnapshotProgress(dataDir); ok {
		p = during(health.NewTransfer(health.PhaseSnapshot, s.Report, s.ShortBytes))
	}
	return p
}

func during(t *health.Transfer) Progress {
	share := func(percent int64) int { return int(percent * t.Done / max(t.Total, t.Done, 1)) }
	switch {
	case t.Phase == health.PhaseBodies:
		return Progress{30 + share(60), "copying mail", t.String()}
	case t.Total == 0:
		return Progress{5, "fetching accounts and folders", t.String()}
	}
	return Progress{5 + share(15), "fetching accounts and folders", t.String()}
}

// obstacle is why waiting would not help.
func (in *Installation) obstacle(ctx context.Context, s admin.Status) error {
	if s.Drained {
		return fmt.Errorf("%s is set up, but drained: run \"quorumail undrain\" to return it to service", s.Name)
	}
	var r health.Report
	if in.existed && !s.Ready && in.admin.Call(ctx, "health", admin.HealthRequest{}, &r) == nil && r.Verdict.Removed {
		return fmt.Errorf("%s was removed from its cluster. To join again, stop it, empty %s, and use a new join token", s.Name, in.Config.DataDir)
	}
	return nil
}

// blameDisk names a full disk, on which the node could not even log why it stopped.
func (in *Installation) blameDisk(err error) error {
	for _, c := range preflight.DiskFor(in.Config, in.role) {
		if c.Verdict == preflight.Failed {
			return fmt.Errorf("%w\n%s. %s", err, c.Text, c.Remedy)
		}
	}
	return err
}

func pause(ctx context.Context) { task.Sleep(ctx, 200*time.Millisecond) }

// gauge turns what a node says into progress.
type gauge struct {
	role        store.Role
	mostMissing int
}

func (g *gauge) read(s admin.Status, address string) Progress {
	g.mostMissing = max(g.mostMissing, s.Missing)
	i := slices.IndexFunc(s.Members, func(m admin.Member) bool { return m.ID == s.ID })
	switch {
	case s.State == config.RoleFrontEnd && s.Ready:
		return Progress{Percent: 100, Step: s.Name + " is serving as a front end"}
	case s.State == config.RoleFrontEnd:
		return Progress{50, "connecting to the store nodes", s.NotReady}
	case i < 0:
		return Progress{20, "becoming a member", "the other nodes must be able to reach it at " + address}
	case !s.Members[i].Voter && s.Transfer != nil:
		return during(s.Transfer)
	case !s.Members[i].Voter && s.Missing > 0:
		return Progress{90 - 60*s.Missing/g.mostMissing, "copying mail", cmp.Or(s.NotReady, fmt.Sprintf("at least %d messages to go", s.Missing))}
	case g.role == store.RoleReplica && s.Ready && s.RecoveryPointSeconds != nil:
		return Progress{Percent: 100, Step: s.Name + " is following the cluster as a replica"}
	case g.role == store.RoleReplica:
		return Progress{90, "catching up", s.NotReady}
	case !s.Members[i].Voter:
		return Progress{90, "waiting to become a voter", s.Members[i].Waiting}
	case g.role == store.RoleWitness && s.Ready:
		return Progress{Percent: 100, Step: s.Name + " is voting as a witness"}
	case g.role == store.RoleWitness:
		return Progress{95, "catching up", s.NotReady}
	case !s.Ready:
		return Progress{95, "getting ready for clients", s.NotReady}
	}
	return Progress{Percent: 100, Step: s.Name + " is a voter and is serving clients"}
}
