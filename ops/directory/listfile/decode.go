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
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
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
	{0, oleMagic, i18n.Errorf(store.ErrInvalid, "lists.file-xls", "the file is an Excel 97-2003 workbook (.xls): save it as .xlsx or CSV UTF-8")},
	{0, "<?xml", i18n.Errorf(store.ErrInvalid, "lists.file-xml", "the file is XML: save it as CSV UTF-8")},
	{0, "%PDF-", i18n.Errorf(store.ErrInvalid, "lists.file-pdf", "the file is a PDF: use the original spreadsheet")},
	{0, "\x1f\x8b", i18n.Errorf(store.ErrInvalid, "lists.file-gzip", "the file is compressed with gzip: decompress it")},
	{12, "\x61\x15\x06\x00", i18n.Errorf(store.ErrInvalid, "lists.file-db",
		"the file is a postmap or newaliases database: use the source file without .db")},
}

// An encrypted .xlsx is an OLE compound file, like an .xls, with a stream of this name in UTF-16.
const (
	oleMagic        = "\xd0\xcf\x11\xe0"
	encryptedStream = "E\x00n\x00c\x00r\x00y\x00p\x00t\x00e\x00d\x00P\x00a\x00c\x00k\x00a\x00g\x00e"
)

var (
	errTooLarge     = i18n.Errorf(store.ErrInvalid, "lists.file-too-large", "the file is larger than %d MiB: split it", MaxBytes>>20)
	errTooManyLines = i18n.Errorf(store.ErrInvalid, "lists.too-many-lines", "the file has more than %d lines: split it", MaxLines)
	errEmpty        = i18n.Errorf(store.ErrInvalid, "lists.empty", "the file is empty")
	errLegacy       = i18n.Errorf(store.ErrInvalid, "lists.legacy-encoding",
		"the text seems to be in an old Vietnamese encoding: specify the encoding (--encoding tcvn3, vni or viscii)")
)

// decode returns the text of a file that is not a workbook.
func decode(raw []byte, o Options) (string, error) {
	if err := checkIsText(raw); err != nil {
		return "", err
	}
	if o.Sheet != "" {
		return "", i18n.Errorf(store.ErrInvalid, "lists.no-workbook", "a sheet was specified, but the file is not a workbook (.xlsx)")
	}
	raw, isUnicode, err := transcode(raw, o.Encoding)
	if err != nil {
		return "", err
	}
	decoded, err := textfile.Decode(raw)
	if err != nil {
		return "", i18n.Errorf(store.ErrInvalid, "lists.unknown-encoding", "%v, or specify its encoding (--encoding)", err)
	}
	text := strings.TrimRight(norm.NFC.String(string(decoded)), "\x1a") // DOS ends a file so
	if err := checkSize(text); err != nil || !isUnicode {
		return text, err
	}
	repair, err := repairOf(text, o.Encoding)
	return repair.Apply(text), err
}

func checkIsText(raw []byte) error {
	if len(raw) > MaxBytes {
		return errTooLarge
	}
	if bytes.HasPrefix(raw, []byte(oleMagic)) && bytes.Contains(raw, []byte(encryptedStream)) {
		return i18n.Errorf(store.ErrInvalid, "lists.file-encrypted",
			"the workbook is encrypted with a password: remove the password in Excel, or save it as CSV UTF-8")
	}
	for _, m := range mistakes {
		if len(raw) > m.offset && bytes.HasPrefix(raw[m.offset:], []byte(m.magic)) {
			return m.err
		}
	}
	return nil
}

