package accesspath

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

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
