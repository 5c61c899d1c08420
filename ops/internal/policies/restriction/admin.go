package restriction

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
)

// Register adds the methods to the admin API.
func (s *Service) Register(server *admin.Server) {
	server.DescribeResource(Resource)
	server.Describe(admin.Method{Name: "restriction.show", Summary: "Show the combined restrictions of an account", Effect: admin.Reads, Who: admin.DomainAdmins, Subject: "address"})
	admin.Handle(server, "restriction.list", s.list)
	admin.Handle(server, "restriction.show", s.show)
	admin.Handle(server, "restriction.set", s.set)
	admin.Handle(server, "restriction.remove", s.remove)
	s.registerApprovals(server)
}

func (s *Service) list(ctx context.Context, _ admin.Empty) ([]admin.Restriction, error) {
	caller, list := admin.CallerOf(ctx), []admin.Restriction{}
	err := s.read(ctx, func(v *state.View) error {
		rows, err := rules.List(v, record.Site, "")
		for _, row := range rows {
			shown, err := describe(v, Applied{scope.Scope(row.Key), row.Value})
			if store.IgnoreNotFound(err) != nil { // the rule of a removed account is not shown
				return err
			}
			if err == nil && (caller.Site || shown.Kind != scope.KindSite && caller.Manages(shown.Scope)) {
				list = append(list, shown)
			}
		}
		return err
	})
	slices.SortFunc(list, func(a, b admin.Restriction) int { return cmp.Compare(a.Scope, b.Scope) })
	return list, err
}

func (s *Service) show(ctx context.Context, r admin.AccountRestrictionsRequest) (out admin.AccountRestrictions, err error) {
	err = s.read(ctx, func(v *state.View) error {
		id, err := accountAt(v, r.Address)
		if err != nil {
			return err
		}
		p, err := PolicyOf(v, id)
		if err != nil {
			return err
		}
		out, err = summarize(v, admin.CallerOf(ctx).Scope, p)
		return err
	})
	return out, err
}

// summarize leaves out the names that are outside the reader's domains.
func summarize(v *state.View, reader admin.Scope, p Policy) (admin.AccountRestrictions, error) {
	foreign := func(name string) bool { return !reader.Manages(name) }
	approvers, err := namesOf(v, accountScopes(p.Approvers()))
	out := admin.AccountRestrictions{SendInternalOnly: p.SendsInternalOnly(), ReceiveInternalOnly: p.ReceivesInternalOnly(),
		NeedsApproval: len(p.Approvers()) > 0, Approvers: slices.DeleteFunc(approvers, foreign), Restrictions: []admin.Restriction{},
		Protocols: slices.DeleteFunc(slices.Clone(Protocols), func(name string) bool { return !p.PermitsProtocol(name) })}
	for _, a := range p {
		shown, failure := describe(v, a)
		if shown.Kind != scope.KindSite && foreign(shown.Scope) {
			shown.Scope = ""
		}
		shown.Approvers, shown.Exempt = slices.DeleteFunc(shown.Approvers, foreign), slices.DeleteFunc(shown.Exempt, foreign)
		out.Restrictions, err = append(out.Restrictions, shown), errors.Join(err, failure)
	}
	return out, err
}

// describe returns store.ErrNotFound for the rule of a removed account.
func describe(v *state.View, a Applied) (admin.Restriction, error) {
	name, err := a.Scope.Name(v)
	if err != nil {
		return admin.Restriction{}, err
	}
	approvers, approversErr := namesOf(v, accountScopes(a.Approvers))
	exempt, exemptErr := namesOf(v, a.Exempt)
	out := admin.Restriction{Scope: name, Kind: a.Scope.Kind(), SendInternalOnly: a.SendInternalOnly, ReceiveInternalOnly: a.ReceiveInternalOnly,
		NeedsApproval: len(a.Approvers) > 0, Approvers: approvers, Exempt: exempt,
		Protocols: append([]string{}, a.Protocols...), AnyNetwork: append([]string{}, a.AnyNetwork...), Networks: []string{}}
	for _, n := range a.Networks {
		out.Networks = append(out.Networks, n.String())
	}
	return out, errors.Join(approversErr, exemptErr)
}

func accountScopes(ids []store.AccountID) (list []scope.Scope) {
	for _, id := range ids {
		list = append(list, scope.Account(id))
	}
	return list
}

// namesOf leaves out removed accounts.
func namesOf(v *state.View, scopes []scope.Scope) ([]string, error) {
	names := []string{}
	for _, s := range scopes {
		if name, err := s.Name(v); err == nil {
			names = append(names, name)
		} else if !errors.Is(err, store.ErrNotFound) {
			return nil, err
		}
	}
	return names, nil
}

// canonical returns an address or a domain as the state stores it. Other text stays as it is.
func canonical(text string) string {
	text = strings.TrimSpace(text)
	if a, err := smtp.ParseAddress(text); err == nil && a.Domain != "" {
		return a.Canonical()
	}
	if domain, err := smtp.ParseDomain(text); err == nil {
		return domain
	}
	return text
}

func accountAt(v *state.View, address string) (store.AccountID, error) {
	primary, err := v.PrimaryAddress(canonical(address))
	if err != nil {
		return 0, admin.AccountError(address, err)
	}
	account, err := v.AccountByAddress(primary)
	if err != nil {
		return 0, admin.AccountError(address, err)
	}
	return store.AccountID(account.Id), nil
}
