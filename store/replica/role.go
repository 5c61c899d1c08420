package replica

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Role returns this node's role, as far as it has applied the log.
func (r *Replica) Role() store.Role { return r.RoleOf(r.cfg.Self) }

// RoleOf returns a server's role. An unknown server counts as a store node.
func (r *Replica) RoleOf(id store.ServerID) store.Role {
	v := r.View()
	defer v.Close()
	role, err := v.Role(id)
	if err != nil {
		r.cfg.Logger.Error("failed to read the role of a node", "server", string(id), "err", err)
	}
	return role
}

// self returns this node's record, or nil if it has none.
func (r *Replica) self() *storepb.Server {
	v := r.View()
	defer v.Close()
	s, err := v.Server(r.cfg.Self)
	if err != nil {
		return nil
	}
	return s
}

// sortByRole puts store nodes first, then witnesses, then replicas, whose link is the slowest.
func (r *Replica) sortByRole(servers []store.ServerID) {
	roles := make(map[store.ServerID]store.Role, len(servers))
	for _, id := range servers {
		roles[id] = r.RoleOf(id)
	}
	slices.SortStableFunc(servers, func(a, b store.ServerID) int { return cmp.Compare(roles[a], roles[b]) })
}

// withPlacement calls f with the current placement of bodies, and the view that it is based on.
func (r *Replica) withPlacement(f func(*state.View, *state.Placement) error) error {
	v := r.View()
	defer v.Close()
	p, err := v.Placement()
	if err != nil {
		return fmt.Errorf("read the placement of bodies: %w", err)
	}
	return f(v, p)
}
