package sieve

import (
	"cmp"
	"fmt"
	"slices"
)

// Reason says what is wrong, in each language that people read here. As an error it is English.
type Reason struct{ English, Vietnamese string }

// Error implements error.
func (r Reason) Error() string { return r.English }

// NewReason fills in a format for each language. An argument that is a Reason goes into each in that language.
func NewReason(english, vietnamese string, args ...any) Reason {
	translated := slices.Clone(args)
	for i, arg := range args {
		if inner, ok := arg.(Reason); ok {
			translated[i] = inner.Vietnamese
		}
	}
	return Reason{shortLine(fmt.Sprintf(english, args...)), shortLine(fmt.Sprintf(vietnamese, translated...))}
}

// shortLine bounds a reason, whatever it quotes of a script or a message.
func shortLine(s string) string { return oneLine(clip(s, 400)) }

// reasonf is NewReason for the formats in vietnamese.go.
func reasonf(format string, args ...any) Reason {
	return NewReason(format, term(format).Vietnamese, args...)
}

// term looks words up. Those of the language itself, such as ":copy", stay as they are.
func term[S ~string](english S) Reason {
	return Reason{string(english), cmp.Or(inVietnamese[string(english)], string(english))}
}

func errorAt(line int, format string, args ...any) *Error {
	return &Error{Line: line, Reason: reasonf(format, args...)}
}
