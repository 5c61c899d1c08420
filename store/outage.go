package store

import (
	"context"
	"errors"
	"slices"
)

// IsOutage reports whether an error from proposing a command would also affect any other command.
// A periodic job ends its round at an outage, and skips only the current item after other errors.
func IsOutage(err error) bool {
	outages := []error{ErrUnavailable, ErrUnknownOutcome, ErrNoSpace, context.Canceled, context.DeadlineExceeded}
	return slices.ContainsFunc(outages, func(outage error) bool { return errors.Is(err, outage) })
}
