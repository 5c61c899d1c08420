package roster

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

// Register adds the admin methods that remove a node and change its address.
func (r *Roster) Register(s *admin.Server) {
	admin.Handle(s, "node.remove", r.remove)
	admin.Handle(s, "node.address", r.address)
	s.Describe(
		admin.Method{Name: "node.remove", Summary: "Remove a node from the cluster", Effect: admin.Repairs, Who: admin.SiteAdmins, Logged: "id force", Bulk: true},
		admin.Method{Name: "node.address", Summary: "Show or change the address of a node", Effect: admin.Repairs, Who: admin.Local, Logged: "id address", ReadsWithout: "address"},
	)
}

// remove removes a front end at once, or requests the removal of a store node and reports the
// progress. If both have the name, it means the store node.
func (r *Roster) remove(ctx context.Context, req admin.RemoveRequest) (admin.Removal, error) {
	id, err := r.serverID(req.ID)
	if err != nil {
		return admin.Removal{}, err
	}
	if string(id) == req.ID {
		if front, err := r.RemoveFrontEnd(ctx, req.ID); front != "" || err != nil {
			return admin.Removal{ID: front, Done: err == nil}, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := r.checkRemoval(ctx, id, req.Force); err != nil {
		return admin.Removal{}, err
	}
	remove := r.manager.Remove
	if req.Force {
		remove = r.manager.ForceRemove
	}
	p, err := remove(ctx, id)
	return admin.Removal{ID: string(id), Done: p.Done, Waiting: p.Waiting}, err
}

// address sets a member's address if the request has one, and tests whether the member answers.
// It needs no quorum.
func (r *Roster) address(_ context.Context, req admin.AddressRequest) (admin.NodeAddress, error) {
	id, err := r.serverID(req.ID)
	if err != nil {
		return admin.NodeAddress{}, err
	}
	if !slices.ContainsFunc(r.cluster.Configuration().Servers, func(s cluster.Server) bool { return s.ID == id }) {
		return admin.NodeAddress{}, i18n.Errorf(store.ErrNotFound, "node.not-member", "%s is not a member of the cluster", req.ID)
	}
	if req.Address != nil {
		if *req.Address != "" {
			if err := config.ReachableAddress(*req.Address); err != nil {
				return admin.NodeAddress{}, store.Errorf(store.ErrInvalid, "%w", err)
			}
		}
		if err := r.cluster.SetAddress(id, *req.Address); err != nil {
			return admin.NodeAddress{}, err
		}
	}
	out := admin.NodeAddress{ID: string(id), Name: r.Name(id), Addresses: r.cluster.Addresses(id)}
	if id != r.ID {
		out.Unreachable = r.cluster.Meet(id).Trouble
	}
	return out, nil
}

// serverID finds a server by its ID, or by its name if only one current server has that name.
func (r *Roster) serverID(text string) (cluster.ServerID, error) {
	servers, err := Store{r.Replica}.Servers()
	if err != nil {
		return "", err
	}
	var named []string
	for _, s := range servers {
		if s.Id == text {
			return cluster.ServerID(text), nil
		}
		if s.Name == text && !s.Removed {
			named = append(named, s.Id)
		}
	}
	if members := r.membersAmong(named); len(members) > 0 { // the others never finished joining
		named = members
	}
	switch len(named) {
	case 0:
		return cluster.ServerID(text), nil // the leader may know it already
	case 1:
		return cluster.ServerID(named[0]), nil
	}
	return "", i18n.Errorf(store.ErrConflict, "node.ambiguous-name", "several nodes are named %s: use one of the IDs %s", text, strings.Join(named, ", "))
}

func (r *Roster) membersAmong(ids []string) (members []string) {
	for _, s := range r.cluster.Configuration().Servers {
		if slices.Contains(ids, string(s.ID)) {
			members = append(members, string(s.ID))
		}
	}
	return members
}
