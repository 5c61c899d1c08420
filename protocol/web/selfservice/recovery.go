package selfservice

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

type withAddress struct {
	inAccount
	Address string `json:"address"`
}

func (s Service) beginRecoveryAddress(ctx context.Context, u jmapd.User, args *withAddress) (done, error) {
	return done{}, s.Access.BeginRecoveryAddress(ctx, loginOf(u), args.Address)
}

type withCode struct {
	inAccount
	Code string `json:"code"`
}

func (s Service) verifyRecoveryAddress(ctx context.Context, u jmapd.User, args *withCode) (done, error) {
	return done{}, s.Access.VerifyRecoveryAddress(ctx, loginOf(u), args.Code)
}

func (s Service) removeRecoveryAddress(ctx context.Context, u jmapd.User, _ *inAccount) (done, error) {
	return done{}, s.Access.RemoveRecoveryAddress(ctx, u.Account)
}
