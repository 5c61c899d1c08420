package authority

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/state"
)

// confineMailingLists gives the members of a list the same checks as those of any group.
func (a *Authority) confineMailingLists() {
	checkFirst[admin.MailingList](a, func(ctx context.Context, v *state.View, r admin.MailingListRequest) error {
		return a.checkTargets(ctx, v, admin.AliasRequest{Address: r.Address, Add: r.Members})
	}, "mailing-list.add")
	checkFirst[admin.MailingList](a, func(ctx context.Context, v *state.View, r admin.MailingListMembersRequest) error {
		list, err := v.PrimaryAddress(canonical(r.Address))
		if err != nil {
			return err
		}
		return a.checkListMembers(ctx, v, admin.AliasRequest{Address: list, Add: r.Add, Remove: r.Remove})
	}, "mailing-list.members")
}

// checkListMembers checks a change that may name the removed members at an alias domain.
func (a *Authority) checkListMembers(ctx context.Context, v *state.View, r admin.AliasRequest) error {
	if err := a.checkTargets(ctx, v, r); err != nil {
		return err
	}
	named := r.Remove
	r.Remove = nil
	for _, member := range named {
		primary, err := v.PrimaryAddress(canonical(member))
		if err != nil {
			return err
		}
		r.Remove = append(r.Remove, member, primary)
	}
	return a.checkMembers(ctx, v, r)
}

// CheckListOwner refuses an owner a change of a list's members that an administrator of the list's
// domain would be refused. The list's address must be canonical.
func (a *Authority) CheckListOwner(ctx context.Context, v *state.View, list string, add, remove []string) error {
	domains, err := v.Domains()
	if err != nil {
		return err
	}
	owner := admin.Caller{Scope: admin.Scope{Domains: []string{smtp.DomainOf(list)}}, Method: "mailing-list.members"}
	for _, d := range domains {
		if d.AliasOf == owner.Domains[0] {
			owner.Domains = append(owner.Domains, d.Name)
		}
	}
	return a.checkListMembers(withTrustCache(admin.WithCaller(ctx, owner)), v, admin.AliasRequest{Address: list, Add: add, Remove: remove})
}
