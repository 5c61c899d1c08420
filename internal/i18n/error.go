package i18n

import (
	"errors"
	"fmt"
	"strings"
)

// Errorf returns an error that carries a message. The format may wrap errors with %w. errors.Is
// also finds class, such as store.ErrInvalid, whose name is not part of the text. class may be nil.
func Errorf(class error, code, format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return &messageError{func() Message { return build(code, err.Error(), format, args) }, err, class}
}

// Err returns an error that carries m, of a class as in Errorf.
func (m Message) Err(class error) error {
	return &messageError{func() Message { return m }, errors.New(m.Text), class}
}

type messageError struct {
	message func() Message // most errors are never translated, so it is built on demand
	err     error
	class   error
}

func (e *messageError) Error() string { return e.err.Error() }

func (e *messageError) Unwrap() []error {
	if e.class == nil {
		return []error{e.err}
	}
	return []error{e.err, e.class}
}

// FromError returns the message of err: the outermost one that it carries, or else what Recognize
// makes of its text. Other errors may have put English context before the message, such as
// "remove domain example.org: ". Translations leave that out, unless the message is too general
// to stand alone.
func FromError(err error) Message {
	m := withContext(err)
	if m.Code != "" || len(m.Args) != 2 || m.Args[0].Code != "" {
		return m
	}
	if topic, _, _ := strings.Cut(m.Args[1].Code, "."); topic == "" || topic == "system" || topic == "store" {
		return m
	}
	m.Code = "system.with-context"
	return m
}

func withContext(err error) Message {
	text := err.Error()
	if e, ok := errors.AsType[*messageError](err); ok {
		if before, after, found := strings.Cut(text, e.Error()); found {
			return Join("", Literal(before), e.message(), Literal(after))
		}
	}
	return Recognize(text)
}
