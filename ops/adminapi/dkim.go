package adminapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func (a *API) registerDKIM(s *admin.Server) {
	admin.Handle(s, "dkim.show", a.showDKIM)
	admin.Handle(s, "dkim.create", a.createDKIM)
	admin.Handle(s, "dkim.rotate", a.rotateDKIM)
	admin.Handle(s, "dkim.activate", a.activateDKIM)
	admin.Handle(s, "dkim.remove", a.removeDKIM)
	admin.Handle(s, "dkim.log", a.logDKIM)
}

// dkimEventText rewords stored events for display.
var dkimEventText = map[string]string{"made": "created", "made to wait": "created but not activated"}

// logDKIM lists what administrators did with keys, the newest first.
func (a *API) logDKIM(ctx context.Context, r admin.AuditRequest) ([]admin.AuditEvent, error) {
	out := []admin.AuditEvent{}
	err := a.read(ctx, func(v *state.View) error {
		servers, err := serverNames(v)
		if err != nil {
			return err
		}
		pairs, err := everDKIM(v, "")
		for _, p := range pairs {
			for _, c := range p.Log {
				out = append(out, admin.AuditEvent{Time: moment(c.UnixMs), Node: servers.of(c.Server), Who: c.Who, Text: "dkim " + p.domain + ": keys " + p.name + " " + cmp.Or(dkimEventText[c.What], c.What)})
			}
		}
		return err
	})
	return admin.NewestEvents(r.Limit, out), err
}

// dkimPairs are a domain's pairs as the cluster has them now, removed ones, too. The domain must be of this site.
func (a *API) dkimPairs(ctx context.Context, name string) (domain string, pairs []*dkimPair, err error) {
	if domain, err = smtp.ParseDomain(name); err != nil {
		return "", nil, i18n.Errorf(store.ErrInvalid, "api.bad-domain", "%q is not a valid domain: %w", name, err)
	}
	err = a.read(ctx, func(v *state.View) error {
		if _, err := v.Domain(domain); err != nil {
			return admin.DomainError(domain, err)
		}
		pairs, err = everDKIM(v, domain)
		return err
	})
	return domain, pairs, err
}

// showDKIM lists the keys of a domain, or of all.
func (a *API) showDKIM(ctx context.Context, r admin.DKIMRequest) ([]admin.DKIMKeys, error) {
	out := []admin.DKIMKeys{}
	var domain string
	var err error
	if r.Domain != "" {
		if domain, err = smtp.ParseDomain(r.Domain); err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "api.bad-domain", "%q is not a valid domain: %w", r.Domain, err)
		}
	}
	err = a.read(ctx, func(v *state.View) error {
		pairs, err := readDKIM(v, domain)
		for _, p := range pairs {
			out = append(out, a.shownDKIM(p))
		}
		return err
	})
	if err == nil && domain != "" && len(out) == 0 {
		err = i18n.Errorf(store.ErrNotFound, "dkim-keys.none", "%[1]s has no DKIM keys: create them with \"quorumail dkim create %[1]s\"", domain)
	}
	return out, err
}

// PublishedDKIM is the keys of a domain whose records should stand in the DNS now.
func (a *API) PublishedDKIM(v *state.View, domain string) ([]admin.DKIMKeys, error) {
	pairs, err := readDKIM(v, domain)
	return slices.DeleteFunc(a.shownPairs(pairs), func(k admin.DKIMKeys) bool { return k.State == admin.DKIMRetired && k.Until.Before(a.cfg.Now()) }), err
}

func (a *API) shownDKIM(p *dkimPair) admin.DKIMKeys {
	out := admin.DKIMKeys{Domain: p.domain, Keys: p.name, State: p.State, Made: moment(p.MadeUnixMs), Records: []admin.DKIMRecord{}}
	if p.State == admin.DKIMRetired {
		out.Until = moment(p.RetiredUnixMs).Add(dkimKeep)
	} else if _, err := p.open(a.cfg.Secrets); err != nil {
		out.Trouble = err.Error()
	}
	ascii, err := smtp.ASCIIDomain(p.domain)
	if err != nil {
		ascii = p.domain // it was good when the keys were made
	}
	for _, k := range p.Keys {
		r := dkim.Record{Name: k.Selector + "._domainkey." + ascii, Value: k.Record}
		out.Records = append(out.Records, admin.DKIMRecord{Name: r.Name, Value: r.Value, Zone: r.Zone()})
	}
	return out
}

