package i18n

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Message is a text that can be shown in any language. Without a Code it is literal Text or, if it
// has Args, their concatenation.
type Message struct {
	Code string    `json:"code,omitempty"`
	Args []Message `json:"args,omitempty"`
	Text string    `json:"text"` // in English
}

// New returns the message with this code. Its English text is formatted as by fmt.Sprintf.
func New(code, format string, args ...any) Message {
	return build(code, fmt.Sprintf(format, args...), format, args)
}

// Plural returns a message whose only argument is n, with the English format one or other.
// A catalogue may give the singular its own translation under "CODE.one".
func Plural[N ~int | ~int32 | ~int64 | ~uint32 | ~uint64](code string, n N, one, other string) Message {
	if n == 1 {
		other = one
	}
	return build(code, fmt.Sprintf(other, n), other, []any{n})
}

// ByCode returns a message whose code is computed, such as the description of a setting. The
// caller's tests must check that the translations exist.
func ByCode(code, english string) Message { return Message{Code: code, Text: english} }

// Literal returns a message that is the same in every language.
func Literal(text string) Message { return Message{Text: text} }

// Join concatenates messages with sep between them. It leaves out empty messages.
func Join(sep string, messages ...Message) (joined Message) {
	var text strings.Builder
	for _, m := range messages {
		if m.Text == "" {
			continue
		}
		if text.Len() > 0 && sep != "" {
			joined.Args = append(joined.Args, Literal(sep))
			text.WriteString(sep)
		}
		joined.Args = append(joined.Args, m)
		text.WriteString(m.Text)
	}
	if len(joined.Args) == 1 {
		return joined.Args[0]
	}
	joined.Text = text.String()
	return joined
}

// String returns the English text.
func (m Message) String() string { return m.Text }

var placeholder = lazy.Regexp(`\{\d+\}`)

// In returns the text in a language such as "vi", or in English if there is no translation.
func (m Message) In(language string) string {
	if language == English {
		return m.Text
	}
	if m.Code == "" && len(m.Args) > 0 {
		var text strings.Builder
		for _, part := range m.Args {
			text.WriteString(part.In(language))
		}
		return text.String()
	}
	translation, ok := m.translation(catalogues()[language])
	if !ok {
		return m.Text
	}
	return placeholder().ReplaceAllStringFunc(translation, func(p string) string {
		if n, _ := strconv.Atoi(p[1 : len(p)-1]); n >= 1 && n <= len(m.Args) {
			return m.Args[n-1].In(language)
		}
		return ""
	})
}

func (m Message) translation(catalogue map[string]string) (string, bool) {
	if len(m.Args) == 1 && m.Args[0].Text == "1" {
		if singular, ok := catalogue[m.Code+".one"]; ok {
			return singular, true
		}
	}
	translation, ok := catalogue[m.Code]
	return translation, ok
}

// build formats each argument by its verb, so that a catalogue needs no verbs.
func build(code, text, format string, args []any) Message {
	m := Message{Code: code, Text: text, Args: make([]Message, len(args))}
	if len(args) == 0 {
		return m
	}
	for _, v := range verbsOf(format) {
		if v.arg >= len(args) {
			continue
		}
		switch arg := args[v.arg].(type) {
		case Message:
			m.Args[v.arg] = arg
		case error:
			m.Args[v.arg] = withContext(arg)
		default:
			m.Args[v.arg] = Literal(fmt.Sprintf(v.verb, arg))
		}
	}
	return m
}

// verb is one formatting directive of a format.
type verb struct {
	start, end int    // in the format
	verb       string // without an argument index
	arg        int    // counted from 0
}

var directive = lazy.Regexp(`%%|%([-+# 0-9.]*)(?:\[(\d+)\])?([a-zA-Z])`)

func verbsOf(format string) (verbs []verb) {
	next := 0
	for _, at := range directive().FindAllStringSubmatchIndex(format, -1) {
		if at[6] < 0 {
			continue // a literal percent sign
		}
		if at[4] >= 0 {
			index, _ := strconv.Atoi(format[at[4]:at[5]])
			next = max(index-1, 0)
		}
		verbs = append(verbs, verb{at[0], at[1], "%" + format[at[2]:at[3]] + format[at[6]:at[7]], next})
		next++
	}
	return verbs
}
