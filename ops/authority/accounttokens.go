package authority

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// TokenMemos is the kind of the memos that hold admin tokens.
const TokenMemos = tokenKind

// TokensOf lists the admin tokens that an account created, valid or not. Account 0 stands for the
// nodes' own machines.
func TokensOf(v *state.View, account store.AccountID) (list []admin.Token, err error) {
	tokens, err := tokensWhere(v, func(t token) bool { return t.Account == account })
	for _, t := range tokens {
		list = append(list, t.Token)
	}
	return list, err
}

// RevokeTokenOf revokes an admin token that an account created, if it exists.
func RevokeTokenOf(ctx context.Context, s Store, account store.AccountID, id string) error {
	v := s.View()
	found, err := tokensWhere(v, func(t token) bool { return t.Account == account && t.ID == id })
	if v.Close(); err != nil || len(found) == 0 {
		return err
	}
	return (&Authority{cfg: Config{Store: s}}).change(ctx, found[0].removal())
}
