package footer

import (
	"slices"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/lazy"
)

// linkTargets match what clients add for links and images when they turn HTML into plain text.
var linkTargets = lazy.Regexp(`<[^<>\s]+>|\[(cid|image|https?):[^\[\]]*\]`)

// index finds a footer in quoted text. It compares only letters and digits, because replies wrap,
// indent and reformat what they quote.
type index struct {
	letters string
	breaks  []int // the offsets in letters at which lines begin or end, ascending
}

func newIndex(lines []line) index {
	var letters strings.Builder
	breaks := []int{0}
	for _, l := range lines {
		for _, r := range linkTargets().ReplaceAllString(l.text, "") {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				letters.WriteRune(unicode.ToLower(r))
			}
		}
		breaks = append(breaks, letters.Len())
	}
	return index{letters.String(), slices.Compact(breaks)}
}

// contains reports whether the text has a footer in either form.
func (x index) contains(f Footer) bool {
	return x.hasLines(readPlain(f.Text).lines) || x.hasLines(readHTML(f.HTML).lines)
}

// hasLines accepts only whole lines, so that a name in "An wrote:" does not count as a signature.
func (x index) hasLines(lines []line) bool {
	sought := newIndex(lines).letters
	return sought != "" && slices.ContainsFunc(x.breaks, func(start int) bool {
		_, endsLine := slices.BinarySearch(x.breaks, start+len(sought))
		return endsLine && strings.HasPrefix(x.letters[start:], sought)
	})
}
