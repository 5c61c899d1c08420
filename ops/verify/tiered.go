package verify

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// checkTiered reads the bodies of a batch that are in the object store, and returns the others.
func (r *run) checkTiered(ctx context.Context, batch []body, states map[store.EmailID]bodyState) (local []body, err error) {
	var tiered []body
	v := r.cfg.Store.View()
	for _, b := range batch {
		is, lookupErr := v.IsTiered(store.BodyID(b.ref.ID))
		if err = errors.Join(err, lookupErr); is {
			tiered = append(tiered, b)
		} else {
			local = append(local, b)
		}
	}
	v.Close()
	if err != nil {
		return nil, err
	}
	return local, r.readTiered(ctx, tiered, states)
}

// readTiered reads each body once, on this node: the object store has its own redundancy. A store
// that cannot be reached proves no loss.
func (r *run) readTiered(ctx context.Context, list []body, states map[store.EmailID]bodyState) error {
	for _, b := range list {
		if err := r.pace(ctx, b.ref); err != nil {
			return err
		}
		s := bodyState{state: admin.BodyUnchecked}
		if r.cfg.ReadTiered != nil {
			switch damaged, err := r.cfg.ReadTiered(ctx, store.BodyID(b.ref.ID)); {
			case err == nil:
				s.state = admin.BodyOK
			case damaged:
				s = bodyState{admin.BodyUnreadable, []string{"the object store"}}
			case errors.Is(err, store.ErrNotFound):
				continue // deleted meanwhile
			}
		}
		states[b.email] = s
		r.report.Bodies[s.state]++
	}
	return nil
}