// createDKIM makes a domain's first keys. store.ErrExists.
func (a *API) createDKIM(ctx context.Context, r admin.DKIMRequest) ([]admin.DKIMKeys, error) {
	a.change.Lock()
	defer a.change.Unlock()
	domain, pairs, err := a.dkimPairs(ctx, r.Domain)
	if err != nil {
		return nil, err
	}
	for _, p := range pairs {
		if p.State != admin.DKIMRetired {
			return nil, i18n.Errorf(store.ErrExists, "dkim-keys.exist", "%[1]s already has the DKIM keys %[2]s: view them with \"quorumail dkim show %[1]s\", or replace them with \"quorumail dkim rotate %[1]s\"", domain, p.name)
		}
	}
	made, err := a.makeDKIM(ctx, domain, pairs, r)
	if err != nil {
		return nil, err
	}
	return []admin.DKIMKeys{a.shownDKIM(made)}, nil
}

// makeDKIM makes one more pair of keys, which signs at once unless it is to wait.
func (a *API) makeDKIM(ctx context.Context, domain string, pairs []*dkimPair, r admin.DKIMRequest) (*dkimPair, error) {
	var removed []*dkimPair
	for _, p := range pairs {
		if p.removed() {
			removed = append(removed, p)
		}
	}
	if n := len(pairs) - len(removed); n >= maxDKIMPairs {
		return nil, i18n.Errorf(store.ErrTooLarge, "dkim-keys.too-many", "%[1]s already has %[2]d DKIM key pairs: remove old ones first (quorumail dkim show %[1]s)", domain, n)
	}
	p, err := newDKIMPair(a.cfg.Secrets, domain, pairs, a.cfg.Now())
	if err != nil {
		return nil, err
	}
	what := "made"
	if r.Wait {
		p.State, what = admin.DKIMWaits, "made to wait"
	}
	if err := a.putDKIM(ctx, p, what, r.Who); err != nil {
		return nil, err
	}
	a.cfg.Logger.Info("created DKIM keys", "pkg", "adminapi", "domain", domain, "keys", p.name, "who", r.Who)
	return p, a.forgetDKIM(ctx, removed)
}

// forgetDKIM drops the oldest records of removed pairs when there are too many.
func (a *API) forgetDKIM(ctx context.Context, removed []*dkimPair) error {
	slices.SortFunc(removed, func(a, b *dkimPair) int { return cmp.Compare(a.RemovedUnixMs, b.RemovedUnixMs) })
	for _, p := range removed[:max(0, len(removed)-maxRemovedDKIM)] {
		_, err := a.cfg.Store.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_RemoveSecret{RemoveSecret: &storepb.RemoveSecret{Name: dkimName(p.domain, p.name)}}
		})
		if err != nil {
			return fmt.Errorf("the new keys were created, but deleting the removed DKIM keys %s of %s failed: %w", p.name, p.domain, err)
		}
	}
	return nil
}

// rotateDKIM makes new keys and, unless they are to wait, retires those that signed so far. The new ones come first: between the two steps
// both sign, which does no harm. store.ErrNotFound when there are none yet.
func (a *API) rotateDKIM(ctx context.Context, r admin.DKIMRequest) ([]admin.DKIMKeys, error) {
	a.change.Lock()
	defer a.change.Unlock()
	domain, pairs, err := a.dkimPairs(ctx, r.Domain)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(pairs, func(p *dkimPair) bool { return !p.removed() }) {
		return nil, i18n.Errorf(store.ErrNotFound, "dkim-keys.none", "%[1]s has no DKIM keys: create them with \"quorumail dkim create %[1]s\"", domain)
	}
	made, err := a.makeDKIM(ctx, domain, pairs, r)
	if err != nil {
		return nil, err
	}
	if !r.Wait {
		err = a.retireDKIM(ctx, pairs, r.Who)
	}
	return a.shownPairs(append(pairs, made)), err
}

