package filter

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

// MaxGap is how many characters a star in a keyword stands for at most. It bounds what must be remembered of a text, and words that are
// farther apart are seldom of one phrase.
const MaxGap = 64

// keyword is a compiled keyword: its segments follow each other with gaps of at most MaxGap characters.
type keyword struct {
	segments []segment
	// wordStart and wordEnd: it is found where a word begins, and where one ends. They are not asked for where a star stands at that end.
	wordStart, wordEnd bool
	legacy             bool // see asLegacy
}

// parseKeyword reads the forms that the package comment lists.
func parseKeyword(pattern string, legacy bool) (keyword, error) {
	s, quoted, err := cutQuotes(strings.TrimSpace(pattern))
	if err != nil {
		return keyword{}, err
	}
	pieces, err := splitStars(s)
	if err != nil {
		return keyword{}, err
	}
	exact := quoted && hasAccents(s)
	k := keyword{}
	for i, p := range pieces {
		g := newSegment(p, exact)
		if len(g.plain) == 0 {
			continue
		}
		k.segments = append(k.segments, g)
		k.wordStart = k.wordStart || i == 0
		k.wordEnd = i == len(pieces)-1
	}
	if legacy {
		k = k.asLegacy(quoted)
	}
	return k, k.check()
}

// hasAccents tells whether somebody typed accents: then they matter.
func hasAccents(s string) bool { return mime.FoldCase(s) != mime.FoldText(s) }

// cutQuotes takes the quotes of an exact phrase away.
func cutQuotes(s string) (inner string, quoted bool, err error) {
	if !strings.HasPrefix(s, `"`) {
		return s, false, nil
	}
	inner, ok := strings.CutSuffix(s[1:], `"`)
	escapes := len(inner) - len(strings.TrimRight(inner, `\`))
	if !ok || escapes%2 == 1 {
		return "", false, i18n.Errorf(nil, "policyrule.open-quote", "missing closing quote; write \\\" to match a literal quote")
	}
	return inner, true, nil
}

// splitStars cuts at the stars and takes the escapes away.
func splitStars(s string) ([]string, error) {
	pieces, escaped := []string{""}, false
	for _, r := range s {
		last := len(pieces) - 1
		switch {
		case escaped && r != '*' && r != '"' && r != '\\':
			return nil, i18n.Errorf(nil, "policyrule.escape", "invalid escape \\%c: a backslash can only escape *, a quote or a backslash", r)
		case !escaped && r == '\\':
			escaped = true
			continue
		case !escaped && r == '*':
			pieces = append(pieces, "")
		default:
			pieces[last] += string(r)
		}
		escaped = false
	}
	if escaped {
		return nil, i18n.Errorf(nil, "policyrule.trailing-backslash", "the pattern ends with an unescaped backslash")
	}
	return pieces, nil
}

func (k keyword) check() error {
	switch {
	case len(k.segments) == 0:
		return i18n.Errorf(nil, "policyrule.empty-keyword", "the keyword contains only wildcards, spaces or diacritics")
	case len(k.segments) > MaxWildcards+1:
		return i18n.Errorf(nil, "policyrule.keyword-wildcards", "the keyword has %d wildcards (*), the limit is %d", len(k.segments)-1, MaxWildcards)
	}
	for _, s := range k.segments {
		if n := len(string(s.plain)); n > MaxPatternBytes {
			return i18n.Errorf(nil, "policyrule.keyword-length", "the normalized keyword has %d bytes, the limit is %d", n, MaxPatternBytes)
		}
	}
	return nil
}
