package textfile

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Windows saves as "ANSI" what its language wants: Windows-1252 in western Europe and America, Windows-1258 in Vietnam. They differ in few letters. In Windows-1258
// a tone stands behind its vowel, as a character of its own, at the place of a letter of Windows-1252.
const (
	tones  = "\xcc\xd2\xde\xec\xf2" // in Windows-1252: ÌÒÞìò
	vowels = "aăâeêioôơuưy"
)

// decodeCodePage decodes a text that is not UTF-8, if it is plainly in one of these two code pages
// or in a legacy Vietnamese character set.
func decodeCodePage(text []byte) ([]byte, error) {
	if legacy, err := DetectLegacy(text); err != nil {
		return nil, err
	} else if legacy != "" {
		return []byte(legacy.Decode(text)), nil
	}
	if hasUTF8(text) {
		return nil, notAllUTF8(text)
	}
	western, ok := decodeBy(charmap.Windows1252, text)
	vietnamese, _ := decodeBy(charmap.Windows1258, text)
	if !ok {
		return nil, errNoText
	}
	switch isVietnamese, isWestern := signs(text); {
	case isVietnamese && !isWestern:
		return norm.NFC.Bytes(vietnamese), nil
	case !isVietnamese && (isWestern || bytes.Equal(western, vietnamese)) && latin(western):
		return western, nil
	}
	return nil, &Error{lineOf(text, bytes.IndexFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })),
		i18n.Stored("textfile.unknown-encoding", "the text is not UTF-8 and its encoding cannot be detected: save the file as UTF-8")}
}

// hasUTF8 tells whether some letters are UTF-8: then the others are a mistake.
func hasUTF8(text []byte) bool {
	for len(text) > 0 {
		_, n := utf8.DecodeRune(text)
		if n > 1 {
			return true
		}
		text = text[n:]
	}
	return false
}

// isText is false for control characters, and for what a code page lacks.
func isText(r rune) bool { return r != utf8.RuneError && !unicode.IsControl(r) }

// decodeBy decodes text, and tells whether all of it is text.
func decodeBy(page *charmap.Charmap, text []byte) (out []byte, ok bool) {
	ok = true
	for _, b := range text {
		r := page.DecodeByte(b)
		ok = ok && (isText(r) || r == '\n' || r == '\t' || r == '\f')
		out = utf8.AppendRune(out, r)
	}
	return out, ok
}

// signs looks at the bytes that are tones in one code page and letters in the other. Behind a consonant there is no tone. Behind a vowel with a sign of its own, or
// of the other letter case, there is no such letter.
func signs(text []byte) (vietnamese, western bool) {
	for i, b := range text {
		if strings.IndexByte(tones, b) < 0 {
			western = western || b >= utf8.RuneSelf && !isText(charmap.Windows1258.DecodeByte(b)) // Š and the like, which it lacks
			continue
		}
		var before byte
		if i > 0 {
			before = text[i-1]
		}
		vowel := charmap.Windows1258.DecodeByte(before)
		switch {
		case !strings.ContainsRune(vowels, unicode.ToLower(vowel)):
			western = true
		case before >= utf8.RuneSelf || unicode.IsLower(vowel) != unicode.IsLower(charmap.Windows1252.DecodeByte(b)):
			vietnamese = true
		}
	}
	return vietnamese, western
}

// latin tells whether the words are written as in western languages: some letters of each are ASCII. Cyrillic or Greek, taken for Windows-1252, has words without.
func latin(text []byte) bool {
	for word := range bytes.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		if utf8.RuneCount(word) > 1 && bytes.IndexFunc(word, func(r rune) bool { return r < utf8.RuneSelf }) < 0 {
			return false
		}
	}
	return true
}
