package listfile

import (
	"bytes"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
	"github.com/quorumail/quorumail/store"
)

// mistakes are the files that people take for their list.
var mistakes = []struct {
	offset int
	magic  string
	err    error
}{
	{0, "PK\x03\x04", i18n.Errorf(store.ErrInvalid, "lists.file-zip",
		"the file is a workbook (.xlsx or .ods) or another ZIP archive: save it as CSV UTF-8")},
	{0, "\xd0\xcf\x11\xe0", i18n.Errorf(store.ErrInvalid, "lists.file-xls",
		"the file is a workbook (.xls, or .xlsx with a password): save it as CSV UTF-8")},
	{0, "<?xml", i18n.Errorf(store.ErrInvalid, "lists.file-xml", "the file is XML: save it as CSV UTF-8")},
	{0, "%PDF-", i18n.Errorf(store.ErrInvalid, "lists.file-pdf", "the file is a PDF: use the original spreadsheet")},
	{0, "\x1f\x8b", i18n.Errorf(store.ErrInvalid, "lists.file-gzip", "the file is compressed with gzip: decompress it")},
	{12, "\x61\x15\x06\x00", i18n.Errorf(store.ErrInvalid, "lists.file-db",
		"the file is a postmap or newaliases database: use the source file without .db")},
}

// decode makes a text of a file. Without the name of an encoding it finds that out.
func decode(raw []byte, encoding string) (string, error) {
	if len(raw) > MaxBytes {
		return "", i18n.Errorf(store.ErrInvalid, "lists.file-too-large", "the file is larger than %d MiB: split it", MaxBytes>>20)
	}
	for _, m := range mistakes {
		if len(raw) > m.offset && bytes.HasPrefix(raw[m.offset:], []byte(m.magic)) {
			return "", m.err
		}
	}
	raw, err := transcode(raw, encoding)
	if err != nil {
		return "", err
	}
	decoded, err := textfile.Decode(raw)
	if err != nil {
		return "", i18n.Errorf(store.ErrInvalid, "lists.unknown-encoding", "%v, or specify its encoding", err)
	}
	text := strings.TrimRight(norm.NFC.String(string(decoded)), "\x1a") // DOS ends a file so
	return text, checkSize(text)
}

func transcode(raw []byte, encoding string) ([]byte, error) {
	if encoding == "" {
		if text, ok := vietnamese(raw); ok {
			return text, nil
		}
		return raw, nil
	}
	e, err := htmlindex.Get(encoding)
	if err != nil {
		return nil, i18n.Errorf(store.ErrInvalid, "lists.invalid-encoding",
			"unknown encoding %q: use a name such as windows-1258", encoding)
	}
	text, err := e.NewDecoder().Bytes(raw)
	if err != nil || bytes.ContainsRune(text, utf8.RuneError) {
		return nil, i18n.Errorf(store.ErrInvalid, "lists.wrong-encoding", "the file is not encoded in %s", encoding)
	}
	return text, nil
}

var syllable = regexp.MustCompile(`^(ngh?|[cgknpt]h|tr|gi|[bcdghklmnpqrstvx])?[ou]?([iy][ae]|[aeiouy])[iouy]?(ch|ng|nh|[cmnpt])?$`)

// vietnamese decodes Windows-1258 if that makes a Vietnamese syllable of every word with an accent. A short list of names, "Lê Thị Hương", has none
// of the signs by which package textfile tells it from Windows-1252.
func vietnamese(raw []byte) ([]byte, bool) {
	if utf8.Valid(raw) || bytes.IndexByte(raw, 0) >= 0 {
		return nil, false
	}
	text, err := charmap.Windows1258.NewDecoder().Bytes(raw)
	text = norm.NFC.Bytes(text)
	for word := range strings.FieldsFuncSeq(string(text), func(r rune) bool { return r < utf8.RuneSelf && !unicode.IsLetter(r) }) {
		portuguese := strings.Contains(word, "ăo") || strings.Contains(word, "ăe") // "ão" and "ãe"
		if utf8.RuneCountInString(word) != len(word) && (portuguese || !syllable.MatchString(mime.FoldText(word))) {
			return nil, false
		}
	}
	return text, err == nil
}

func checkSize(text string) error {
	n := 0
	for line := range strings.Lines(text) {
		if n++; n > MaxLines {
			return i18n.Errorf(store.ErrInvalid, "lists.too-many-lines", "the file has more than %d lines: split it", MaxLines)
		}
		if len(line) > maxLineBytes {
			return i18n.Errorf(store.ErrInvalid, "lists.line-too-long", "line %d is longer than %d KiB", n, maxLineBytes>>10)
		}
	}
	if trim(text) == "" {
		return i18n.Errorf(store.ErrInvalid, "lists.empty", "the file is empty")
	}
	return nil
}

// trim takes off white space, and the invisible characters that come along when text is pasted.
func trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// isNote tells a comment or an empty line.
func isNote(line string) bool {
	line = trim(line)
	return line == "" || line[0] == '#'
}

// mostly tells whether more than half of the lines that begin an entry have a form.
func mostly(text string, form *regexp.Regexp) bool {
	lead := 0
	for line := range strings.Lines(text) {
		switch {
		case isNote(line):
		case form.MatchString(trim(line)):
			lead++
		case !isIndented(line):
			lead--
		}
	}
	return lead > 0
}

func isIndented(line string) bool { return line[0] == ' ' || line[0] == '\t' }
