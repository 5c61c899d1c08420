package roster

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/gossip"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/membership"
	"github.com/quorumail/quorumail/ops/node/internal/ready"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// Roster describes the members of the cluster. All exported fields are required. Attach must be
// called before any method that needs the cluster.
type Roster struct {
	Node            *config.Config
	ID              cluster.ServerID // of this node
	Version         string           // of this binary
	Replica         *replica.Replica
	Ready           *ready.State
	ClientAddresses string // this node's listeners, which gossip announces
	// RemoveFrontEnd removes the front end with a name or ID. It returns "" if there is none.
	RemoveFrontEnd func(ctx context.Context, name string) (id string, err error)
	Logger         *slog.Logger

	cluster  *cluster.Node
	manager  *membership.Manager
	talker   *membership.Talker
	gossip   gossipWatch
	networks networkCache
}

// Attach connects the roster to the cluster, before the cluster serves other nodes.
func (r *Roster) Attach(c *cluster.Node, manager *membership.Manager, talker *membership.Talker) {
	r.cluster, r.manager, r.talker = c, manager, talker
	c.Handle(methodHealth, func(context.Context, cluster.ServerID, []byte) ([]byte, error) { return json.Marshal(r.Health()) })
}

// IsLeader reports whether this node is the leader.
func (r *Roster) IsLeader() bool { return r.cluster.IsLeader() }

// Leader returns the current leader, or "" if none is known.
func (r *Roster) Leader() store.ServerID { return store.ServerID(r.cluster.Leader()) }

// IsWitness reports whether a member is a witness.
func (r *Roster) IsWitness(id cluster.ServerID) bool {
	return r.Replica.RoleOf(store.ServerID(id)) == store.RoleWitness
}

// Servers returns the members in the current Raft configuration.
func (r *Roster) Servers() []cluster.Server { return r.cluster.Configuration().Servers }

// Others returns the IDs of all members except this node.
func (r *Roster) Others() (ids []cluster.ServerID) {
	for _, s := range r.Servers() {
		if s.ID != r.ID {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// Alive reports whether id is this node, or a member that gossip considers alive.
func (r *Roster) Alive(id cluster.ServerID) bool {
	return id == r.ID || r.talker.Member(id).State == gossip.Alive
}

// Name returns a member's name, or its ID if it has no name.
func (r *Roster) Name(id cluster.ServerID) string {
	servers, err := Store{r.Replica}.Servers()
	if err == nil {
		for _, s := range servers {
			if s.Id == string(id) && s.Name != "" {
				return s.Name
			}
		}
	}
	return string(id)
}

// Lag returns the number of committed entries that this node has not applied.
func (r *Roster) Lag() uint64 {
	s := r.cluster.Status()
	return s.Commit - min(s.Commit, s.Applied)
}

// RejectRemoved returns an error if a server was removed from the cluster and must not connect.
func (r *Roster) RejectRemoved(id cluster.ServerID) error {
	v := r.Replica.View()
	defer v.Close()
	s, err := v.Server(store.ServerID(id))
	if err == nil && s.Removed {
		return fmt.Errorf("node %s was removed from the cluster", id)
	}
	return nil // an unknown server may have joined while this node was down
}

// Health returns what this node announces about itself by gossip.
func (r *Roster) Health() gossip.Health {
	h := gossip.Health{Version: r.Version, ClientAddresses: r.ClientAddresses, Load: loadAverage(), Applied: r.cluster.Status().Applied, Ready: true}
	if err := r.Ready.Check(); err != nil {
		h.Ready, h.NotReady = false, err.Error()
	}
	return h
}

// List returns the members with what gossip and the leader report about each.
func (r *Roster) List(ctx context.Context, names map[cluster.ServerID]string) (out []admin.Member) {
	waits, err := r.manager.Waits(ctx)
	if err != nil {
		r.Logger.Debug("failed to get pending membership changes from the leader", "pkg", "node", "err", err)
	}
	commit, contacts := r.cluster.Status().Commit, r.cluster.Contacts()
	for _, peer := range r.cluster.Configuration().Servers {
		g := r.talker.Member(peer.ID)
		out = append(out, admin.Member{ID: string(peer.ID), Name: names[peer.ID], Address: peer.Address, Voter: peer.Voter, Waiting: waits[peer.ID], Unreachable: contacts[peer.ID].Trouble,
			Alive: g.State == gossip.Alive, State: string(g.State), Version: g.Version, Load: g.Load, Lag: commit - min(commit, g.Applied),
			Ready: g.Ready && g.State == gossip.Alive, NotReady: g.NotReady, Clients: g.ClientAddresses,
			Role: r.Role(peer.ID).String(), RecoveryPointSeconds: r.recoveryPoint(peer.ID)})
	}
	return out
}

// Survey implements survey.Config.Members.
func (r *Roster) Survey(ctx context.Context) (members []admin.Member, leader string, commit uint64) {
	members, s := r.List(ctx, nil), r.cluster.Status()
	for i := range members {
		members[i].Name = r.Name(cluster.ServerID(members[i].ID))
	}
	return members, string(s.Leader), s.Commit
}

// VotersDown returns the names of the unreachable voters, except one.
func (r *Roster) VotersDown(ctx context.Context, except cluster.ServerID) []string {
	members, _, _ := r.Survey(ctx)
	members = slices.DeleteFunc(members, func(m admin.Member) bool { return m.ID == string(except) })
	return admin.Status{Members: members}.VotersDown()
}

// FollowsReadyLeader reports whether another node is the leader, is ready, and runs this version.
func (r *Roster) FollowsReadyLeader() bool {
	id := r.cluster.Status().Leader
	leader := r.talker.Member(id)
	return id != "" && id != r.ID && leader.Ready && leader.Version == r.Version && r.Ready.ServesReaders()
}

// Now returns the time according to most reachable members.
func (r *Roster) Now() time.Time {
	byID := func(id cluster.ServerID) string { return string(id) } // names would need a read of the state
	return health.TimeOfMost(time.Now(), r.clocksBy(byID))
}

// Clocks returns how far the clock of each reachable member is ahead of this node's, by name.
func (r *Roster) Clocks() map[string]time.Duration { return r.clocksBy(r.Name) }

func (r *Roster) clocksBy(key func(cluster.ServerID) string) map[string]time.Duration {
	ahead := map[string]time.Duration{key(r.ID): 0}
	for id, with := range r.cluster.Contacts() {
		if with.ClockKnown {
			ahead[key(id)] = with.Ahead
		}
	}
	return ahead
}

// loadAverage returns the one-minute load average per CPU, or 0 if the system does not report it.
func loadAverage() float64 {
	raw, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return 0
	}
	first, _, _ := strings.Cut(string(raw), " ")
	load, err := strconv.ParseFloat(first, 64)
	if err != nil {
		return 0
	}
	return load / float64(runtime.NumCPU())
}
