package davd

import (
	"errors"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/dav"
	"github.com/quorumail/quorumail/store"
)

// ServeLink answers a GET or HEAD of a secret URL, which needs no login: the feed of a calendar, or
// the busy times of somebody whom the link's owner sees.
func (s *Server) ServeLink(w http.ResponseWriter, r *http.Request) {
	// All links share one part of the memory budget, so that they cannot crowd out users.
	q := s.newRequest(w, r, 0)
	defer q.lease.Release()
	w.Header().Set("X-Robots-Tag", "noindex")
	err := q.serveLink()
	if errors.Is(err, store.ErrNotFound) { // do not tell which part of the URL is wrong
		err = errNotFound
	}
	q.finish(err)
}

func (q *request) serveLink() (err error) {
	if q.at, err = locate(q.r.URL.EscapedPath()); err != nil {
		return err
	}
	token, file := strings.TrimSuffix(q.at.owner, ".ics"), q.at.collection
	return q.Calendars.ReadLink(q.ctx, token, func(h *calservice.Home, c *calservice.Calendar) error {
		q.home, q.user.Account = h, store.AccountID(h.Account.Id)
		if err := q.lease.Grow(requestBytes); err != nil {
			return err
		}
		switch {
		case c == nil && q.at.area == freeBusyArea && q.at.name == "":
			return q.publishFreeBusy(file)
		case c == nil || q.at.area != feedArea || file != "":
			return errNotFound
		}
		q.w.Header().Set("Cache-Control", "private, no-cache")
		if err := q.checkFresh(dav.State{Exists: true, ETag: `"` + h.SyncToken(c) + `"`}); err != nil {
			return err
		}
		return q.exportCalendar(c)
	})
}
