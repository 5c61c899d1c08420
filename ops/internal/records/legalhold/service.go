package legalhold

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Service answers the admin methods. All fields are required.
type Service struct {
	Store record.Store
	Now   func() time.Time
	// Audit records an action in the audit log, like admin.Server.Audit.
	Audit func(ctx context.Context, c admin.Call, do func() error) error
}

// Register adds the methods to the admin API. They have no Subject, so a domain administrator does
// not find a site administrator's holds in the audit log.
func (s *Service) Register(server *admin.Server) {
	server.Describe(
		admin.Method{Name: "legal-hold.list", Summary: "List the legal holds", Effect: admin.Reads, Who: admin.DomainAdmins},
		admin.Method{Name: "legal-hold.add", Summary: "Place accounts, groups or domains under a new legal hold", Who: admin.DomainAdmins, Logged: "name reason add"},
		admin.Method{Name: "legal-hold.set", Summary: "Extend or narrow a legal hold, or change its reason", Who: admin.DomainAdmins, Logged: "name reason add remove"},
		admin.Method{Name: "legal-hold.release", Summary: "Release a legal hold", Who: admin.DomainAdmins, Logged: "name"})
	admin.Handle(server, "legal-hold.list", s.list)
	admin.Handle(server, "legal-hold.add", s.add)
	admin.Handle(server, "legal-hold.set", s.set)
	admin.Handle(server, "legal-hold.release", s.release)
}

// snapshot is a view with what the methods need from it.
type snapshot struct {
	*state.View
	holds   []*storepb.LegalHold
	removed map[uint64]*storepb.Account
}

// read calls f with a snapshot that shows every acknowledged write.
func (s *Service) read(ctx context.Context, f func(*snapshot) error) error {
	v, err := record.Latest(ctx, s.Store)
	if err != nil {
		return err
	}
	defer v.Close()
	holds, holdsErr := v.LegalHolds()
	removed, err := v.RemovedAccounts()
	if err := errors.Join(holdsErr, err); err != nil {
		return err
	}
	snap := &snapshot{View: v, holds: holds, removed: map[uint64]*storepb.Account{}}
	for _, r := range removed {
		snap.removed[r.Account.Id] = r.Account
	}
	return f(snap)
}

func (s *Service) list(ctx context.Context, q admin.LegalHoldQuery) ([]admin.LegalHold, error) {
	list, caller := []admin.LegalHold{}, admin.CallerOf(ctx)
	err := s.read(ctx, func(v *snapshot) (err error) {
		var covered target
		if q.Covering != "" {
			if covered, err = v.resolve(caller, q.Covering); err != nil {
				return err
			}
		}
		for _, h := range v.holds {
			if q.Covering != "" && !covered.isCoveredBy(h) {
				continue
			}
			shown, visible, err := v.describe(caller, h)
			if err != nil {
				return err
			} else if visible {
				list = append(list, shown)
			}
		}
		return nil
	})
	return list, err
}

func (s *Service) put(ctx context.Context, h *storepb.LegalHold, create bool) error {
	_, err := s.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_PutLegalHold{PutLegalHold: &storepb.PutLegalHold{Hold: h, Create: create}}
	})
	return err
}
