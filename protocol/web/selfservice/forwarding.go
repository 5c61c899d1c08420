package selfservice

import (
	"context"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
)

type forwarding struct {
	inAccount
	Addresses []string `json:"addresses"`
	KeepCopy  bool     `json:"keepCopy"`
}

func (s Service) forwarding(ctx context.Context, u jmapd.User, args *inAccount) (forwarding, error) {
	f, err := s.Scripts.Forwarding(ctx, u.Account)
	return forwarding{*args, append([]string{}, f.Addresses...), f.KeepCopy}, err
}

// setForwarding leaves the letter about new addresses to package scripts, which writes it in the same command.
func (s Service) setForwarding(ctx context.Context, u jmapd.User, args *forwarding) (done, error) {
	return done{}, s.Scripts.SetForwarding(ctx, u.Account, scripts.Forwarding{Addresses: args.Addresses, KeepCopy: args.KeepCopy})
}
