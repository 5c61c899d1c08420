package lists

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// sharedNames holds the names below "Shared/" that are taken.
type sharedNames map[string]bool

// takenSharedNames returns the names of the site's shared mailboxes and those that the list gives.
func (p *plan) takenSharedNames(accounts []listfile.Account) (sharedNames, error) {
	taken, needed := sharedNames{}, false
	for _, a := range accounts {
		taken[a.Shared], needed = true, needed || a.SharedMailbox
	}
	if !needed {
		return taken, nil
	}
	return taken, p.view.Accounts(0, func(a *storepb.Account) bool {
		taken[a.GetShared()] = true
		return true
	})
}

// nameShared gives a new shared mailbox from another server its name below "Shared/": its display
// name if that is free, or else its address.
func (p accountPlan) nameShared(s *step, a *listfile.Account) {
	const maxNameBytes = 100
	for _, name := range []string{a.Name, s.Address} {
		name, valid := state.CanonicalName(strings.ReplaceAll(name, state.Separator, "-"))
		if p.caller.Site && valid && name != "" && len(name) <= maxNameBytes && !p.shared[name] {
			a.Shared, p.shared[name] = name, true
			s.Notes = append(s.Notes, i18n.Stored("lists.shared-mailbox", "this is a shared mailbox: give its users access with quorumail share add"))
			return
		}
	}
	s.Warnings = append(s.Warnings, i18n.Stored("lists.shared-as-account",
		"this shared mailbox becomes an ordinary account: a site administrator can share it with quorumail share name"))
}
