package calservice

import (
	"errors"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
)

var refusals = []error{ErrPrecondition, ErrUnsupportedType, ErrTooManyAttendees, ErrAttendeeChange, ErrOrganizers, ErrRoomTaken, ErrOutdated,
	calendar.ErrSyntax, calendar.ErrObject, calendar.ErrTooComplex,
	store.ErrInvalid, store.ErrDenied, store.ErrNotFound, store.ErrExists, store.ErrTooLarge, store.ErrOverQuota}

func isAny(err error, classes ...error) bool {
	return slices.ContainsFunc(classes, func(class error) bool { return errors.Is(err, class) })
}

func errNoCalendar() error {
	return i18n.Errorf(store.ErrNotFound, "calendar.not-found", "the calendar does not exist")
}

func errNoObject() error {
	return i18n.Errorf(store.ErrNotFound, "calendar.object-not-found", "the event or task does not exist")
}

func errReadOnly() error {
	return i18n.Errorf(store.ErrDenied, "calendar.read-only", "you may not change this calendar")
}

func errNotOwner() error {
	return i18n.Errorf(store.ErrDenied, "calendar.not-owner", "only the owner of the calendar may do this")
}

func errPrivate() error {
	return i18n.Errorf(store.ErrDenied, "calendar.private", "only the owner of the calendar may change a private event")
}

func errTooLarge() error {
	return i18n.Errorf(store.ErrTooLarge, "calendar.too-large", "an event or task cannot exceed %d KiB", MaxObjectBytes>>10)
}

func errBadName(name string) error {
	return i18n.Errorf(store.ErrInvalid, "calendar.bad-name", "%.80q is not a valid name for a calendar or an event", name)
}