// transcode converts a file that textfile.Decode is not to guess at. It reports whether the file was
// saved as Unicode, and so may still hold text in a legacy font.
func transcode(raw []byte, encoding string) (text []byte, isUnicode bool, err error) {
	isUnicode = utf8.Valid(raw) || bytes.IndexByte(raw, 0) >= 0 // or UTF-16
	legacy := textfile.LegacyNamed(encoding)
	switch {
	case isUnicode && (encoding == "" || legacy != ""):
		return raw, true, nil
	case encoding == "":
		if legacy, err = textfile.DetectLegacy(raw); err != nil {
			return nil, false, errLegacy
		}
		if legacy != "" {
			return []byte(legacy.Decode(raw)), false, nil
		}
		if text, ok := vietnamese(raw); ok {
			return text, false, nil
		}
		return raw, false, nil
	case legacy != "":
		text = []byte(legacy.Decode(raw))
	default:
		e, errName := htmlindex.Get(encoding)
		if errName != nil {
			return nil, false, errEncodingName(encoding)
		}
		text, err = e.NewDecoder().Bytes(raw)
	}
	if err != nil || bytes.ContainsRune(text, utf8.RuneError) {
		return nil, false, i18n.Errorf(store.ErrInvalid, "lists.wrong-encoding", "the file is not encoded in %s", encoding)
	}
	return text, false, nil
}

func errEncodingName(encoding string) error {
	return i18n.Errorf(store.ErrInvalid, "lists.invalid-encoding", "unknown encoding %q: use a name such as windows-1258, tcvn3, vni or viscii", encoding)
}

// repairOf returns the repair for Unicode text that may have been typed in a legacy font. Naming any
// other encoding than a legacy one turns the repair off.
func repairOf(text, encoding string) (textfile.Repair, error) {
	legacy := textfile.LegacyNamed(encoding)
	if encoding != "" && legacy == "" {
		if _, err := htmlindex.Get(encoding); err != nil {
			return textfile.Repair{}, errEncodingName(encoding)
		}
		return textfile.Repair{}, nil
	}
	repair, err := textfile.DetectRepair(text, legacy)
	if err != nil {
		return repair, errLegacy
	}
	return repair, nil
}

// trustsNames reports whether the encoding was named and is not a legacy Vietnamese one, so that odd
// characters in names are meant.
func (o Options) trustsNames() bool {
	return o.Encoding != "" && textfile.LegacyNamed(o.Encoding) == ""
}

var syllable = lazy.Regexp(`^(ngh?|[cgknpt]h|tr|gi|[bcdghklmnpqrstvx])?[ou]?([iy][ae]|[aeiouy])[iouy]?(ch|ng|nh|[cmnpt])?$`)

// vietnamese decodes Windows-1258 if that makes a Vietnamese syllable of every word with an accent. A short list of names, "Lê Thị Hương", has none
// of the signs by which package textfile tells it from Windows-1252.
func vietnamese(raw []byte) ([]byte, bool) {
	text, err := charmap.Windows1258.NewDecoder().Bytes(raw)
	text = norm.NFC.Bytes(text)
	for word := range strings.FieldsFuncSeq(string(text), func(r rune) bool { return r < utf8.RuneSelf && !unicode.IsLetter(r) }) {
		portuguese := strings.Contains(word, "ăo") || strings.Contains(word, "ăe") // "ão" and "ãe"
		if utf8.RuneCountInString(word) != len(word) && (portuguese || !syllable().MatchString(mime.FoldText(word))) {
			return nil, false
		}
	}
	return text, err == nil
}

func checkSize(text string) error {
	n := 0
	for line := range strings.Lines(text) {
		if n++; n > MaxLines {
			return errTooManyLines
		}
		if len(line) > maxLineBytes {
			return i18n.Errorf(store.ErrInvalid, "lists.line-too-long", "line %d is longer than %d KiB", n, maxLineBytes>>10)
		}
	}
	if input.Trim(text) == "" {
		return errEmpty
	}
	return nil
}

// isNote tells a comment or an empty line.
func isNote(line string) bool {
	line = input.Trim(line)
	return line == "" || line[0] == '#'
}

// mostly tells whether more than half of the lines that begin an entry have a form.
func mostly(text string, form *regexp.Regexp) bool {
	lead := 0
	for line := range strings.Lines(text) {
		switch {
		case isNote(line):
		case form.MatchString(input.Trim(line)):
			lead++
		case !isIndented(line):
			lead--
		}
	}
	return lead > 0
}

func isIndented(line string) bool { return line[0] == ' ' || line[0] == '\t' }
