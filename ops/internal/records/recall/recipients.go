package recall

import (
	"errors"
	"slices"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// destination is one line of a sender's result: an address that the sender named, and who is behind it.
type destination struct {
	addresses  []string // several only if destinations has merged them
	recipients []state.Recipient
	local      bool // the address is in one of the site's domains
	indirect   bool // it is or may have been an alias or a group, so its accounts can change
}

// destinations resolves the recipients, and adds the accounts that got the message through an alias or
// a group that no longer leads to them. The trace does not say through which one, so the addresses
// that come into question are merged.
func (sub *submission) destinations(v *state.View) (list []destination, _ error) {
	reached := map[store.AccountID]bool{}
	for _, address := range sub.recipients {
		d, err := resolve(v, address)
		if err != nil {
			return nil, err
		}
		for _, r := range d.recipients {
			reached[r.Account] = true
		}
		list = append(list, d)
	}
	merged := destination{local: true}
	for _, account := range sub.delivered {
		if !reached[account] {
			merged.recipients = append(merged.recipients, state.Recipient{Account: account})
		}
	}
	if len(merged.recipients) == 0 {
		return list, nil
	}
	var others []destination
	anyIndirect := slices.ContainsFunc(list, func(d destination) bool { return d.indirect })
	for _, d := range list {
		if d.indirect || !anyIndirect {
			merged.addresses, merged.recipients = append(merged.addresses, d.addresses...), append(merged.recipients, d.recipients...)
		} else {
			others = append(others, d)
		}
	}
	return append(others, merged), nil
}

func resolve(v *state.View, address string) (destination, error) {
	recipients, err := v.Resolve(address)
	_, domainErr := v.Domain(smtp.DomainOf(address))
	_, accountErr := v.AccountByAddress(address)
	d := destination{addresses: []string{address}, recipients: recipients, local: domainErr == nil}
	isListOrSubaddress := len(recipients) == 1 && (recipients[0].List || recipients[0].Detail != "")
	d.indirect = d.local && accountErr != nil && !isListOrSubaddress
	return d, errors.Join(store.IgnoreNotFound(err), store.IgnoreNotFound(domainErr), store.IgnoreNotFound(accountErr))
}

// isExternal reports whether the message goes only to other sites or to mailing lists.
func (d destination) isExternal() bool {
	if len(d.recipients) == 0 {
		return !d.local
	}
	return !slices.ContainsFunc(d.recipients, func(r state.Recipient) bool { return !r.Remote })
}
