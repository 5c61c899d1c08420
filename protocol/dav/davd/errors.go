package davd

import (
	"context"
	"errors"
	"net/http"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/dav"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

var (
	errClientGone = errors.New("the client does not take the response")
	errNotFound   = store.Errorf(store.ErrNotFound, "there is nothing at this URL")
)

func errMethod(reason string) error { return dav.Errorf(http.StatusMethodNotAllowed, "%s", reason) }

func errDenied(reason string) error { return store.Errorf(store.ErrDenied, "%s", reason) }

// refusals is the one table from errors to statuses and preconditions. The first row that fits counts.
var refusals = []struct {
	class     error
	status    int
	condition dav.Name
}{
	{class: store.ErrUnknownOutcome, status: http.StatusGatewayTimeout}, // 503 promises that nothing was changed
	{class: store.ErrUnavailable, status: http.StatusServiceUnavailable},
	{class: store.ErrNoSpace, status: http.StatusServiceUnavailable},
	{class: context.Canceled, status: http.StatusServiceUnavailable},
	{class: context.DeadlineExceeded, status: http.StatusServiceUnavailable},

	// RFC 4791 §5.3.2.1 and RFC 6638 §3.2.4
	{calendar.ErrSyntax, http.StatusForbidden, cal.Name("valid-calendar-data")},
	{calendar.ErrObject, http.StatusForbidden, cal.Name("valid-calendar-object-resource")},
	{calendar.ErrTooComplex, http.StatusForbidden, cal.Name("max-instances")},
	{calservice.ErrUnsupportedType, http.StatusForbidden, cal.Name("supported-calendar-component")},
	{calservice.ErrTooManyAttendees, http.StatusForbidden, cal.Name("max-attendees-per-instance")},
	{calservice.ErrAttendeeChange, http.StatusForbidden, cal.Name("allowed-attendee-scheduling-object-change")},
	{calservice.ErrOrganizers, http.StatusForbidden, cal.Name("same-organizer-in-all-components")},
	{class: calservice.ErrRoomTaken, status: http.StatusConflict},
	{class: calservice.ErrOutdated, status: http.StatusConflict},
	{calstore.ErrChangesUnknown, http.StatusForbidden, d.Name("valid-sync-token")}, // RFC 6578 §3.2

	{contacts.ErrInvalidCard, http.StatusForbidden, card.Name("valid-address-data")}, // RFC 6352 §6.3.2.1
	{contacts.ErrSyncToken, http.StatusForbidden, d.Name("valid-sync-token")},
	{class: contacts.ErrPrecondition, status: http.StatusPreconditionFailed},

	{store.ErrOverQuota, http.StatusInsufficientStorage, d.Name("quota-not-exceeded")}, // RFC 4331 §6
	{store.ErrDenied, http.StatusForbidden, d.Name("need-privileges")},                 // RFC 3744 §7.1.1
	{class: store.ErrNotFound, status: http.StatusNotFound},
	{class: store.ErrExists, status: http.StatusMethodNotAllowed}, // RFC 4918 §9.3.1
	{class: store.ErrTooLarge, status: http.StatusRequestEntityTooLarge},
	{class: store.ErrTooMany, status: http.StatusTooManyRequests},
	{class: store.ErrInvalid, status: http.StatusForbidden},
}

// refusalOf returns the response for an error, or nil if the error is the server's own fault.
func (q *request) refusalOf(err error) *dav.Error {
	if refusal, ok := errors.AsType[*dav.Error](err); ok {
		return refusal
	}
	if q.r.Method == http.MethodPut && errors.Is(err, store.ErrTooLarge) {
		return &dav.Error{Status: http.StatusForbidden, Condition: q.at.namespace().Name("max-resource-size").With(), Message: err.Error()}
	}
	for _, row := range refusals {
		if !errors.Is(err, row.class) {
			continue
		}
		refusal := &dav.Error{Status: row.status, Message: err.Error()}
		if row.condition != (dav.Name{}) {
			refusal.Condition = row.condition.With()
		}
		return refusal
	}
	return nil
}

// finish reports the error of a request, if it has one.
func (q *request) finish(err error) {
	if err == nil {
		return
	}
	refusal := q.refusalOf(err)
	if refusal == nil {
		if !errors.Is(err, errClientGone) {
			q.Logger.Error("failed to handle a DAV request", "method", q.r.Method, "account", q.user.Account, "err", err)
		}
		refusal = &dav.Error{Status: http.StatusInternalServerError, Message: "internal server error; see the server log"}
	}
	if q.w.begun {
		panic(http.ErrAbortHandler) // a client would delete what is missing from half a list
	}
	h := q.w.Header()
	h.Del("Content-Disposition")
	switch refusal.Status {
	case http.StatusNotModified:
		q.w.WriteHeader(refusal.Status)
		return
	case http.StatusMethodNotAllowed:
		h.Set("Allow", allowedMethods)
	case http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		h.Set("Retry-After", "1")
		h.Set("Connection", "close") // a client that kept the connection would never try another node
	}
	h.Del("ETag")
	refusal.Send(q.w)
}

// withConflictHref turns a conflict of UIDs in a write to a location into the precondition that
// names the other object. It returns other errors as they are.
func (q *request) withConflictHref(err error, to *resource) error {
	condition, href := to.namespace().Name("no-uid-conflict"), ""
	if conflict, ok := errors.AsType[*contacts.UIDConflict](err); ok {
		href = to.member(conflict.Name).href()
	} else if conflict, ok := errors.AsType[*calservice.UIDConflict](err); !ok {
		return err
	} else if href = q.calendarAt(to.owner, conflict.Existing.Calendar).member(conflict.Existing.Name).href(); conflict.Existing.Calendar != to.calendar.Ref {
		condition = cal.Name("unique-scheduling-object-resource") // RFC 6638 §3.2.4.1
		if _, _, err := q.home.At(conflict.Existing); err != nil {
			return dav.Forbidden(condition, "another calendar of the owner has this UID")
		}
	}
	return &dav.Error{Status: http.StatusConflict, Condition: condition.With(dav.Href(href)), Message: err.Error()}
}
