package web

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/protocol/web/access"
)

// cookieName has the prefix by which browsers keep a cookie to this very host, and to HTTPS.
const cookieName = "__Host-session"

// loginRequest has the members of all steps of a login.
type loginRequest struct {
	Address    string          `json:"address"`
	Password   string          `json:"password"`
	Ticket     string          `json:"ticket"`
	Code       string          `json:"code"`
	Credential json.RawMessage `json:"credential"`
	Remember   bool            `json:"remember"`

	client access.Client
}

func readLogin(r *http.Request) (req loginRequest, err error) {
	err = readJSON(r, &req)
	req.client = access.Client{Remote: addressOf(r.RemoteAddr), Agent: r.UserAgent(), Host: r.Host, Remember: req.Remember}
	return req, err
}

// loginStep serves a step that can end in a session.
func (s *Server) loginStep(take func(context.Context, loginRequest) (access.Step, error)) endpoint {
	return func(w http.ResponseWriter, r *http.Request) error {
		req, err := readLogin(r)
		if err != nil {
			return err
		}
		step, err := take(r.Context(), req)
		if err != nil {
			s.logUnavailable(r, err)
			return err
		}
		if step.Cookie != "" {
			s.startSession(w, req.client, step)
		}
		return writeJSON(w, step)
	}
}

// startSession gives the browser the cookie of a completed login.
func (s *Server) startSession(w http.ResponseWriter, client access.Client, step access.Step) {
	s.cfg.Logger.Info("logged in", "account", step.Address, "remote", client.Remote)
	if s.cfg.LoggedIn != nil {
		s.cfg.LoggedIn(step.Address)
	}
	maxAge := 0
	if client.Remember {
		maxAge = int(access.MaxSessionAge.Seconds())
	}
	setCookie(w, step.Cookie, maxAge)
}

func (s *Server) byPassword(ctx context.Context, req loginRequest) (access.Step, error) {
	return s.cfg.Access.LogIn(ctx, req.client, strings.TrimSpace(req.Address), req.Password)
}

func (s *Server) byCode(ctx context.Context, req loginRequest) (access.Step, error) {
	return s.cfg.Access.LogInByCode(ctx, req.client, req.Ticket, req.Code)
}

func (s *Server) byPasskey(ctx context.Context, req loginRequest) (access.Step, error) {
	step, err := s.cfg.Access.LogInByPasskey(ctx, req.client, req.Ticket, req.Credential)
	s.logAuthFailure(req.client.Remote, "web", err)
	return step, err
}

func (s *Server) beginPasskey(w http.ResponseWriter, r *http.Request) error {
	req, err := readLogin(r)
	if err != nil {
		return err
	}
	challenge, err := s.cfg.Access.BeginPasskey(r.Context(), req.client, req.Ticket)
	if err != nil {
		return err
	}
	return writeJSON(w, challenge)
}

// logOut leaves the cookie until the session has ended, so that the request can be repeated at another node.
func (s *Server) logOut(w http.ResponseWriter, r *http.Request) error {
	if err := readJSON(r, &struct{}{}); err != nil {
		return err
	}
	if cookie, err := r.Cookie(cookieName); err == nil {
		if err := s.cfg.Access.LogOut(r.Context(), cookie.Value); err != nil {
			return err
		}
	}
	setCookie(w, "", -1)
	w.Header().Set("Clear-Site-Data", `"cache"`) // attachments and pictures
	return writeJSON(w, struct{}{})
}

func setCookie(w http.ResponseWriter, value string, maxAgeSeconds int) {
	http.SetCookie(w, &http.Cookie{Name: cookieName, Value: value, Path: "/", MaxAge: maxAgeSeconds, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}
