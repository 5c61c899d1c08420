package web

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

func (s *Server) serveJMAP(w http.ResponseWriter, r *http.Request) error {
	who, err := s.authenticate(r)
	if err == nil {
		w, r = s.whileLoggedIn(w, r, who)
		s.handToJMAP(w, r, who)
	}
	return err
}

func (s *Server) handToJMAP(w http.ResponseWriter, r *http.Request, who access.Login) {
	if fromAllowedOrigin(r) {
		r.Header.Del("Origin") // the WebSocket handshake would reject it
	}
	limitBody(w, r, turnTime)
	limitAnswer(w, time.Time{})
	s.cfg.JMAP(w, r, who, addressOf(r.RemoteAddr))
}

// authenticate finds who sent a request, behind the read barrier.
func (s *Server) authenticate(r *http.Request) (who access.Login, err error) {
	if user, password, ok := r.BasicAuth(); ok {
		who, err = s.cfg.Access.ByPassword(r.Context(), addressOf(r.RemoteAddr), user, password)
		s.logUnavailable(r, err)
	} else if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		who, err = s.cfg.Access.ByToken(r.Context(), addressOf(r.RemoteAddr), strings.TrimSpace(token))
		s.logAuthFailure(addressOf(r.RemoteAddr), access.Protocol(r.Context()), err)
	} else {
		who, err = s.session(r)
	}
	if err == nil && who.Session == "" { // session has checked its own
		err = s.cfg.Access.CheckRestrictions(r.Context(), who, addressOf(r.RemoteAddr))
	}
	if err == nil {
		s.claimPlace(r, who.Account)
		leaveStrangers(r)
	}
	return who, err
}

// logUnavailable logs a login that failed for a temporary reason. fail logs the other refusals.
func (s *Server) logUnavailable(r *http.Request, err error) {
	if errors.Is(err, store.ErrUnavailable) && !errors.Is(err, store.ErrTooMany) {
		s.cfg.Logger.Warn("login temporarily unavailable", "remote", addressOf(r.RemoteAddr), "err", err)
	}
}

// session is authenticate for browsers alone.
func (s *Server) session(r *http.Request) (access.Login, error) {
	cookie, err := r.Cookie(cookieName)
	if err != nil {
		return access.Login{}, errNoLogin
	}
	who, err := s.cfg.Access.ByCookie(r.Context(), addressOf(r.RemoteAddr), cookie.Value)
	if err == nil {
		err = s.cfg.Access.CheckRestrictions(r.Context(), who, addressOf(r.RemoteAddr))
	}
	if why := sasl.RestrictionOf(err); why != "" {
		err = fmt.Errorf("%w: %s", errNoLogin, why) // the page then shows the login form, which names the cause
	} else if errors.Is(err, store.ErrDenied) {
		err = errNoLogin // a session that has ended is no failed login, and must not look like one in the log
	}
	return who, err
}

// challenge names the ways to log in (RFC 9110 §11.6.1). Browsers are not offered Basic: they would show a dialog, and keep the password past a logout.
func challenge(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Origin") == "" {
		w.Header().Add("WWW-Authenticate", `Basic realm="mail", charset="UTF-8"`) // RFC 7617 §2.1
	}
	w.Header().Add("WWW-Authenticate", `Bearer realm="mail"`)
}
