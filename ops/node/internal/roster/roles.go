package roster

import (
	"math"
	"slices"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store"
)

// Role returns a member's role.
func (r *Roster) Role(id cluster.ServerID) store.Role { return r.Replica.RoleOf(store.ServerID(id)) }

// StoreNodes returns the members that hold all mail and serve clients.
func (r *Roster) StoreNodes() []cluster.Server {
	return slices.DeleteFunc(slices.Clone(r.Servers()), func(s cluster.Server) bool { return r.Role(s.ID) != store.RoleStore })
}

// MainSite returns all members except the off-site replicas.
func (r *Roster) MainSite() []cluster.Server {
	return slices.DeleteFunc(slices.Clone(r.Servers()), func(s cluster.Server) bool { return r.Role(s.ID) == store.RoleReplica })
}

// recoveryPoint returns the age of a replica's recovery point in seconds, or nil if it has none or
// is not a replica. It rounds up, so that it never promises too much.
func (r *Roster) recoveryPoint(id cluster.ServerID) *float64 {
	point, err := r.Replica.RecoveryPoint(store.ServerID(id))
	if err != nil || point.Copying {
		return nil
	}
	return new(math.Ceil(point.Age.Seconds()*1000) / 1000)
}
