package state

import (
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// MemoNotMoved is the kind of an account's memo, without a key, which says that the account's mail
// still goes to the old server while its domain has split delivery.
const MemoNotMoved = "not-moved"

// HasSplitDelivery reports whether a domain's route takes the mail for addresses that have not moved
// here yet.
func (v *View) HasSplitDelivery(domain string) (bool, error) { return hasSplitDelivery(v, domain) }

func hasSplitDelivery(r kv.Reader, domain string) (bool, error) {
	route := &storepb.DomainRoute{}
	_, err := load(r, key(tabRoute, domain), route)
	return route.SplitDelivery, err
}

// unknownGoesToOldServer reports whether mail for an address that does not exist here is passed on.
// That takes precedence over a catch-all, which would swallow the mail of everybody who has not
// moved. The postmaster stays local, because our own notifications go there.
func unknownGoesToOldServer(r kv.Reader, address string) (bool, error) {
	if strings.HasPrefix(address, "postmaster@") || namesRoute(strings.TrimSuffix(address, "@"+domainOf(address))) {
		return false, nil
	}
	return hasSplitDelivery(r, domainOf(address))
}

// namesRoute reports whether a local part could be read as a route, as in user%elsewhere. An old
// server that trusts us would relay such mail for anybody.
func namesRoute(local string) bool { return strings.ContainsAny(local, "%!@") }

// IsOnOldServer reports whether an account's mail is passed on instead of delivered.
func (v *View) IsOnOldServer(a *storepb.Account) (bool, error) {
	if split, err := v.HasSplitDelivery(domainOf(a.Address)); err != nil || !split {
		return false, err
	}
	memo, err := v.Memo(store.AccountID(a.Id), MemoNotMoved, nil)
	return memo.GetRevision() != 0, err
}
