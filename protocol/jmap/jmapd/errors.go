package jmapd

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
)

// reply is what clients are told of an error: by HTTP, by a method, and of one record. Without a text the error's own is fit for them.
type reply struct {
	err                  error
	status               int
	method, record, text string
}

const later = "the server is temporarily unavailable: try again"

// replies is the one table from the store's errors. The first row that fits counts.
var replies = []reply{
	// RFC 8620 §3.6.2: serverPartialFail is the only error after which something may have changed.
	{store.ErrUnknownOutcome, http.StatusServiceUnavailable, "serverPartialFail", "", "outcome unknown: the change may have been applied, check before retrying"},
	{store.ErrNoSpace, http.StatusServiceUnavailable, "serverUnavailable", "", "the server's disk is full: try again later"},
	{bodywait.ErrUnavailable, http.StatusServiceUnavailable, "serverUnavailable", "", "the content of a message is temporarily unavailable: try again later"},
	{store.ErrUnavailable, http.StatusServiceUnavailable, "serverUnavailable", "", later},
	{store.ErrConflict, http.StatusServiceUnavailable, "serverUnavailable", "", later},
	{context.Canceled, http.StatusServiceUnavailable, "serverUnavailable", "", later},
	{context.DeadlineExceeded, http.StatusServiceUnavailable, "serverUnavailable", "", later},
	{store.ErrNotFound, http.StatusNotFound, "serverFail", "notFound", "not found"},
	{store.ErrExists, http.StatusConflict, "invalidArguments", "invalidProperties", ""},
	{store.ErrInvalid, http.StatusBadRequest, "invalidArguments", "invalidProperties", ""},
	{store.ErrDenied, http.StatusForbidden, "forbidden", "forbidden", ""},
	{store.ErrOverQuota, http.StatusInsufficientStorage, "forbidden", "overQuota", ""},
	{store.ErrTooLarge, http.StatusRequestEntityTooLarge, "requestTooLarge", "tooLarge", ""},
}

// cause lets the webmail tell a message that cannot be read from a server that is worth retrying.
func (r reply) cause() string {
	if errors.Is(r.err, bodywait.ErrUnavailable) {
		return "bodyUnavailable"
	}
	return ""
}

// replyTo has no err where the table does not know it.
func replyTo(err error) reply {
	for _, r := range replies {
		if errors.Is(err, r.err) {
			r.text = cmp.Or(r.text, err.Error())
			return r
		}
	}
	return reply{nil, http.StatusInternalServerError, "serverFail", "", "internal server error; see the server log"}
}

func (s *Server) logged(err error) reply {
	r := replyTo(err)
	if r.err == nil {
		s.cfg.Logger.Error("JMAP request failed", "err", err)
	}
	return r
}

// AsSetError is an error as it is told of one record. Nil: it is none, or it is not about that record, and the method must return it.
func AsSetError(err error) *jmap.SetError {
	if e, ok := errors.AsType[*jmap.SetError](err); ok {
		return e
	}
	if r := replyTo(err); r.record != "" {
		return jmap.Refuse(r.record, "%s", r.text)
	}
	return nil
}

// Refused enters an error that is about one record among a result's refusals. Any other is returned.
func Refused(refusals *map[string]*jmap.SetError, id string, err error) error {
	refusal := AsSetError(err)
	if refusal == nil {
		return err
	}
	jmap.Put(refusals, id, refusal)
	return nil
}

func (s *Server) methodError(err error) *jmap.MethodError {
	if e, ok := errors.AsType[*jmap.MethodError](err); ok {
		return e
	}
	r := s.logged(err)
	return &jmap.MethodError{Type: r.method, Description: r.text, Cause: r.cause()}
}

func (s *Server) problem(err error) *jmap.Problem {
	if p, ok := errors.AsType[*jmap.Problem](err); ok {
		return p
	}
	if e, ok := errors.AsType[*jmap.MethodError](err); ok && e.Type == "accountNotFound" {
		return jmap.NewProblem(http.StatusNotFound, "", "%s", e.Description)
	}
	r := s.logged(err)
	p := jmap.NewProblem(r.status, "", "%s", r.text)
	p.Cause = r.cause()
	return p
}

func (s *Server) writeProblem(w http.ResponseWriter, r *http.Request, err error) {
	p := s.problem(err)
	if p.Status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
		w.Header().Set("Connection", "close") // the next connection may lead to another node
	}
	_ = writeJSON(w, r, p.Status, p) // a Problem can always be written
}
