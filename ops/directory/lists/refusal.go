package lists

import (
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// refusal is an error of one entry, with its admin.ListLine.Cause.
type refusal struct {
	cause string
	error
}

func because(cause string, err error) error { return refusal{cause, err} }

// causes are the store's errors that concern a single entry.
var causes = []refusal{{"denied", store.ErrDenied}, {"domain", store.ErrNotFound}, {"taken", store.ErrExists}, {"value", store.ErrInvalid},
	{"value", store.ErrTooLarge}, {"quota", store.ErrOverQuota}}

// settle refuses the step for an error of its own. Any other error is returned, and ends the import.
func (s *step) settle(err error) error {
	if err == nil {
		return nil
	}
	r, _ := errors.AsType[refusal](err)
	for _, c := range causes {
		if r.cause == "" && errors.Is(err, c.error) {
			r = c
		}
	}
	if r.cause == "" {
		return fmt.Errorf("line %d: %w", s.Line, err)
	}
	*s = step{ListLine: admin.ListLine{Line: s.Line, Address: s.Address, Action: admin.ListRefuse, Cause: r.cause, Problem: fmt.Sprintf("%.500s", store.ErrorText(err))}}
	return nil
}
