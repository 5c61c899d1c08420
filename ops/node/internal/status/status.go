package status

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/health/survey"
	"github.com/quorumail/quorumail/ops/mailflow"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/ops/node/internal/roster"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
)

// Reporter reports on this node. Other nodes can ask while the node is starting, so the node sets
// the Sources later, with Start.
type Reporter struct {
	Node    *config.Config
	Version string // of this binary
	Cluster *cluster.Node

	Sources
	started atomic.Bool // Sources is set

	mailRate, settled costlyCount
}

// Sources are the components that a Reporter reads. All fields are required.
type Sources struct {
	Replica     *replica.Replica
	Ready       *ready.State
	Roster      *roster.Roster
	Presence    *membership.Presence
	Gateway     *gateway.Gateway
	Certificate *certificate.Keeper
	Mail        *mailflow.Flow
	Surveyor    *survey.Surveyor
	Disks       func() (data health.Disk, bodies *health.Disk, err error)
	Port        *transport.Port
	Listeners   func() map[string]string // addresses by name
	Sessions    func() int
	Bodies      func() blob.Stats
	Fronts      func() []admin.FrontEnd // the front ends that DNS points to
	Findings    func() []health.Finding // of all other components
}

// Start provides the sources. Until then the Reporter answers that the node is starting.
func (r *Reporter) Start(s Sources) {
	r.Sources = s
	r.started.Store(true)
}

// Register adds the admin method "status", which status answers.
func Register(s *admin.Server, status func(context.Context, admin.Empty) (admin.Status, error)) {
	admin.Handle(s, "status", status)
	s.Describe(admin.Method{Name: "status", Summary: "Show the status of the node and its cluster", Effect: admin.Reads, Who: admin.SiteAdmins})
}

// Status returns the status of this node and its cluster.
func (r *Reporter) Status(ctx context.Context, _ admin.Empty) (admin.Status, error) {
	s := r.Cluster.Status()
	v := r.Replica.View()
	defer v.Close()
	known, err := v.Servers()
	if err != nil {
		return admin.Status{}, err
	}
	names := map[cluster.ServerID]string{}
	for _, x := range known {
		names[cluster.ServerID(x.Id)] = x.Name
	}
	queues, err := adminapi.QueueCounts(v)
	if err != nil {
		return admin.Status{}, err
	}
	missing, err := r.Replica.ToFetch(maxMissing)
	if err != nil {
		return admin.Status{}, err
	}
	out := admin.Status{Name: r.Node.Name, ID: string(r.Roster.ID), State: s.State, Leader: names[s.Leader], Term: s.Term, Last: s.Last, Commit: s.Commit, Applied: s.Applied,
		Missing: missing, Queues: queues, Listeners: r.Listeners(), Version: r.Version, Ready: true, HasHealth: true, CertificateUntil: r.Certificate.Until()}
	if err := r.Ready.Check(); err != nil {
		out.Ready, out.NotReady, out.Drained = false, err.Error(), errors.Is(err, ready.ErrDrained)
		out.DiskLow = r.Ready.Stage() == ready.Serving && errors.Is(err, store.ErrNoSpace)
	}
	for _, removed := range r.Presence.Findings() {
		out.Ready, out.NotReady = false, removed.Problem.EN
	}
	out.Transfer = Transfer(r.Cluster, r.Replica)
	out.Members = r.Roster.List(ctx, names)
	out.FrontEnds = r.Gateway.List()
	out.Warnings = r.warnings(ctx, s.Leader)
	err = r.addRoles(&out)
	return out, err
}

// Transfer returns how far a node is with its snapshot or with the bodies of it, or nil.
func Transfer(c *cluster.Node, r *replica.Replica) *health.Transfer {
	if p, ok := c.SnapshotProgress(); ok {
		return health.NewTransfer(health.PhaseSnapshot, p.Report, p.ShortBytes)
	}
	if p, ok := r.RefillProgress(); ok && p.Done < p.Total {
		return health.NewTransfer(health.PhaseBodies, p, 0)
	}
	return nil
}

// warnings returns this node's warnings and the leader's, because only the leader knows of some problems.
func (r *Reporter) warnings(ctx context.Context, leader cluster.ServerID) []string {
	out := problems(append(r.sharedFindings(), r.localFindings()...))
	if leader == "" || leader == r.Roster.ID {
		return out
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second) // a status without them is better than none
	defer cancel()
	for _, w := range r.Surveyor.Warnings(ctx, string(leader)) {
		if !slices.Contains(out, w) {
			out = append(out, w)
		}
	}
	return out
}

// Condition returns a line for "systemctl status". It takes the locks of the Raft log, so it hangs
// if the log does, which the watchdog then notices. It calls no other node.
func (r *Reporter) Condition() string {
	role := r.Cluster.Status().State
	if own := r.Replica.Role(); own != store.RoleStore {
		role += " (" + own.String() + ")"
	}
	switch err := r.Ready.Check(); {
	case r.Ready.Stage() == ready.Serving && errors.Is(err, store.ErrNoSpace):
		return "serving as " + role + ", but not accepting mail: " + err.Error()
	case err != nil:
		return "not serving: " + err.Error()
	}
	return "serving as " + role
}
