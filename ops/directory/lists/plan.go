package lists

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// plan is one list, compared with the site.
type plan struct {
	*Lists
	request admin.ListRequest
	caller  admin.Caller
	view    *state.View // closed before any step is taken
	domain  string      // of names without one; "": it is not known

	report    admin.ListReport
	steps     []*step // in the file's order
	byAddress map[string]*step
}

// step is what becomes of an entry.
type step struct {
	admin.ListLine
	do    func(context.Context) error // nil: nothing
	round int                         // it comes after all steps of lower rounds
	weak  string                      // a password that is to get its full hash afterwards
}

// importer makes a method of a way to plan.
func (l *Lists) importer(fill func(*plan, context.Context) error, apply bool) func(context.Context, admin.ListRequest) (admin.ListReport, error) {
	return func(ctx context.Context, r admin.ListRequest) (admin.ListReport, error) {
		memory := membudget.From(ctx).Scratch()
		defer memory.Release()
		if err := memory.Need(listfile.ReadMemory(r.File)); err != nil {
			return admin.ListReport{}, err
		}
		if err := l.running.Acquire(ctx, 1); err != nil {
			return admin.ListReport{}, err
		}
		defer l.running.Release(1)
		p := &plan{Lists: l, request: r, caller: admin.CallerOf(ctx), report: admin.ListReport{Applied: apply}, byAddress: map[string]*step{}}
		err := l.read(ctx, func(v *state.View) (err error) {
			p.view = v
			if p.domain, err = p.defaultDomain(); err != nil {
				return err
			}
			return fill(p, ctx)
		})
		if err == nil && apply {
			err = p.apply(ctx)
		}
		return p.finish(), err
	}
}

func (p *plan) defaultDomain() (string, error) {
	if p.request.Domain != "" {
		return knownDomain(p.view, p.caller, p.request.Domain)
	}
	domains, err := p.view.Domains()
	domains = slices.DeleteFunc(domains, func(d *storepb.Domain) bool { return !p.caller.Manages(d.GetName()) || d.GetAliasOf() != "" })
	if len(domains) != 1 {
		return "", err
	}
	return domains[0].GetName(), err
}

func (p *plan) readOptions() listfile.Options {
	return listfile.Options{Encoding: p.request.Encoding, Sheet: p.request.Sheet, IsLocal: func(address string) bool {
		_, err := knownDomain(p.view, p.caller, smtp.DomainOf(address))
		return err == nil
	}}
}

// describe copies into the report what was learned about the file as a whole.
func describe[T any](r *admin.ListReport, list listfile.List[T]) {
	r.Format, r.Columns, r.Ignored, r.Sheet, r.Sheets = list.Format, list.Columns, list.Ignored, list.Sheet, list.Sheets
	r.Notes, r.Warnings = texts(list.Notes), texts(list.Warnings)
}

func texts(remarks []error) (all []string) {
	for _, remark := range remarks {
		all = append(all, remark.Error())
	}
	return all
}

// add appends the step of an entry, which decide fills once its address is known to be good.
func (p *plan) add(ctx context.Context, e listfile.Entry, decide func(*step) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	s := &step{ListLine: admin.ListLine{Line: e.Line, Action: admin.ListKeep}}
	p.steps = append(p.steps, s)
	err := p.claim(s, e.Address)
	if e.Err != nil {
		cause := "line"
		if errors.Is(e.Err, listfile.ErrSkipped) {
			cause = "skipped"
		}
		if err = because(cause, e.Err); !strings.Contains(e.Address, "@") {
			s.Address = "" // that may have been any word
		}
	}
	if err == nil {
		err = decide(s)
	}
	// A weak password counts as a change: whether it was the right one shows in the next preview.
	if err == nil && (s.Action != admin.ListKeep || s.weak != "") && p.server.Protect != nil {
		err = p.server.Protect(ctx, s.Address)
	}
	if err == nil {
		p.byAddress[s.Address] = s
	}
	return s.settle(err)
}

// claim gives a step its canonical address, or "@" and a domain.
func (p *plan) claim(s *step, written string) error {
	address, err := p.qualify(written)
	if err != nil {
		return err
	}
	if domain, ok := strings.CutPrefix(address, "@"); ok && admin.DomainOf(domain) != "" {
		address = "@" + admin.DomainOf(domain)
	} else if address, err = p.cfg.Directory.CheckAddress(address); err != nil {
		return because("address", err)
	}
	s.Address = address
	if _, err := knownDomain(p.view, p.caller, smtp.DomainOf(address)); err != nil {
		return err
	}
	if primary, err := p.view.PrimaryDomain(smtp.DomainOf(address)); err != nil {
		return err
	} else if primary != smtp.DomainOf(address) {
		return because("address", i18n.Errorf(nil, "lists.alias-domain", "%s is an alias domain: use the address at %s, which works at both", smtp.DomainOf(address), primary))
	}
	if first := p.byAddress[address]; first != nil {
		return because("duplicate", i18n.Errorf(nil, "lists.duplicate", "duplicate of the address on line %d", first.Line))
	}
	return nil
}

func (p *plan) qualify(name string) (string, error) {
	switch {
	case strings.Contains(name, "@"):
		return name, nil
	case p.domain == "":
		return "", because("domain", i18n.Errorf(nil, "lists.no-domain", "the address has no domain: specify a default domain (--domain)"))
	}
	return name + "@" + p.domain, nil
}

// holder is the account or the alias that has an address, or neither.
func (p *plan) holder(address string) (*storepb.Account, *storepb.Alias, error) {
	account, err := p.view.AccountByAddress(address)
	if !errors.Is(err, store.ErrNotFound) {
		return account, nil, err
	}
	alias, err := p.view.Alias(address)
	if errors.Is(err, store.ErrNotFound) {
		return nil, nil, nil
	}
	return nil, alias, err
}

// note records that a column changes.
func (s *step) note(column string, differs bool) {
	if differs {
		s.Action, s.Changes = admin.ListChange, append(s.Changes, column)
	}
}

func (p *plan) finish() admin.ListReport {
	r, counts := p.report, map[string]int{}
	r.Lines = make([]admin.ListLine, len(p.steps))
	for i, s := range p.steps {
		r.Lines[i] = s.ListLine
		counts[s.Action]++
		if len(s.Warnings) > 0 {
			r.Doubtful++
		}
		if s.weak != "" {
			r.Strengthening++
		}
	}
	r.Created, r.Changed, r.Unchanged, r.Refused = counts[admin.ListCreate], counts[admin.ListChange], counts[admin.ListKeep], counts[admin.ListRefuse]
	return r
}
