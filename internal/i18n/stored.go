package i18n

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Stored text can quote a remote server, so these bound the work that one text can cause.
const (
	maxRecognizedBytes = 2000
	maxAttempts        = 64 // regular expressions run
)

// smtpReply finds where a text begins to quote a remote server, whose words are never translated.
var smtpReply = lazy.Regexp(`(?:^|: )[245]\d\d[ -]`)

// Stored returns English text that will be stored or sent to other nodes as a plain string, and
// that Recognize can translate later. The code is only read by this package's tests, which keep
// stored/ complete.
func Stored(code, format string, args ...any) string { return fmt.Sprintf(format, args...) }

// Recognize turns English text back into a message, using the formats in stored/. A format may
// match the whole text, or the part after a ": ". Unknown text becomes a literal. A former
// wording without arguments is replaced by the current one.
func Recognize(text string) Message {
	budget := maxAttempts
	return recognize(text, &budget)
}

func recognize(text string, budget *int) Message {
	if len(text) > maxRecognizedBytes {
		return Literal(text)
	}
	ownEnd := len(text)
	if quoted := smtpReply().FindStringIndex(text); quoted != nil {
		ownEnd = quoted[0]
	}
	var best *pattern
	var at []int
	for _, p := range patterns() {
		if *budget == 0 || !strings.Contains(text, p.longest) {
			continue
		}
		*budget--
		if found := p.regexp().FindStringSubmatchIndex(text); found != nil && found[2] < ownEnd {
			best, at, ownEnd = p, found, found[2] // a later pattern must begin earlier
		}
	}
	if best == nil {
		return Literal(text)
	}
	m := Message{Code: best.code, Text: cmp.Or(best.current, text[at[2]:]), Args: make([]Message, best.args)}
	for i, v := range best.verbs {
		m.Args[v.arg] = recognize(text[at[4+2*i]:at[5+2*i]], budget)
	}
	return Join("", Literal(text[:at[2]]), m)
}

// pattern matches the texts that one format produces.
type pattern struct {
	code    string
	regexp  func() *regexp.Regexp // group 1 is the message, and each further group a verb
	verbs   []verb
	args    int
	current string // for a format without verbs: today's wording
	longest string // the longest literal piece, which rules out most texts cheaply
	literal int    // the length of all literal pieces
}

// patterns returns the patterns of stored/, the most specific first.
var patterns = sync.OnceValue(func() (all []*pattern) {
	for code, formats := range load[[]string]("stored") {
		for _, format := range formats {
			p := compile(code, format)
			if !strings.Contains(format+formats[0], "%") {
				p.current = formats[0]
			}
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b *pattern) int { return cmp.Or(b.literal-a.literal, cmp.Compare(a.code, b.code)) })
	return all
})

func compile(code, format string) *pattern {
	p := &pattern{code: code, verbs: verbsOf(format)}
	source, end := `(?s)(?:^|: )(`, 0
	literal := func(piece string) {
		piece = strings.ReplaceAll(piece, "%%", "%")
		source += regexp.QuoteMeta(piece)
		p.literal += len(piece)
		if len(piece) > len(p.longest) {
			p.longest = piece
		}
	}
	for _, v := range p.verbs {
		literal(format[end:v.start])
		source, end, p.args = source+v.group(), v.end, max(p.args, v.arg+1)
	}
	literal(format[end:])
	// All patterns together take megabytes when compiled, and a node needs few of them.
	p.regexp = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(source + `)$`) })
	return p
}

// group returns the regular expression for what the verb prints.
func (v verb) group() string {
	switch {
	case strings.HasSuffix(v.verb, "d"):
		return `(-?\d+)`
	case strings.HasSuffix(v.verb, "q"):
		return `(["'].*?)`
	case v.start == 0:
		return `((?:[^:]|:+[^: ])*?)` // without ": ", or it would swallow the context before it
	}
	return `(.*?)`
}
