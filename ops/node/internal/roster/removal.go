package roster

import (
	"context"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// reachTimeout is how long a node may take to show that it is running.
const reachTimeout = 3 * time.Second

// checkRemoval refuses a removal that would leave too few copies of older mail, which a witness
// does not hold. Removing a node that is down costs no copy that can be read.
func (r *Roster) checkRemoval(ctx context.Context, id cluster.ServerID, force bool) error {
	v := r.Replica.View()
	p, err := v.Placement()
	if err != nil {
		v.Close()
		return err
	}
	full, witnesses := p.FullCopies(), p.Witnesses()
	v.Close()
	switch {
	case !slices.Contains(full, store.ServerID(id)):
	case len(full) == 1 && len(witnesses) > 0:
		return i18n.Errorf(store.ErrConflict, "node.remove-last-store", "%s is the last store node that holds all mail, and cannot be removed", r.Name(id))
	case len(full) == 2 && len(witnesses) > 0 && !force && r.answers(ctx, id):
		return i18n.Errorf(store.ErrConflict, "node.remove-leaves-one-copy",
			"without %[1]s only one store node would hold all mail, because a witness keeps only recent mail: use quorumail node replace %[1]s, or add --force to remove it anyway", r.Name(id))
	}
	return nil
}

// answers asks the node itself, because gossip takes seconds to notice that it has stopped.
func (r *Roster) answers(ctx context.Context, id cluster.ServerID) bool {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	_, err := r.cluster.Call(ctx, id, methodHealth, nil)
	return err == nil
}
