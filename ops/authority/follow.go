package authority

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// buildTrustMap starts at everything that a scope may not read, and follows the declared edges from there.
func (c Config) buildTrustMap(v *state.View, memory *membudget.Lease, scope admin.Scope) (*trustMap, error) {
	scope.ReadOnly, scope.Families = false, nil // a limited token is guarded like its owner
	m := &trustMap{scope: scope, ways: c.ways(), allDomains: true, levels: map[string]trust{}, rights: map[string]trust{},
		outranks: map[string]bool{}, formerly: map[string]bool{}, leadsTo: map[string][]string{}, namedBy: map[string][]string{},
		edges: map[reach.Kind][]reach.Edge{}, sharedWith: map[string][]reach.Edge{}, primaryOf: map[string]string{}, aliasDomains: map[string][]string{}}
	w := &walk{trustMap: m, scan: &reach.Scan{View: v, Memory: memory, For: scope, Postmaster: c.Postmaster}, reached: m.levels}
	for _, step := range []func() error{w.readDomains, w.readEdges, w.startAtPatterns, w.startAtFormerTrust, w.startAtRoles, w.followWithLogins} {
		if err := step(); err != nil {
			return nil, fmt.Errorf("find the addresses that other domains rely on: %w", err)
		}
	}
	return m, nil
}

// walk follows edges from some addresses.
type walk struct {
	*trustMap
	scan    *reach.Scan
	reached map[string]trust
	todo    []trustedAddress
}

type trustedAddress struct {
	address string
	trust   trust
}

func (w *walk) add(level trust, addresses ...string) {
	if level == untrusted {
		return
	}
	for _, address := range addresses {
		w.todo = append(w.todo, trustedAddress{address, level})
	}
}

func (w *walk) readDomains() error {
	value, settingErr := w.scan.Setting(config.DeliveryPlusSeparator.Name)
	w.separator = config.DeliveryPlusSeparator.From(func(string) (string, bool) { return value, settingErr == nil })
	domains, err := w.scan.Domains()
	for _, d := range domains {
		if w.primaryOf[d.Name] = cmp.Or(d.AliasOf, d.Name); d.AliasOf != "" {
			w.aliasDomains[d.AliasOf] = append(w.aliasDomains[d.AliasOf], d.Name)
		} else if !w.scope.Manages(d.Name) {
			w.allDomains = false
		}
	}
	if w.allDomains {
		w.scan.Postmaster = nil // who then gets no mail from outside
	}
	return errors.Join(err, store.IgnoreNotFound(settingErr))
}

func (w *walk) readEdges() error {
	edges, err := w.scan.Listed(w.ways)
	for _, e := range edges {
		w.edges[e.Kind] = append(w.edges[e.Kind], e)
		switch e.Kind {
		case reach.Delivers, reach.LogsIn:
			w.leadsTo[e.From] = append(w.leadsTo[e.From], e.To)
			w.startAt(e)
		case reach.Oversees:
			w.startAt(e)
		case reach.Shares:
			w.sharedWith[e.To] = append(w.sharedWith[e.To], e)
		case reach.Acts:
			w.rights[e.To] = max(w.rights[e.To], w.origin(e.From))
		}
		if e.Way == reach.Aliases {
			member := canonical(e.To)
			w.namedBy[member] = append(w.namedBy[member], e.From)
		}
	}
	for name, targets := range w.leadsTo {
		if name != reach.Site {
			w.add(max(w.of(name), w.rights[name]), targets...) // so far, only patterns give a level
		}
	}
	return err
}

// startAt follows an edge if it begins outside the scope.
func (w *walk) startAt(e reach.Edge) {
	level := w.origin(e.From)
	if !e.Pattern || !strings.ContainsAny(e.To, wildcards) {
		w.add(level, e.To)
		return
	}
	p := newAddressPattern(e.To)
	w.patterns = append(w.patterns, trustedPattern{p, level})
	if base, _, ok := strings.Cut(p.prefix, w.separator); ok && w.separator != "" {
		w.patterns = append(w.patterns, trustedPattern{addressPattern{base + "@", p.suffix}, level})
	}
}

func (w *walk) startAtPatterns() error {
	if len(w.patterns) == 0 {
		return nil
	}
	return w.scan.Accounts(0, func(a *storepb.Account) bool { w.add(w.of(a.Address), a.Address); return true })
}

func (w *walk) startAtFormerTrust() error {
	marks, err := formerTrust.List(w.scan.View, record.Site, "")
	for _, mark := range marks {
		id, _ := strconv.ParseUint(mark.Key, 10, 64) // no account has the id 0
		a, failure := w.scan.Account(store.AccountID(id))
		if err = errors.Join(err, store.IgnoreNotFound(failure)); failure == nil {
			w.formerly[a.Address] = true
			w.add(byDomain, w.leadsTo[a.Address]...)
		}
	}
	return err
}

func (w *walk) startAtRoles() error {
	return w.scan.EachOwner(func(a *storepb.Account) error {
		if higher, err := outranks(w.scan.View, store.AccountID(a.Id), w.scope); err != nil || !higher || !w.scope.Manages(a.Address) {
			return err
		}
		w.outranks[a.Address] = true
		_, err := w.leave(a.Address, byDomain)
		return err
	}, auditorTable.Kind, roleTable.Kind, helpdeskTable.Kind)
}

// outranks reports whether an account has a role that a scope does not include.
func outranks(v *state.View, account store.AccountID, s admin.Scope) (bool, error) {
	if auditor, err := AuditorOf(v, account); err != nil || auditor != nil {
		return true, err
	}
	role, err := RoleOf(v, account)
	return role != nil && (s.Helpdesk || !s.Covers(*role)), err
}

// followWithLogins also starts at whoever can log in to an account with shares from outside. Unlike
// an administrator's password reset, such a login does not end those shares.
func (w *walk) followWithLogins() error {
	for known := -1; known < len(w.reached); {
		known = len(w.reached)
		for _, e := range w.edges[reach.LogsIn] {
			if shares, err := w.closedShares(w.scan.View, w.withGroups(e.From)...); err != nil {
				return err
			} else if len(shares) > 0 {
				w.add(byDomain, e.To)
			}
		}
		if err := w.follow(); err != nil {
			return err
		}
	}
	return nil
}

// follow marks every name that is looked up on the mail's way. That includes the vacant ones,
// since an account or alias created there would get the mail.
func (w *walk) follow() error {
	for ; len(w.todo) > 0; w.todo = w.todo[1:] {
		next := w.todo[0]
		address, err := smtp.ParseAddress(next.address)
		if address.Domain = w.primaryOf[address.Domain]; err != nil || address.Domain == "" {
			continue
		}
		for _, name := range w.lookupOrder(address) {
			if w.reached[name] >= next.trust {
				break
			}
			w.reached[name] = next.trust
			if taken, err := w.leave(name, next.trust); err != nil {
				return err
			} else if taken {
				break
			}
		}
	}
	return nil
}

// leave follows the edges that begin at a name, and reports whether an account or an alias has that name.
func (w *walk) leave(name string, level trust) (taken bool, err error) {
	w.add(level, w.leadsTo[name]...)
	account, err := w.scan.AccountByAddress(name)
	if errors.Is(err, store.ErrNotFound) {
		_, err = w.scan.Alias(name)
		return err == nil, store.IgnoreNotFound(err)
	}
	if err != nil || !w.scope.Manages(name) && level < getsSiteMail {
		return true, err
	}
	targets, err := w.scan.ForwardedBy(w.ways, account)
	w.add(level, targets...)
	return true, err
}
