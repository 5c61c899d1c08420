package restriction

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
)

// edit applies the fields that a request sets.
func (r *Rule) edit(v *state.View, caller admin.Caller, req admin.RestrictionRequest) error {
	if r.AuthorDomains = caller.Domains; caller.Site {
		r.AuthorDomains = nil
	}
	r.SendInternalOnly = *cmp.Or(req.SendInternalOnly, &r.SendInternalOnly)
	r.ReceiveInternalOnly = *cmp.Or(req.ReceiveInternalOnly, &r.ReceiveInternalOnly)
	err := cmp.Or(
		replace(&r.Protocols, req.Protocols, parseProtocol),
		replace(&r.AnyNetwork, req.AnyNetwork, parseProtocol),
		replace(&r.Networks, req.Networks, parseNetwork),
		replace(&r.Approvers, req.Approvers, func(text string) (store.AccountID, error) {
			s, err := parseMember(v, caller, text, accountScopes(r.Approvers))
			if err == nil && s.AccountID() == 0 {
				err = i18n.Errorf(store.ErrInvalid, "restriction.approver-group", "%s is a group: name accounts as approvers", text)
			}
			return s.AccountID(), err
		}),
		replace(&r.Exempt, req.Exempt, func(text string) (scope.Scope, error) { return parseMember(v, caller, text, r.Exempt) }))
	if err != nil {
		return err
	}
	if r.SendInternalOnly { // removed approvers are not shown, so the caller cannot know to clear them
		r.Approvers = slices.DeleteFunc(r.Approvers, func(id store.AccountID) bool {
			_, err := v.Account(id)
			return errors.Is(err, store.ErrNotFound)
		})
	}
	return validate(r.SendInternalOnly, len(r.Approvers) > 0, r.ReceiveInternalOnly || len(r.Protocols)+len(r.Networks) > 0)
}

func validate(internalOnly, needsApproval, restrictsMore bool) error {
	switch {
	case internalOnly && needsApproval:
		return i18n.Errorf(store.ErrInvalid, "restriction.contradiction", "external mail can be forbidden or need approval, but not both")
	case !internalOnly && !needsApproval && !restrictsMore:
		return i18n.Errorf(store.ErrInvalid, "restriction.empty", "this would restrict nothing: choose a restriction, or remove the existing one")
	}
	return nil
}

// replace parses texts into list, without duplicates. It leaves list alone if texts is nil.
func replace[T comparable](list *[]T, texts *[]string, parse func(string) (T, error)) error {
	if texts == nil {
		return nil
	}
	if len(*texts) > maxListItems {
		return i18n.Errorf(store.ErrInvalid, "restriction.long-list", "each list of a restriction can have at most %d entries", maxListItems)
	}
	var parsed []T
	for _, text := range *texts {
		item, err := parse(strings.TrimSpace(text))
		if err != nil {
			return err
		}
		if !slices.Contains(parsed, item) {
			parsed = append(parsed, item)
		}
	}
	*list = parsed
	return nil
}

func parseProtocol(text string) (string, error) {
	if name := strings.ToLower(text); slices.Contains(Protocols, name) {
		return name, nil
	}
	return "", i18n.Errorf(store.ErrInvalid, "restriction.unknown-protocol", "unknown protocol %q: choose from %s", text, strings.Join(Protocols, ", "))
}

func parseNetwork(text string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(text); err == nil && a.Zone() == "" {
		return netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen()), nil
	}
	network, err := netip.ParsePrefix(text)
	if err != nil || network.Addr().Is4In6() { // clients are compared by their IPv4 addresses
		return network, i18n.Errorf(store.ErrInvalid, "restriction.invalid-network", "%q is not an IP address or a network such as 192.0.2.0/24", text)
	}
	return network.Masked(), nil
}

// parseMember finds an account or a group. A domain administrator can keep one from another domain
// that the rule names already, but cannot add one.
func parseMember(v *state.View, caller admin.Caller, text string, current []scope.Scope) (scope.Scope, error) {
	if s, err := scope.Parse(v, canonical(text)); err == nil && slices.Contains(current, s) {
		return s, nil
	}
	if !strings.Contains(strings.TrimPrefix(text, "@"), "@") {
		return "", i18n.Errorf(store.ErrInvalid, "restriction.not-an-address", "%q is not the address of an account or a group", text)
	}
	return managedScope(v, caller, text)
}