func (a *API) shownPairs(pairs []*dkimPair) (out []admin.DKIMKeys) {
	for _, p := range pairs {
		if !p.removed() {
			out = append(out, a.shownDKIM(p))
		}
	}
	return out
}

// retireDKIM ends the signing with pairs; their private keys are forgotten.
func (a *API) retireDKIM(ctx context.Context, pairs []*dkimPair, who string) error {
	for _, p := range pairs {
		if p.State != admin.DKIMSigns {
			continue
		}
		p.State, p.RetiredUnixMs = admin.DKIMRetired, a.cfg.Now().UnixMilli()
		for i := range p.Keys {
			p.Keys[i].Sealed = nil
		}
		if err := a.putDKIM(ctx, p, "retired", who); err != nil {
			return i18n.Errorf(nil, "dkim-keys.not-retired", "the new keys are active, but the previous keys could not be retired: run \"quorumail dkim activate %s\": %w", p.domain, err)
		}
	}
	return nil
}

// activateDKIM signs with the newest keys, from now on with these alone. store.ErrNotFound when there are none.
func (a *API) activateDKIM(ctx context.Context, r admin.DKIMRequest) ([]admin.DKIMKeys, error) {
	a.change.Lock()
	defer a.change.Unlock()
	domain, pairs, err := a.dkimPairs(ctx, r.Domain)
	if err != nil {
		return nil, err
	}
	newest := newestDKIM(pairs)
	if newest == nil {
		return nil, i18n.Errorf(store.ErrNotFound, "dkim-keys.none-usable", "%[1]s has no DKIM keys to activate: create them with \"quorumail dkim create %[1]s\"", domain)
	}
	if newest.State == admin.DKIMWaits {
		newest.State = admin.DKIMSigns
		if err := a.putDKIM(ctx, newest, "activated", r.Who); err != nil {
			return nil, err
		}
	}
	var others []*dkimPair
	for _, p := range pairs {
		if p != newest {
			others = append(others, p)
		}
	}
	err = a.retireDKIM(ctx, others, r.Who)
	a.cfg.Logger.Info("activated DKIM keys", "pkg", "adminapi", "domain", domain, "keys", newest.name, "who", r.Who)
	return a.shownPairs(pairs), err
}

// newestDKIM is the newest pair that is not retired.
func newestDKIM(pairs []*dkimPair) (newest *dkimPair) {
	for _, p := range pairs {
		if p.State != admin.DKIMRetired && (newest == nil || p.MadeUnixMs >= newest.MadeUnixMs) {
			newest = p
		}
	}
	return newest
}

// removeDKIM removes one pair of a domain's keys, or all. store.ErrNotFound. It works for domains that are gone, too.
func (a *API) removeDKIM(ctx context.Context, r admin.DKIMRequest) (admin.Empty, error) {
	a.change.Lock()
	defer a.change.Unlock()
	domain, err := smtp.ParseDomain(r.Domain)
	if err != nil {
		return admin.Empty{}, i18n.Errorf(store.ErrInvalid, "api.bad-domain", "%q is not a valid domain: %w", r.Domain, err)
	}
	var pairs []*dkimPair
	err = a.read(ctx, func(v *state.View) (err error) {
		pairs, err = readDKIM(v, domain)
		return err
	})
	if err != nil {
		return admin.Empty{}, err
	}
	var removed []string
	for _, p := range pairs {
		if r.Keys != "" && p.name != r.Keys {
			continue
		}
		p.State, p.Keys, p.RemovedUnixMs = admin.DKIMRetired, nil, a.cfg.Now().UnixMilli()
		if err := a.putDKIM(ctx, p, "removed", r.Who); err != nil {
			return admin.Empty{}, fmt.Errorf("remove DKIM keys: %w", err)
		}
		removed = append(removed, p.name)
	}
	if len(removed) == 0 {
		return admin.Empty{}, i18n.Errorf(store.ErrNotFound, "dkim-keys.not-found", "%s has no such DKIM keys (see: quorumail dkim show)", domain)
	}
	a.cfg.Logger.Info("removed DKIM keys", "pkg", "adminapi", "domain", domain, "keys", strings.Join(removed, ","), "who", r.Who)
	return admin.Empty{}, nil
}
