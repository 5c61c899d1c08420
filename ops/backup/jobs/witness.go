package jobs

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// RefuseWitness returns an error that says where to run a backup, if self is a witness. A witness
// would have to fetch nearly every body from a store node, and has no room for temporary files.
func RefuseWitness(v *state.View, self store.ServerID) error {
	if role, err := v.Role(self); err != nil || role != store.RoleWitness {
		return err
	}
	servers, err := v.Servers()
	if err != nil {
		return err
	}
	var names []string
	for _, s := range servers {
		if store.Role(s.Role) == store.RoleStore {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	return i18n.Errorf(store.ErrConflict, "backup.on-witness", "this node is a witness and holds only recent mail: run the command on a store node (%s)", strings.Join(names, ", "))
}

func (s *Service) refuseWitness() error {
	v := s.cfg.Store.View()
	defer v.Close()
	return RefuseWitness(v, store.ServerID(s.cfg.ID))
}

func (s NodeSource) refuseWitness() error {
	v := s.Replica.View()
	defer v.Close()
	return RefuseWitness(v, s.Self)
}

// onWitness reports whether a body that no store node has can still be read. That is so when a store
// node returns from an outage during which the other one was lost (W2).
func (s NodeSource) onWitness(ctx context.Context, v *state.View, id store.BodyID) bool {
	if p, err := v.Placement(); err != nil || len(p.Witnesses()) == 0 {
		return false
	}
	r, _, err := s.Replica.OpenEncoded(ctx, id)
	return err == nil && r.Close() == nil
}
