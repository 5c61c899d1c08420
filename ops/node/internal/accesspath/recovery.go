package accesspath

import (
	"context"

	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func findRecoveryAddress(v *state.View, a *storepb.Account) ([]path, error) {
	address, err := access.RecoveryAddress(v, idOf(a))
	if err != nil || address == "" {
		return nil, err
	}
	return []path{{To: []string{address}}}, nil
}

func (l *List) removeRecoveryAddress(ctx context.Context, a *storepb.Account, _ path) error {
	return l.Access.RemoveRecoveryAddress(ctx, idOf(a))
}

// findResetLinks returns one path for all password reset links of the account.
func findResetLinks(v *state.View, a *storepb.Account) ([]path, error) {
	if exist, err := access.HasResetLinks(v, idOf(a)); err != nil || !exist {
		return nil, err
	}
	return []path{{}}, nil
}

func (l *List) revokeResetLinks(ctx context.Context, a *storepb.Account, _ path) error {
	return l.Access.RevokeResetLinks(ctx, idOf(a))
}
