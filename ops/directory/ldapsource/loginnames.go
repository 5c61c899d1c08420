package ldapsource

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/ops/directory/internal/loginname"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/store"
)

// namesPerCommand keeps a command well below the limit on changed records.
const namesPerCommand = 1000

// saveLoginNames stores the names of a plan whose steps have been applied, so that new accounts have
// their ids. A held plan keeps the names of the users whom the listing lacks.
func (s *Service) saveLoginNames(ctx context.Context, directory string, plan reconcile.Plan, listing ldapclient.Listing) error {
	accounts, _, err := s.takenFrom(directory)
	if err != nil {
		return err
	}
	byEntry := map[string]store.AccountID{}
	for _, a := range accounts {
		byEntry[a.Source.Entry] = max(byEntry[a.Source.Entry], store.AccountID(a.Id)) // as the plan chooses
	}
	wanted := map[string]loginname.Owner{}
	for name, entry := range plan.LoginNames {
		wanted[name] = loginname.Owner{Account: byEntry[entry], Entry: entry}
	}
	listed := map[string]bool{}
	for _, p := range listing.People {
		listed[p.ID] = true
	}
	return s.replaceLoginNames(ctx, directory, wanted, func(o loginname.Owner) bool { return plan.Held != "" && !listed[o.Entry] })
}

func (s *Service) replaceLoginNames(ctx context.Context, directory string, wanted map[string]loginname.Owner, keep func(loginname.Owner) bool) error {
	v := s.cfg.Store.View()
	changes, err := loginname.Changes(v, directory, wanted, keep)
	v.Close()
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(changes, namesPerCommand) {
		if err := s.commit(ctx, batch...); err != nil {
			return err
		}
	}
	return nil
}

// byLoginName returns the users of a listing who have a login name, in any of its forms.
func byLoginName(listing ldapclient.Listing, name string) []ldapclient.Person {
	name = loginname.Canonical(name)
	return slices.DeleteFunc(slices.Clone(listing.People), func(p ldapclient.Person) bool {
		return !slices.ContainsFunc(slices.Concat(p.Logins, p.QualifiedLogins), func(own string) bool { return loginname.Canonical(own) == name })
	})
}
