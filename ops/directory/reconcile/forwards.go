package reconcile

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store/storepb"
)

// forward is a contact, or a user whose mailbox is on another system.
type forward struct {
	dn        string
	addresses []string // in the directory's domains, without the target
	target    string   // canonical
}

// readForward reports whether an entry's mail goes to its target instead of a mailbox, and notes it
// if so. An existing mailbox keeps its mail until the administrator releases the address, because
// targets are often left over from an earlier migration.
func (p *planner) readForward(one *person) bool {
	if one.Target == "" {
		return false
	}
	parsed, err := smtp.ParseAddress(strings.TrimSpace(one.Target))
	if err != nil {
		if one.address != "" {
			p.problem(one.DN, i18n.Stored("ldap.invalid-target", "cannot forward mail to %.100q: it is not an SMTP address", one.Target))
		}
		return one.Kind == ldapclient.NoMailbox && one.account == nil
	}
	target := parsed.Canonical()
	own := slices.Contains(one.addresses, target)
	if own && (one.Kind != ldapclient.NoMailbox || one.hasMailbox()) {
		return false
	}
	if one.address != "" && one.hasMailbox() && !slices.Contains(p.SetAside, one.account.Address) {
		p.Problems = append(p.Problems, admin.DirectoryProblem{DN: one.DN, Address: one.account.Address, Kind: admin.TakenByFormer,
			Text: i18n.Stored("ldap.target-has-mailbox",
				"mail to %s is not forwarded to %s because it has a mailbox here: release the address, or clear the target in the directory",
				one.account.Address, target)})
		return false
	}
	addresses := slices.DeleteFunc(slices.Clone(one.addresses), func(a string) bool { return a == target })
	slices.Sort(addresses)
	p.forwards = append(p.forwards, forward{one.DN, slices.Compact(addresses), target})
	return true
}

func (one *person) hasMailbox() bool {
	return one.account != nil && one.account.Source.GetState() != admin.DirectoryGone
}

// wantForwards adds an alias for each forwarded address. It never adds a target to the address of a
// user or a group, which would send copies of their mail elsewhere.
func (p *planner) wantForwards(wanted map[string]*storepb.Alias) {
	next := map[string]string{}
	for _, f := range p.forwards {
		for _, address := range f.addresses {
			switch {
			case !p.mayTake(f.dn, address):
			case wanted[address] != nil || next[address] != "":
				p.problem(f.dn, i18n.Stored("ldap.taken-by-entry", "%s is also the address of another entry, and is not forwarded", address))
			default:
				next[address] = f.target
			}
		}
	}
	for _, f := range p.forwards {
		for _, address := range f.addresses {
			switch {
			case next[address] != f.target:
			case endless(next, address):
				p.problem(f.dn, i18n.Stored("ldap.target-loop", "mail to %s is not forwarded because the target addresses form a loop", address))
			default:
				wanted[address] = &storepb.Alias{Address: address, Source: p.Directory, Targets: []string{f.target}}
			}
		}
	}
}

// endless reports whether forwarding from an address goes on for more steps than any real chain has.
func endless(next map[string]string, address string) bool {
	const maxSteps = 20
	for range maxSteps {
		if address = next[address]; address == "" {
			return false
		}
	}
	return true
}
