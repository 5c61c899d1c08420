package orphans

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ldapsource"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// SweepInterval is how often the leader calls Sweep.
const SweepInterval = 10 * time.Minute

// Service lists and deletes orphans. All fields are required.
type Service struct {
	Store  record.Store
	Tables record.Tables
}

// Register adds the method that "upgrade check" calls.
func (s Service) Register(server *admin.Server) {
	server.Describe(admin.Method{Name: "upgrade.orphans", Summary: "List the records whose owner no longer exists", Effect: admin.Reads, Who: admin.SiteAdmins})
	admin.Handle(server, "upgrade.orphans", s.list)
}

func (s Service) list(ctx context.Context, _ admin.Empty) ([]string, error) {
	v, err := record.Latest(ctx, s.Store)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	found, err := s.find(v)
	list := []string{}
	for owner, kinds := range found {
		for _, kind := range slices.Compact(kinds) {
			list = append(list, fmt.Sprintf("%s of %s", kind, owner))
		}
	}
	slices.Sort(list)
	return list, err
}

// Sweep deletes the orphans, except those of LDAP groups.
func (s Service) Sweep(ctx context.Context) error {
	// A local view is enough to find nothing, and an idle cluster needs no read barrier for that.
	v := s.Store.View()
	cluster, clusterErr := v.Cluster()
	found, err := s.find(v)
	mayReturn, ldapErr := ldapsource.GroupMayReturn(v)
	v.Close()
	maps.DeleteFunc(found, func(owner scope.Scope, _ []string) bool { return mayReturn(owner) })
	if err := errors.Join(clusterErr, ldapErr, err); err != nil || len(found) == 0 || cluster.Version < store.FormatLifecycles {
		return err
	}
	return s.Tables.Sweep(ctx, s.Store, func(owner scope.Scope) bool { return found[owner] != nil })
}

// find returns the kinds of the orphans, by owner.
func (s Service) find(v *state.View) (map[scope.Scope][]string, error) {
	found := map[scope.Scope][]string{}
	err := s.Tables.Orphans(v, func(scope.Scope) bool { return true }, func(o record.Owned) bool {
		found[o.Owner] = append(found[o.Owner], o.Kind)
		return true
	})
	if err != nil || len(found) == 0 {
		return nil, err
	}
	// An account's restrictions still apply to the mail that it has left in the queue.
	return found, v.QueueMessages(func(m *storepb.QueueMessage) {
		for _, id := range append(m.Via, m.Account) {
			delete(found, scope.Account(store.AccountID(id)))
		}
	})
}
