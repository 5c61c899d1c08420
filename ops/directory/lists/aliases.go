package lists

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func (p *plan) aliases(ctx context.Context) error {
	list, err := listfile.ReadAliasesWith(p.request.File, p.readOptions())
	if err != nil {
		return err
	}
	describe(&p.report, list)
	declared := declaredDomains(list)
	for _, a := range list.Entries {
		if declared[strings.ToLower(a.Address)] {
			continue
		}
		if err := p.add(ctx, a.Entry, func(s *step) error { return p.decideAlias(ctx, s, a) }); err != nil {
			return err
		}
	}
	return p.orderAliases()
}

// declaredDomains are those for which virtual(5) may have a line "example.org anything", which is no alias.
func declaredDomains(list listfile.List[listfile.Alias]) map[string]bool {
	domains := map[string]bool{}
	for _, a := range list.Entries {
		if domain := smtp.DomainOf(a.Address); list.Format == "virtual" && domain != a.Address && domain != "" {
			domains[strings.ToLower(domain)] = true
		}
	}
	return domains
}

func (p *plan) decideAlias(ctx context.Context, s *step, a listfile.Alias) (err error) {
	if s.Targets, err = p.targets(ctx, a.Targets); err != nil {
		return err
	}
	if strings.HasPrefix(s.Address, "@") {
		return p.decideCatchAll(s)
	}
	account, old, err := p.holder(s.Address)
	switch {
	case err != nil:
		return err
	case account != nil && slices.Equal(s.Targets, []string{s.Address}): // that is how Postfix keeps a mailbox from a catch-all
		return nil
	case account != nil:
		return because("taken", i18n.Errorf(nil, "lists.taken-by-account",
			`the address belongs to an account: use "quorumail forward" to forward its mail`))
	}
	return p.putAlias(s, a, old)
}

func (p *plan) putAlias(s *step, a listfile.Alias, old *storepb.Alias) error {
	description, err := directory.CheckDescription(cmp.Or(a.Description, old.GetDescription()))
	if err != nil {
		return err
	}
	spec := directory.AliasSpec{Targets: s.Targets, Description: &description, Group: *cmp.Or(a.Group, new(old.GetGroup()))}
	noun := "alias"
	if spec.Group {
		noun = "group"
	}
	if old == nil {
		s.Action = admin.ListCreate
		s.do = func(ctx context.Context) error { return p.cfg.Directory.CreateAlias(ctx, s.Address, spec) }
		return p.mayChange(noun, old.GetTargets(), s.Targets)
	}
	if spec.Group != old.GetGroup() {
		return because("taken", i18n.Errorf(nil, "lists.other-kind",
			"the address already exists with a kind other than %s: remove it first", noun))
	}
	s.note("targets", !slices.Equal(slices.Sorted(slices.Values(old.GetTargets())), slices.Sorted(slices.Values(s.Targets))))
	s.note("description", description != old.GetDescription())
	if s.Action == admin.ListKeep {
		return nil
	}
	if source := old.GetSource(); source != "" {
		return because("taken", i18n.Errorf(nil, "directory.managed",
			"%s is managed by LDAP directory %s: change it there", s.Address, source))
	}
	s.do = func(ctx context.Context) error { return p.cfg.Directory.SetAlias(ctx, s.Address, spec) }
	return p.mayChange(noun, old.GetTargets(), s.Targets)
}

// mayChange lets a list do no more than single changes may: no new target is in a domain here that the caller does not manage, and a token for
// aliases changes no group or domain.
func (p *plan) mayChange(noun string, before, targets []string) error {
	for _, target := range targets {
		if p.caller.Manages(target) || slices.Contains(before, target) {
			continue
		}
		if _, err := p.view.Domain(admin.DomainOf(target)); !errors.Is(err, store.ErrNotFound) {
			return p.caller.Require(target)
		}
	}
	if noun == "alias" {
		return nil
	}
	return p.caller.May(admin.Method{Name: noun + ".set", Who: admin.DomainAdmins})
}

func (p *plan) decideCatchAll(s *step) error {
	domain, err := p.view.Domain(smtp.DomainOf(s.Address))
	switch {
	case err != nil:
		return err
	case len(s.Targets) > 1:
		return because("target", i18n.Errorf(nil, "lists.catch-all-targets",
			"a catch-all can have only one target: create a group and use it as the target"))
	case domain.GetCatchAll() == s.Targets[0]:
		return nil
	}
	s.Action = admin.ListCreate
	s.note("targets", domain.GetCatchAll() != "")
	s.do = func(ctx context.Context) error {
		return p.cfg.Directory.SetDomain(ctx, domain.GetName(), directory.DomainChange{CatchAll: &s.Targets[0]})
	}
	return p.mayChange("domain", nil, s.Targets)
}

// targets returns each once, as the directory keeps them.
func (p *plan) targets(ctx context.Context, written []string) (list []string, err error) {
	if len(written) > directory.MaxTargets {
		return nil, because("target", i18n.Errorf(nil, "lists.too-many-targets",
			"too many targets: %d, the limit is %d", len(written), directory.MaxTargets))
	}
	seen := map[string]bool{}
	for _, target := range written {
		if target, err = p.qualify(strings.TrimSuffix(target, "@localhost")); err != nil {
			return nil, err
		}
		a, err := smtp.ParseAddress(target)
		if err != nil {
			return nil, because("target", i18n.Errorf(nil, "lists.invalid-target", "cannot use target %q: %w", target, err))
		}
		if target, err = p.keptForm(ctx, a); err != nil {
			return nil, err
		}
		if !seen[a.Canonical()] {
			seen[a.Canonical()], list = true, append(list, target)
		}
	}
	return list, nil
}

func (p *plan) keptForm(ctx context.Context, a smtp.Address) (string, error) {
	if _, err := p.view.Domain(a.Domain); !errors.Is(err, store.ErrNotFound) {
		if err != nil {
			return "", err
		}
		return p.view.PrimaryAddress(a.Canonical())
	}
	if err := p.cfg.Directory.Elsewhere(ctx, a); err != nil && !errors.Is(err, store.ErrUnavailable) {
		return "", because("target", i18n.Errorf(nil, "lists.target-blocked", "mail to %s is not allowed: %w", a, err))
	}
	return a.String(), nil
}
