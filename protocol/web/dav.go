package web

import (
	"net/http"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/web/access"
)

// davPart names CalDAV and CardDAV in metrics and in the record of logins.
const davPart = "dav"

// routeDAV adds the routes of CalDAV and CardDAV. They are not checked for cross-origin requests,
// because Thunderbird sends the same header fields as a browser. Pages of other origins gain nothing:
// the session cookie does not count here, and each request that changes something needs a CORS
// preflight, which is never granted.
func (s *Server) routeDAV(mux *http.ServeMux) {
	if s.cfg.DAV == nil {
		return
	}
	// Apple's clients look for the principal at / and below /principals/.
	for _, pattern := range []string{"/dav", "/dav/", "/principals", "/principals/", "PROPFIND /{$}", "OPTIONS /{$}", "REPORT /{$}"} {
		mux.Handle(pattern, s.guard(davPart, s.serveDAV))
	}
	for _, pattern := range []string{"GET /dav/feed/{token}", "GET /dav/freebusy/{token}/{address}"} {
		mux.Handle(pattern, s.guard(davPart, s.cfg.DAVLinks))
	}
	// RFC 6764 §5. With 307, clients repeat the method and the body.
	redirect := s.guard(davPart, http.RedirectHandler("/dav/", http.StatusTemporaryRedirect).ServeHTTP)
	for _, path := range []string{"/.well-known/caldav", "/.well-known/carddav"} {
		mux.Handle(path, redirect)
		mux.Handle(path+"/{$}", redirect)
	}
}

func (s *Server) serveDAV(w http.ResponseWriter, r *http.Request) {
	r = r.Clone(access.WithProtocol(r.Context(), davPart))
	r.Header.Del("Cookie")
	who, err := s.authenticate(r)
	if err != nil {
		s.failWith(w, r, err, challengeDAV)
		return
	}
	limitBody(w, r, answerTime)
	limitAnswer(w, time.Now().Add(turnTime)) // a first synchronization may be large
	w, r = s.whileLoggedIn(w, r, who)
	s.cfg.DAV(w, r, who)
}

// challengeDAV offers Basic, except for what a browser loads as a page or as a part of one: the browser
// would show a dialog and keep the password. It offers one scheme, because some clients read only one.
func challengeDAV(w http.ResponseWriter, r *http.Request) {
	scheme, _, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if dest := r.Header.Get("Sec-Fetch-Dest"); dest != "" && dest != "empty" || strings.EqualFold(scheme, "Bearer") {
		w.Header().Set("WWW-Authenticate", `Bearer realm="dav"`)
	} else {
		w.Header().Set("WWW-Authenticate", `Basic realm="dav", charset="UTF-8"`)
	}
}
