package sieve

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// Reason says what is wrong with a script. As an error it is English; In returns it in any
// supported language.
type Reason struct {
	English, Vietnamese string

	message *i18n.Message // nil unless the Reason comes from ReasonOf
}

// ReasonOf returns the Reason that says m.
func ReasonOf(m i18n.Message) Reason { return Reason{shortLine(m.Text), shortLine(m.In("vi")), &m} }

// NewReason fills in an English and a Vietnamese format. An argument that is a Reason appears in
// the language of each. Code in this module uses ReasonOf instead.
func NewReason(english, vietnamese string, args ...any) Reason {
	translated := slices.Clone(args)
	for i, arg := range args {
		if inner, ok := arg.(Reason); ok {
			translated[i] = inner.Vietnamese
		}
	}
	return Reason{English: shortLine(fmt.Sprintf(english, args...)), Vietnamese: shortLine(fmt.Sprintf(vietnamese, translated...))}
}

// Error implements error.
func (r Reason) Error() string { return r.English }

// In returns the reason in a language such as "vi", or in English if there is no translation.
func (r Reason) In(language string) string {
	if language == "vi" && r.Vietnamese != "" {
		return r.Vietnamese
	}
	return shortLine(r.Message().In(language))
}

// Message returns the reason for use in another message.
func (r Reason) Message() i18n.Message {
	if r.message == nil || r.message.Text != r.English { // what shortLine cut must not come back
		return i18n.Literal(r.English)
	}
	return *r.message
}

// shortLine bounds a reason, whatever it quotes of a script or a message.
func shortLine(s string) string { return oneLine(clip(s, 400)) }

var (
	bracketNames = strings.NewReplacer("]", "bracket", ")", "parenthesis")
	notInCode    = lazy.Regexp(`[^a-z0-9]+`)
)

// term translates the name of a parameter or type, or a phrase from a library's error. Keywords
// of Sieve, such as ":copy", have no translation.
func term[S ~string](english S) i18n.Message {
	name := notInCode().ReplaceAllString(bracketNames.Replace(strings.ToLower(string(english))), "-")
	return i18n.ByCode("sieve-term."+name, string(english))
}

func errorAt(line int, m i18n.Message) *Error { return &Error{Line: line, Reason: ReasonOf(m)} }

// errorIn returns an error that names the command or test.
func (n *node) errorIn(m i18n.Message) *Error {
	return errorAt(n.line, i18n.Join("", i18n.Literal(n.name+": "), m))
}
