package accesspath

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// calendarShareID is the id of a calendar share, as JSON.
type calendarShareID struct {
	Calendar string `json:"calendar"`
	calstore.Grantee
}

func findCalendarShares(v *state.View, a *storepb.Account) (paths []path, err error) {
	db, err := calstore.Read(v)
	if err != nil {
		return nil, err
	}
	calendars, err := db.Calendars(idOf(a))
	for _, c := range calendars {
		for _, s := range c.Shares {
			id, idErr := json.Marshal(calendarShareID{c.ID, s.Grantee})
			who, whoErr := granteeName(v, s.Grantee)
			paths, err = append(paths, path{ID: string(id), Name: c.Name, To: who}), errors.Join(err, idErr, whoErr)
		}
	}
	return paths, err
}

// granteeName returns nothing for a removed account. Its share is listed all the same, because an
// undelete would restore its access.
func granteeName(v *state.View, g calstore.Grantee) ([]string, error) {
	if g.Account == 0 {
		return []string{g.Group + g.Domain}, nil
	}
	a, err := v.Account(g.Account)
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	return []string{a.Address}, nil
}

func (l *List) endCalendarShare(ctx context.Context, a *storepb.Account, p path) error {
	var id calendarShareID
	if err := json.Unmarshal([]byte(p.ID), &id); err != nil {
		return err
	}
	return calstore.Revoke(ctx, l.Store, calstore.Grant{Grantee: id.Grantee, Calendar: calstore.Ref{Owner: idOf(a), ID: id.Calendar}})
}

// findCalendarLinks uses the hash of a link's token as its id, which does not give access.
func findCalendarLinks(v *state.View, a *storepb.Account) (paths []path, err error) {
	links, linksErr := calstore.Links.List(v, idOf(a), "")
	db, err := calstore.Read(v)
	if err := errors.Join(linksErr, err); err != nil {
		return nil, err
	}
	for _, link := range links {
		p := path{ID: link.Key}
		if c, err := db.Calendar(calstore.Ref{Owner: idOf(a), ID: link.Value.Calendar}); err != nil {
			return nil, err
		} else if c != nil {
			p.Name = c.Name
		}
		paths = append(paths, p)
	}
	return paths, nil
}

func (l *List) endCalendarLink(ctx context.Context, a *storepb.Account, p path) error {
	_, err := record.Commit(ctx, l.Store, calstore.Links.Delete(idOf(a), p.ID))
	return err
}
