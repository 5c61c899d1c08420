package dev

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/store"
)

// shape is the cluster that the command line asks for.
type shape struct {
	stores           int // 0: the default, or those of an existing cluster
	witness, replica bool
}

// roles returns the role of each node of a new cluster, in the order in which they join.
func (s shape) roles() ([]store.Role, error) {
	stores := cmp.Or(s.stores, DefaultNodes)
	if s.witness {
		stores = cmp.Or(s.stores, 2)
	}
	switch {
	case stores < 1 || stores > 9:
		return nil, fmt.Errorf("--nodes is %d: choose 1 to 9", stores)
	case s.witness && stores < 2:
		return nil, fmt.Errorf("--witness needs at least 2 store nodes, and --nodes is %d", stores)
	}
	roles := slices.Repeat([]store.Role{store.RoleStore}, stores)
	if s.witness {
		roles = append(roles, store.RoleWitness)
	}
	if s.replica {
		roles = append(roles, store.RoleReplica)
	}
	return roles, nil
}

// checkShape returns an error if the command line asks for more or other nodes than the existing
// cluster was created with.
func (l *layout) checkShape(s shape) error {
	const advice = "%s contains a cluster without a %[2]s: omit --%[2]s, or choose another directory with --dir"
	switch stores := len(l.withRole(store.RoleStore)); {
	case s.stores > 0 && s.stores != stores:
		return fmt.Errorf("%s contains a cluster of %d nodes, not %d: omit --nodes, or choose another directory with --dir", l.dir, stores, s.stores)
	case s.witness && len(l.withRole(store.RoleWitness)) == 0:
		return fmt.Errorf(advice, l.dir, store.RoleWitness)
	case s.replica && len(l.withRole(store.RoleReplica)) == 0:
		return fmt.Errorf(advice, l.dir, store.RoleReplica)
	}
	return nil
}

// withRole returns the nodes that joined with a role.
func (l *layout) withRole(role store.Role) []placed {
	return slices.DeleteFunc(slices.Clone(l.Nodes), func(p placed) bool { return p.Role != role })
}

// storeNodes returns the nodes that serve clients.
func storeNodes(nodes []Node) []Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.Role != store.RoleStore.String() })
}
