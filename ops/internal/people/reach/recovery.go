package reach

import (
	"context"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

var recoveryTable = TableIn(access.Tables, "recovery-address")

// RecoveryAddresses leads from accounts to the accounts that get their password reset links.
var RecoveryAddresses = &Way{Name: "recovery_address", All: recoveryEdges, Find: findRecoveryAddress, End: Editor.removeRecoveryAddress,
	Table: recoveryTable, OwnPage: true}

func recoveryEdges(s *Scan) error {
	value, err := s.Setting(config.WebPasswordRecovery.Name)
	if !config.WebPasswordRecovery.From(func(string) (string, bool) { return value, err == nil }) {
		return store.IgnoreNotFound(err)
	}
	return s.EachOwner(func(a *storepb.Account) error {
		holder, err := access.RecoveryHolder(s.View, idOf(a))
		if holder == 0 {
			return err
		}
		return s.AddAccounts(LogsIn, a.Address, holder)
	}, recoveryTable.Kind)
}

func findRecoveryAddress(v *state.View, a *storepb.Account) ([]Path, error) {
	address, err := access.RecoveryAddress(v, idOf(a))
	if err != nil || address == "" {
		return nil, err
	}
	return []Path{{To: []string{address}}}, nil
}

func (e Editor) removeRecoveryAddress(ctx context.Context, a *storepb.Account, _ Path) error {
	return e.Access.RemoveRecoveryAddress(ctx, idOf(a))
}
