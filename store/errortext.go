package store

import (
	"errors"
	"fmt"
	"strings"
)

// Errorf is fmt.Errorf for an error of a class such as ErrInvalid. errors.Is finds the class, but
// its name is not part of the text.
func Errorf(class error, format string, args ...any) error {
	return classified{fmt.Errorf(format, args...), class}
}

type classified struct{ err, class error }

func (e classified) Error() string   { return e.err.Error() }
func (e classified) Unwrap() []error { return []error{e.err, e.class} }

// ErrorText returns the text of err for people. It drops a trailing class name that tells the
// reader nothing, which errors from older nodes have.
func ErrorText(err error) string {
	text := err.Error()
	for _, class := range []error{ErrInvalid, ErrConflict, ErrDenied} {
		if errors.Is(err, class) {
			text = strings.TrimSuffix(text, ": "+class.Error())
		}
	}
	return text
}
