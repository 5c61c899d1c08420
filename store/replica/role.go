package replica

import (
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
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
