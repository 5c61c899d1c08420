package reconcile

import (
	"maps"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
)

// Describe tells what a sync makes of one entry of the directory.
func Describe(site Site, listing ldapclient.Listing, o Options, entry ldapclient.Person) admin.DirectoryTest {
	listed := slices.ContainsFunc(slices.Concat(listing.People, listing.Contacts), func(other ldapclient.Person) bool { return other.DN == entry.DN })
	p := plan(site, listing, o, "")
	t := admin.DirectoryTest{DN: entry.DN, Name: displayName(entry.Name)}
	for _, problem := range p.Problems {
		if problem.DN == entry.DN {
			t.Problems = append(t.Problems, problem.Text)
		}
	}
	forwarded := slices.IndexFunc(p.forwards, func(f forward) bool { return f.dn == entry.DN })
	switch i := slices.IndexFunc(p.people, func(one *person) bool { return one.DN == entry.DN }); {
	case !listed && listing.Cut != nil:
		t.Outcome, t.Text, t.Problems = "blocked", "the entry exists, but the sync stops before reaching it", []string{listing.Cut.Error()}
	case !listed:
		t.Outcome, t.Text = "filtered", "the entry exists, but user-filter excludes it"
	case entry.Kind == ldapclient.SystemMailbox:
		t.Outcome, t.Text = "system", "the entry is a system account and gets no mailbox"
	case forwarded >= 0:
		f := p.forwards[forwarded]
		t.Outcome, t.Text, t.Aliases = "forwarded", "the entry gets no mailbox; its mail goes to "+f.target, f.addresses
	case i < 0 && len(t.Problems) == 0:
		t.Outcome, t.Text = "no-address", "the user has no address in the directory's domains and gets no mailbox"
	case i < 0 || p.people[i].account == nil:
		t.Outcome, t.Text = "blocked", "the user gets no mailbox until the problem is fixed"
	default:
		p.describeAccount(&t, p.people[i])
	}
	return t
}

func (p *planner) describeAccount(t *admin.DirectoryTest, one *person) {
	t.Address, t.QuotaBytes = one.account.Address, one.account.QuotaBytes
	for _, address := range slices.Sorted(maps.Keys(p.aliases)) {
		switch a := p.aliases[address]; {
		case a.Source != p.Directory || !slices.Contains(a.Targets, t.Address):
		case a.Group:
			t.Groups = append(t.Groups, address)
		default:
			t.Aliases = append(t.Aliases, address)
		}
	}
	switch {
	case one.account.Source.GetState() == admin.DirectoryShared && !one.account.Suspended:
		t.Outcome, t.Text = "shared", "the entry is a shared mailbox: it receives mail, but nobody can log in to it"
	case one.Disabled != "":
		t.Outcome, t.Text = "disabled", "the user is disabled in the directory by the attribute "+one.Disabled
	case one.account.Suspended:
		t.Outcome, t.Text = "suspended", "the directory accepts the user, but an administrator has suspended the local account"
	case one.account.Id == 0:
		t.OK, t.Outcome, t.Text = true, "ok", "the user can log in as "+t.Address+" after the next sync"
	default:
		t.OK, t.Outcome, t.Text = true, "ok", "the user can log in as "+t.Address
	}
}
