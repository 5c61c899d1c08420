package authority

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// trust says who outside a domain administrator's scope relies on an address. Each level includes
// the protection of the levels below it.
type trust int

const (
	untrusted    trust = iota
	byDomain           // an alias, group or catch-all of another domain leads to it
	bySite             // a setting or a policy rule names it
	getsSiteMail       // a site script or the site's postmaster sends it the mail of all domains
)

// reach is what the owner of an address gets from outside a scope.
type reach struct {
	trust       trust
	formerly    bool    // it was trusted until a domain administrator ended that
	sendsAs     bool    // it may send as another domain
	shares      []share // that name the address
	groupShares []share // that name a group which contains the address
}

// reachOf answers "whose mail or trust leads to this address?" for the caller's scope. The address
// can be an account's, an alias's, a group's or vacant; a domain stands for its catch-all.
func (a *Authority) reachOf(ctx context.Context, v *state.View, address string) (r reach, err error) {
	m, err := a.trustMapOf(ctx, v)
	if err != nil {
		return r, err
	}
	r.trust = m.of(address)
	account, err := v.AccountByAddress(address)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return r, err
	}
	r.sendsAs = sendsAsOthers(m.scope, account)
	if r.formerly, err = formerlyTrusted(v, account.GetId()); err != nil {
		return r, err
	}
	if r.shares, err = m.outsideShares(v, address); err != nil {
		return r, err
	}
	for _, group := range m.groupsOf(address) {
		shares, err := m.outsideShares(v, group)
		if err != nil {
			return r, err
		}
		r.groupShares = append(r.groupShares, shares...)
	}
	return r, nil
}

// trustMap holds the addresses that are trusted from outside a scope. It does not change once built.
type trustMap struct {
	scope       admin.Scope
	separator   string           // of plus addresses
	levels      map[string]trust // by address; by domain for its catch-all
	patterns    []trustedPattern
	exempt      []addressPattern    // senders that policy rules allow
	postmasters []string            // the site's, unless the scope has all domains
	namedBy     map[string][]string // the aliases and groups that have an address as a target
	allDomains  bool                // the scope has every domain of the site

	primaryOf    map[string]string   // by alias domain
	aliasDomains map[string][]string // by primary domain
}

type trustedPattern struct {
	addressPattern
	trust trust
}

func (m *trustMap) of(address string) trust {
	level := m.levels[m.inPrimaryDomain(address)]
	for _, p := range m.patterns {
		if p.trust > level && m.matches(p.addressPattern, address) {
			level = p.trust
		}
	}
	return level
}

// groupsOf lists the aliases and groups that lead to an address, directly or through others.
func (m *trustMap) groupsOf(address string) []string {
	found, seen := []string{address}, map[string]bool{address: true}
	for i := 0; i < len(found); i++ {
		for _, group := range m.namedBy[found[i]] {
			if !seen[group] {
				seen[group], found = true, append(found, group)
			}
		}
	}
	return found[1:]
}

// lookupOrder lists the names under which mail for an address is looked up, as state.View.Resolve
// does: the address, the address without its detail, and the domain for its catch-all.
func (m *trustMap) lookupOrder(address smtp.Address) []string {
	if base, _, ok := address.SplitDetail(m.separator); ok {
		return []string{address.Canonical(), base.Canonical(), address.Domain}
	}
	return []string{address.Canonical(), address.Domain}
}

// trustCache keeps the trustMap of one request, which can check thousands of addresses.
type trustCache struct {
	once sync.Once
	m    *trustMap
	err  error
}

type trustCacheKey struct{}

func withTrustCache(ctx context.Context) context.Context {
	return context.WithValue(ctx, trustCacheKey{}, &trustCache{})
}

func (a *Authority) trustMapOf(ctx context.Context, v *state.View) (*trustMap, error) {
	cache, ok := ctx.Value(trustCacheKey{}).(*trustCache)
	if !ok {
		cache = &trustCache{}
	}
	cache.once.Do(func() { cache.m, cache.err = a.buildTrustMap(ctx, v, admin.CallerOf(ctx).Scope) })
	return cache.m, cache.err
}

// getsOthersMail implements admin.Caller.GetsOthersMail. If the state cannot be read, it says yes.
func (a *Authority) getsOthersMail(ctx context.Context) func(address string) bool {
	load := sync.OnceValues(func() (*trustMap, error) {
		ctx, lease := a.cfg.Server.Memory.Lease(ctx, admin.CallerOf(ctx).Account) // ctx is older than the request's lease
		defer lease.Release()
		v := a.cfg.Store.View()
		defer v.Close()
		return a.trustMapOf(ctx, v)
	})
	return func(address string) bool {
		m, err := load()
		return err != nil || !m.allDomains && m.of(canonical(address)) == getsSiteMail
	}
}

// canonical returns "" for a text that is not an address.
func canonical(text string) string {
	address, err := smtp.ParseAddress(strings.TrimSpace(text))
	if err != nil {
		return ""
	}
	return address.Canonical()
}

func sendsAsOthers(s admin.Scope, account *storepb.Account) bool {
	return slices.ContainsFunc(account.GetMaySendAs(), func(sender string) bool { return !managesSender(s, sender) })
}

// managesSender takes an address or "@domain".
func managesSender(s admin.Scope, sender string) bool {
	return s.Manages(strings.TrimPrefix(strings.TrimSpace(sender), "@"))
}
