package selfservice

import (
	"context"
	"encoding/json"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/web/access"
)

func (s Service) beginTOTP(_ context.Context, u jmapd.User, _ *inAccount) (access.TOTPSetup, error) {
	return s.Access.BeginTOTP(loginOf(u))
}

type newTOTP struct {
	inAccount
	Ticket string `json:"ticket"`
	Code   string `json:"code"`
}

func (s Service) addTOTP(ctx context.Context, u jmapd.User, args *newTOTP) (done, error) {
	return done{}, s.Access.AddTOTP(ctx, loginOf(u), args.Ticket, args.Code)
}

// atHost names the page's host as the browser has it, with the port.
type atHost struct {
	inAccount
	Host string `json:"host"`
}

func (s Service) beginPasskey(_ context.Context, u jmapd.User, args *atHost) (access.Challenge, error) {
	return s.Access.BeginNewPasskey(loginOf(u), args.Host)
}

type newPasskey struct {
	atHost
	Ticket     string          `json:"ticket"`
	Label      string          `json:"label"`
	Credential json.RawMessage `json:"credential"`
}

func (s Service) addPasskey(ctx context.Context, u jmapd.User, args *newPasskey) (done, error) {
	return done{}, s.Access.AddPasskey(ctx, loginOf(u), args.Host, args.Ticket, args.Label, args.Credential)
}

func (s Service) removeFactor(ctx context.Context, u jmapd.User, args *byID) (done, error) {
	return done{}, s.Access.RemoveFactor(ctx, loginOf(u), args.ID)
}

type recoveryCodes struct {
	Codes []string `json:"codes"`
}

func (s Service) renewRecoveryCodes(ctx context.Context, u jmapd.User, _ *inAccount) (recoveryCodes, error) {
	codes, err := s.Access.RenewRecoveryCodes(ctx, u.Account)
	return recoveryCodes{codes}, err
}
