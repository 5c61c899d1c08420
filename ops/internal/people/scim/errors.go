package scim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// protocolError is an error response (RFC 7644 §3.12). Providers log its text, which is not translated.
type protocolError struct {
	status           int
	scimType, detail string
}

// Error implements error.
func (e protocolError) Error() string { return e.detail }

func failure(status int, scimType, format string, args ...any) error {
	return protocolError{status, scimType, fmt.Sprintf(format, args...)}
}

func invalidValue(format string, args ...any) error {
	return failure(http.StatusBadRequest, "invalidValue", format, args...)
}

func notUnique(format string, args ...any) error {
	return failure(http.StatusConflict, "uniqueness", format, args...)
}

var (
	// errNotFound is also the answer for the resources of other domains.
	errNotFound = failure(http.StatusNotFound, "", "the resource does not exist")
	errMethod   = failure(http.StatusMethodNotAllowed, "", "the HTTP method is not allowed for this URL")
)

var errorClasses = []struct {
	err      error
	status   int
	scimType string
}{
	{admin.ErrNoLogin, http.StatusUnauthorized, ""},
	{store.ErrDenied, http.StatusForbidden, ""},
	{store.ErrOverQuota, http.StatusForbidden, ""},
	{store.ErrExists, http.StatusConflict, "uniqueness"},
	{store.ErrInvalid, http.StatusBadRequest, "invalidValue"},
	{store.ErrTooLarge, http.StatusBadRequest, "invalidValue"},
	{store.ErrNotFound, http.StatusBadRequest, "invalidValue"}, // after a 404, providers create the resource again
	{store.ErrConflict, http.StatusServiceUnavailable, ""},
	{store.ErrUnavailable, http.StatusServiceUnavailable, ""},
	{store.ErrUnknownOutcome, http.StatusServiceUnavailable, ""},
	{context.DeadlineExceeded, http.StatusServiceUnavailable, ""},
	{context.Canceled, http.StatusServiceUnavailable, ""},
}

func classify(err error) protocolError {
	if e, ok := errors.AsType[protocolError](err); ok {
		return e
	}
	for _, c := range errorClasses {
		if errors.Is(err, c.err) {
			return protocolError{c.status, c.scimType, store.ErrorText(err)}
		}
	}
	return protocolError{status: http.StatusInternalServerError, detail: "internal error: see the node's log"}
}

func (s *Service) refuse(w http.ResponseWriter, err error) {
	e := classify(err)
	switch e.status {
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", `Bearer realm="scim"`)
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", "5")
	case http.StatusInternalServerError:
		s.cfg.Logger.Warn("failed to answer a SCIM request", "pkg", "scim", "err", err)
	}
	body := object{"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:Error"}, "status": strconv.Itoa(e.status), "detail": e.detail}
	if e.scimType != "" {
		body["scimType"] = e.scimType
	}
	reply(w, e.status, body)
}
