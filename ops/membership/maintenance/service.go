package maintenance

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// Store is this node's copy of the state.
type Store interface{ record.Store }

// Cluster knows the members and reaches them, this node included.
type Cluster interface {
	Configuration() cluster.Configuration
	Leader() cluster.ServerID
	Call(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error)
}

// Membership changes who votes.
type Membership interface {
	Remove(context.Context, cluster.ServerID) (membership.Progress, error)
	Waits(context.Context) (map[cluster.ServerID]string, error)
}

// Config says what a Service works with. All of it is required, but only one of Invite and InviteAs.
type Config struct {
	Self       string // this node's id
	Store      Store
	Cluster    Cluster
	Membership Membership
	Gossip     func(cluster.ServerID) gossip.Member
	// Invite makes an invite, and tells the hash by which the state knows it.
	Invite func(ctx context.Context, validMinutes int) (token string, hash [32]byte, err error)
	// RequireAgreement fails unless all voters have the same state. Nil: an upgrade is finished without that.
	RequireAgreement func(ctx context.Context) error
	// Upgraded does the work that has waited for the new format. It may be nil.
	Upgraded func(ctx context.Context) error
	// InviteAs is Invite for any role. Without it, only store nodes can be replaced.
	InviteAs func(ctx context.Context, validMinutes int, role store.Role) (token string, hash [32]byte, err error)
	Logger   *slog.Logger
}

// Service answers administrators, and brings replacements to their end.
type Service struct{ cfg Config }

// New makes one.
func New(cfg Config) *Service {
	cfg.Logger = cfg.Logger.With("pkg", "maintenance")
	if cfg.InviteAs == nil {
		cfg.InviteAs = func(ctx context.Context, validMinutes int, role store.Role) (string, [32]byte, error) {
			if role != store.RoleStore {
				return "", [32]byte{}, store.Errorf(store.ErrInvalid, "no join token can be created for a %s", role)
			}
			return cfg.Invite(ctx, validMinutes)
		}
	}
	return &Service{cfg}
}

// Register says who answers which method. Changes count as repairs, for they must work in a cluster that is too old to have an audit log.
func (s *Service) Register(server *admin.Server) {
	admin.Handle(server, "node.list", s.List)
	admin.Handle(server, "node.drain", s.Drain)
	admin.Handle(server, "node.undrain", s.Undrain)
	admin.Handle(server, "node.invite", s.inviteNode)
	admin.Handle(server, "node.replace", s.Replace)
	admin.Handle(server, "node.replace.cancel", s.CancelReplacement)
	admin.Handle(server, "node.role", s.ChangeRole)
	admin.Handle(server, "upgrade.check", s.CheckUpgrade)
	admin.HandleLong(server, "upgrade.finish", s.FinishUpgrade)
	server.Describe([]admin.Method{
		{Name: "node.list", Summary: "List the nodes, with their drains and replacements", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "node.drain", Summary: "Start draining a node", Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "id"},
		{Name: "node.undrain", Summary: "Return a drained node to service", Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "id"},
		{Name: "node.invite", Summary: "Create a join token that is valid for an hour; not allowed with an API token", Needs: admin.Confirmed, Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "role"},
		{Name: "node.replace", Summary: "Create a join token for a node that replaces another; not allowed with an API token", Needs: admin.Confirmed, Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "id"},
		{Name: "node.replace.cancel", Summary: "Cancel the replacement of a node", Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "id"},
		{Name: "node.role", Summary: "Turn a witness into a store node, or a store node into a witness", Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "id role"},
		{Name: "upgrade.check", Summary: "Show the progress of a rolling upgrade", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "upgrade.finish", Summary: "Finish a rolling upgrade; this cannot be undone", Effect: admin.Repairs, Who: admin.SiteAdmins},
	}...)
}

// List needs no majority.
func (s *Service) List(ctx context.Context, _ admin.Empty) (admin.Nodes, error) {
	p, _, err := s.readPlan()
	if err != nil {
		return admin.Nodes{}, err
	}
	all, err := s.askMembers(ctx)
	if err != nil {
		return admin.Nodes{}, err
	}
	out := admin.Nodes{Self: s.cfg.Self, Nodes: []admin.Node{}, Replacements: []admin.Replacement{}}
	for _, m := range all {
		out.Nodes = append(out.Nodes, admin.Node{ID: m.id, Name: m.name, Address: m.address, Program: m.Program, Role: m.role.String(), Voter: m.voter, Alive: m.alive,
			Ready: m.ready(), Serves: m.serves(), Drain: m.drainAmong(all, &p), RoleChange: m.roleChange(all, &p)})
	}
	for _, r := range p.Replacements {
		out.Replacements = append(out.Replacements, s.progress(ctx, r, all))
	}
	out.Upgrade, err = s.upgradeOf(all)
	return out, err
}

// majorityTime is how long a node without a majority keeps an administrator waiting.
const majorityTime = 10 * time.Second

func (s *Service) catchUp(ctx context.Context) error {
	switch err := record.BarrierWithin(ctx, majorityTime, s.cfg.Store); {
	case errors.Is(err, cluster.ErrBehind):
		return i18n.Errorf(store.ErrUnavailable, "node.catching-up", "this node is still catching up with the others, so nothing was changed")
	case err != nil:
		return i18n.Errorf(store.ErrUnavailable, "node.no-quorum", "this node cannot reach a quorum, so nothing was changed")
	}
	return nil
}
