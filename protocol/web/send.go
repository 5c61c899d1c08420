package web

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// SendPath is the path of the send API.
const SendPath = "/api/v1/send"

func (s *Server) routeSend(mux *http.ServeMux) {
	if s.cfg.Send != nil {
		mux.Handle(SendPath, s.api("send", s.serveSend))
	}
}

// serveSend authenticates like JMAP, but accepts send-only tokens and ignores browser sessions.
func (s *Server) serveSend(w http.ResponseWriter, r *http.Request) error {
	r = r.Clone(access.ForSending(r.Context()))
	r.Header.Del("Cookie")
	who, err := s.authenticate(r)
	switch {
	case errors.Is(err, errNoLogin):
		return fmt.Errorf("%w: add the header Authorization: Bearer TOKEN", err)
	case errors.Is(err, store.ErrTooMany):
		w.Header().Set("Retry-After", "60")
		return err
	case err != nil:
		return err
	}
	limitBody(w, r, turnTime)
	limitAnswer(w, time.Now().Add(2*turnTime)) // the upload, and then filtering and replication
	w, r = s.whileLoggedIn(w, r, who)
	s.cfg.Send(w, r, who, addressOf(r.RemoteAddr))
	return nil
}
