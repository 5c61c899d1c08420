package restriction

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"

	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Service enforces and administers restrictions. All fields are required, but the checks of logins
// do not use Approvals and Protects.
type Service struct {
	Store     record.Store
	Approvals *approval.Desk
	// TrustedNetworks returns the networks whose mail is internal even without a login.
	TrustedNetworks func() []netip.Prefix
	// Protects is authority.Config.Protects.
	Protects protection
	Logger   *slog.Logger

	protectedAt sync.Map // see stillProtects
}

// policy returns an account's policy according to this node's copy of the state.
func (s *Service) policy(id store.AccountID) (Policy, error) {
	v := s.Store.View()
	defer v.Close()
	if used, err := everUsed(v); err != nil || !used {
		return nil, err
	}
	return PolicyOf(v, id)
}

// read calls f with a view that shows every acknowledged write.
func (s *Service) read(ctx context.Context, f func(*state.View) error) error {
	return record.Read(ctx, s.Store, f)
}
