package davd

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/protocol/dav"
)

// sync answers sync-collection (RFC 6578 §3). Collections have no collections in them, so both
// values of sync-level mean the same.
func (q *request) sync(r *resource, report *dav.Element) error {
	l, err := q.newListing(report)
	limit, limitErr := dav.ReadLimit(report, d)
	if err := cmp.Or(err, limitErr); err != nil {
		return err
	}
	list := l.addChangedObjects
	if r.is(bookKind) {
		list = l.addChangedCards
	}
	token, err := list(r, strings.TrimPrefix(report.Child(d.Name("sync-token")).Text(), tokenScheme), limit)
	if err != nil {
		return err
	}
	return l.Close(d.Name("sync-token").With(dav.Text(tokenScheme + token)))
}

func (l *listing) addChangedObjects(r *resource, since string, limit int) (token string, err error) {
	q := l.q
	if since == q.currentToken(r) {
		return since, nil
	}
	count, err := q.home.Count(r.calendar)
	if err := cmp.Or(err, q.reserveList(count)); err != nil {
		return "", err
	}
	result, err := q.home.Sync(r.calendar, since, limit)
	if err != nil {
		return "", err
	}
	for _, change := range result.Changes {
		if err := l.addChange(r.withEntry(change.Entry), change.Deleted); err != nil {
			return "", err
		}
	}
	if result.Truncated {
		l.Truncate(r.href())
	}
	return result.Token, nil
}

func (l *listing) addChangedCards(r *resource, since string, limit int) (token string, err error) {
	result, err := l.q.books.Sync(r.book, since, limit)
	if err == nil {
		err = l.q.reserveList(len(result.Changes))
	}
	if err != nil {
		return "", err
	}
	for _, change := range result.Changes {
		if err := l.addChange(r.withCard(change.CardInfo), change.Deleted); err != nil {
			return "", err
		}
	}
	if result.Truncated {
		l.Truncate(r.href())
	}
	return result.Token, nil
}

func (l *listing) addChange(r *resource, isDeleted bool) error {
	if isDeleted {
		return l.AddStatus(r.href(), http.StatusNotFound) // RFC 6578 §3.5.2
	}
	return l.add(r)
}
