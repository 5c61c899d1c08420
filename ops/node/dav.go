package node

import (
	"net/http"
	"time"

	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/protocol/dav/davd"
	"github.com/quorumail/quorumail/protocol/web/access"
)

// openDAV creates the CalDAV and CardDAV server.
func (n *node) openDAV(book *colleagues.Book) {
	search := func(viewer, text string, limit int) (addresses []string, err error) {
		seen, err := book.For(viewer)
		if err != nil {
			return nil, err
		}
		for _, e := range seen.Search(text, limit) {
			addresses = append(addresses, e.Email)
		}
		return addresses, nil
	}
	n.dav = davd.New(davd.Config{Store: n.replica, Calendars: n.calendars, Books: n.addressBooks, Search: search,
		Memory: n.memory, Now: time.Now, Logger: n.log})
}

func (n *node) serveDAV(w http.ResponseWriter, r *http.Request, who access.Login) {
	n.directory.NoteLogin(who.Account, access.Protocol(r.Context())) // a token can be in use for months without a new login
	n.dav.Serve(w, r, who.Account)
}

func (n *node) serveDAVLink(w http.ResponseWriter, r *http.Request) { n.dav.ServeLink(w, r) }
