package textfile

import (
	"strings"
	"unicode"

	"golang.org/x/text/encoding/charmap"
)

// VNI fonts draw most diacritics as separate characters that follow the vowel. Both tables are
// indexed by the lower-case letter that Windows-1252 has at the same position.
var (
	vniLetters = map[rune]rune{'ô': 'ơ', 'ö': 'ư', 'ñ': 'đ', 'æ': 'ỉ', 'ó': 'ĩ', 'ò': 'ị', 'î': 'ỵ'}
	vniMarks   = map[rune]string{
		'ù': "\u0301", 'ø': "\u0300", 'û': "\u0309", 'õ': "\u0303", 'ï': "\u0323",
		'â': "\u0302", 'á': "\u0302\u0301", 'à': "\u0302\u0300", 'å': "\u0302\u0309", 'ã': "\u0302\u0303", 'ä': "\u0302\u0323",
		'ê': "\u0306", 'é': "\u0306\u0301", 'è': "\u0306\u0300", 'ú': "\u0306\u0309", 'ü': "\u0306\u0303", 'ë': "\u0306\u0323",
	}
)

// decodeVNI decodes VNI for Windows. The result is not normalized.
func decodeVNI(raw []byte) string {
	var text strings.Builder
	for _, b := range raw {
		r := charmap.Windows1252.DecodeByte(b)
		lower := unicode.ToLower(r)
		switch letter, mark := vniLetters[lower], vniMarks[lower]; {
		case mark != "":
			text.WriteString(mark)
		case letter == 0:
			text.WriteRune(r)
		case r == lower:
			text.WriteRune(letter)
		default:
			text.WriteRune(unicode.ToUpper(letter))
		}
	}
	return text.String()
}
