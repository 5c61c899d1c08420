package store

import "fmt"

// Role says which bodies a member of the cluster holds, and whether it serves clients. The numbers
// are stored data and never change.
type Role uint32

const (
	// RoleStore is a full node: it votes, holds every body and serves clients.
	RoleStore Role = iota
	// RoleWitness votes and holds all metadata, but holds a body only until every store node has it.
	RoleWitness
	// RoleReplica is an off-site replica: it holds every body, but neither votes nor serves clients.
	RoleReplica
)

var roleNames = [...]string{RoleStore: "store", RoleWitness: "witness", RoleReplica: "replica"}

// String returns "store", "witness" or "replica".
func (r Role) String() string {
	if r > RoleReplica {
		return fmt.Sprintf("role %d", uint32(r))
	}
	return roleNames[r]
}

// ParseRole is the inverse of String.
func ParseRole(name string) (Role, error) {
	for r, known := range roleNames {
		if name == known {
			return Role(r), nil
		}
	}
	return 0, Errorf(ErrInvalid, "unknown role %q: use store, witness or replica", name)
}
