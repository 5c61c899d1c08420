package roster

import (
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
