package lists

import (
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// ordering walks the aliases as they will be, depth first.
type ordering struct {
	*plan
	rounds map[string]int // by address: after which round all that it leads to is in place
}

// visiting stands in rounds for the addresses on the way to the one that is looked at.
const visiting = -1

// orderAliases puts each step after those of its targets, wherever these stand in the file, and refuses one that leads nowhere or in a circle.
func (p *plan) orderAliases() error {
	o := ordering{p, map[string]int{}}
	for _, s := range p.steps {
		if s.do == nil {
			continue
		}
		if _, err := o.visit(s.Address); err != nil && !errors.As(err, new(refusal)) { // a refusal stands in its step
			return err
		}
	}
	return nil
}

func (o ordering) visit(address string) (round int, err error) {
	if round, ok := o.rounds[address]; round == visiting {
		return 0, because("target", i18n.Errorf(nil, "lists.loop", "the alias would create a mail loop through %s", address))
	} else if ok {
		return round, nil
	}
	o.rounds[address] = visiting
	defer func() {
		if o.rounds[address] = round; err != nil {
			delete(o.rounds, address)
		}
	}()
	if s := o.byAddress[address]; s != nil && s.do != nil {
		if s.round, err = o.after(s.Targets); err == nil {
			return s.round, nil
		}
		if err := s.settle(err); err != nil {
			return 0, err
		}
	}
	return o.visitExisting(address)
}

// after is the round that follows those of all targets.
func (o ordering) after(targets []string) (round int, err error) {
	for _, target := range targets {
		before, err := o.visit(target)
		if err != nil {
			return 0, err
		}
		round = max(round, before+1)
	}
	return round, nil
}

// visitExisting looks at an address that the list leaves as it is.
func (o ordering) visitExisting(address string) (int, error) {
	if _, err := o.view.Domain(smtp.DomainOf(address)); errors.Is(err, store.ErrNotFound) {
		return 0, nil // another system's
	}
	account, alias, err := o.holder(o.withoutDetail(address))
	switch {
	case err != nil || account != nil:
		return 0, err
	case alias.GetAddress() == address:
		return o.after(alias.GetTargets())
	case o.byAddress[address] != nil:
		return 0, because("target", i18n.Errorf(nil, "lists.target-rejected",
			"the target %s was rejected on line %d", address, o.byAddress[address].Line))
	}
	if split, err := o.view.HasSplitDelivery(smtp.DomainOf(address)); err != nil || split {
		return 0, err // it is on the old server
	}
	return 0, because("target", i18n.Errorf(nil, "directory.unknown-target", "%s is not an existing account, alias or group", address))
}

func (o ordering) withoutDetail(address string) string {
	a, err := smtp.ParseAddress(address)
	if err != nil {
		return address // a catch-all
	}
	base, _, _ := a.SplitDetail(config.DeliveryPlusSeparator.From(o.cfg.Directory.Lookup))
	return base.Canonical()
}
