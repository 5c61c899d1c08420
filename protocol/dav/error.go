package dav

import (
	"fmt"
	"net/http"
)

// ContentType is that of all XML in responses.
const ContentType = "application/xml; charset=utf-8"

// Error is the refusal of a request.
type Error struct {
	Status int
	// Condition is the element of the precondition that failed (RFC 4918 §16). It may be empty.
	Condition XML
	Message   string
}

func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error without a precondition.
func Errorf(status int, format string, args ...any) error {
	return &Error{Status: status, Message: fmt.Sprintf(format, args...)}
}

// BadRequest returns an *Error for a malformed request.
func BadRequest(format string, args ...any) error {
	return Errorf(http.StatusBadRequest, format, args...)
}

// Forbidden returns an *Error for a precondition that fails however often the request is repeated.
func Forbidden(condition Name, format string, args ...any) error {
	return &Error{http.StatusForbidden, condition.With(), fmt.Sprintf(format, args...)}
}

// Send writes the error as the response.
func (e *Error) Send(w http.ResponseWriter) {
	if e.Condition == "" {
		http.Error(w, e.Message, e.Status)
		return
	}
	Send(w, e.Status, WebDAV.Name("error").Document(e.Condition, WebDAV.Name("responsedescription").With(Text(e.Message))))
}

// Send writes an XML document as the response.
func Send(w http.ResponseWriter, status int, document []byte) {
	w.Header().Set("Content-Type", ContentType)
	w.WriteHeader(status)
	_, _ = w.Write(document) // a client that is gone needs no answer
}
