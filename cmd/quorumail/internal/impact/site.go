package impact

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

// Site is a running cluster.
type Site struct {
	// Format is the cluster's data format, or 0 if the node runs the first release and cannot tell.
	Format uint32
	// Call calls a method of the admin API.
	Call func(ctx context.Context, method string, req, res any) error
	// Node is the configuration of the node on this machine, or nil if the cluster is remote.
	Node *config.Config
	// Addresses are the IP addresses of this machine.
	Addresses []netip.Addr
}

// reader reads a site for the predicates, and asks each question once. After an error its methods
// return nothing and set err.
type reader struct {
	Site
	call    func(method string, req, res any) error
	answers map[string]answer
	err     error
}

type answer struct {
	value any
	err   error
}

func newReader(ctx context.Context, s Site) *reader {
	var unavailable error // each further call would wait for a quorum again
	return &reader{Site: s, answers: map[string]answer{}, call: func(method string, req, res any) error {
		if unavailable != nil {
			return unavailable
		}
		err := s.Call(ctx, method, req, res)
		if errors.Is(err, store.ErrUnavailable) {
			unavailable = err
		}
		return err
	}}
}

// ask calls a method whose data exists since a format. A cluster with an older format has no such
// data, and neither has a node that lacks the method.
func ask[T any](r *reader, since uint32, method string, req any) (res T) {
	if max(r.Format, store.FormatQueues) < since {
		return res
	}
	key := fmt.Sprint(method, req)
	a, ok := r.answers[key]
	if !ok {
		if a.err = r.call(method, req, &res); admin.IsUnknownMethod(a.err) {
			a.err = nil
		}
		a.value = res
		r.answers[key] = a
	}
	if a.err != nil {
		r.err = fmt.Errorf("%s: %w", method, a.err)
	}
	return a.value.(T)
}

func (r *reader) rules() []admin.Rule { return ask[[]admin.Rule](r, 0, "policy.list", admin.Empty{}) }

func (r *reader) domains() []admin.Domain {
	return ask[[]admin.Domain](r, 0, "domain.list", admin.Empty{})
}

func (r *reader) accounts() []admin.Account {
	return ask[[]admin.Account](r, 0, "account.list", admin.Empty{})
}

// aliases returns the aliases and the groups.
func (r *reader) aliases() (all []admin.Alias) {
	all = append(all, ask[[]admin.Alias](r, 0, "alias.list", admin.Empty{})...)
	return append(all, ask[[]admin.Alias](r, 0, "group.list", admin.Empty{})...)
}

func (r *reader) shares() []admin.Share {
	return ask[[]admin.Share](r, store.FormatIMAPExtensions, "share.list", admin.ShareRequest{})
}

func (r *reader) forwarding() []admin.Forwarding {
	return ask[[]admin.Forwarding](r, store.FormatSieve, "forward.list", admin.RulesQuery{})
}

// scripts returns the Sieve scripts of an account, or of the site for admin.SieveSite.
func (r *reader) scripts(owner string) []admin.SieveScript {
	return ask[[]admin.SieveScript](r, store.FormatSieve, "sieve.list", admin.SieveRequest{Account: owner})
}

func (r *reader) directories() []admin.Directory {
	return ask[[]admin.Directory](r, store.FormatExternalAccounts, "directory.list", admin.Empty{})
}

func (r *reader) roles() []admin.Role {
	return ask[[]admin.Role](r, store.FormatJMAP, "role.list", admin.Empty{})
}

func (r *reader) tokens() []admin.Token {
	return ask[[]admin.Token](r, store.FormatJMAP, "token.list", admin.Empty{})
}

// setting returns the value of a cluster setting, and whether an administrator chose it.
func (r *reader) setting(s config.Setting) (value string, set bool) {
	for _, got := range ask[[]admin.Setting](r, 0, "settings", admin.Empty{}) {
		if got.Name == s.Name && got.Set {
			return got.Value, true
		}
	}
	return s.Default, false
}
