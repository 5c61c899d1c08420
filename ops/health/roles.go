package health

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// Is reports whether the node has a role. A report from an older version has only store nodes.
func (n Node) Is(role store.Role) bool {
	return cmp.Or(n.Role, store.RoleStore.String()) == role.String()
}

// WithRole returns the nodes that have a role.
func (f Facts) WithRole(role store.Role) []Node {
	return slices.DeleteFunc(slices.Clone(f.Nodes), func(n Node) bool { return !n.Is(role) })
}

// MainSite returns all nodes except the off-site replicas.
func (f Facts) MainSite() []Node {
	return slices.DeleteFunc(slices.Clone(f.Nodes), func(n Node) bool { return n.Is(store.RoleReplica) })
}

// available reports whether a node can store new mail. A drained node does so when it is needed.
func (n Node) available() bool { return n.Ready || n.Drained() && !n.diskFull() }

// availableStores counts the store voters that are available. Only they can serve clients.
func (f Facts) availableStores() (count int) {
	for _, n := range f.WithRole(store.RoleStore) {
		if n.Voter && n.available() {
			count++
		}
	}
	return count
}

// acceptsMail reports whether a cluster that has a quorum can also store new mail.
func (f Facts) acceptsMail() bool {
	voters, _, ready := f.votes()
	return 2*ready > voters && f.availableStores() > 0
}

// redundancy advises a cluster that is too small to tolerate a failure.
func (f Facts) redundancy() []Finding {
	nodes, stores := len(f.MainSite()), len(f.WithRole(store.RoleStore))
	problem := i18n.Plural("health.too-few-nodes", nodes, "the cluster has %d node; high availability requires three", "the cluster has %d nodes; high availability requires three")
	remedy := i18n.New("health.too-few-nodes-remedy", "add a node: `quorumail invite`")
	switch {
	case stores >= 2 && nodes >= 3:
		return nil
	case stores == 2:
		remedy = i18n.New("health.two-nodes-remedy", "add a witness on a small machine with `quorumail invite --witness`, or a third store node with `quorumail invite`")
	case stores < len(f.Nodes):
		problem = i18n.New("health.one-store-node", "the cluster has only one store node; high availability requires two and a witness, or three")
	}
	return []Finding{NewFinding(Advice, "setup.machines", "", problem, remedy)}
}
