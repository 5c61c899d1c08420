package textfile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Error says why bytes cannot be read as a text. It quotes nothing of them: they may be a password.
type Error struct {
	Line int    // from 1; 0: it is not about one line
	Text string // what is wrong, and what to do
}

// Error implements error.
func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

var errNoText = &Error{Text: i18n.Stored("textfile.not-text", "the file is not UTF-8 or UTF-16 text: save the file as UTF-8")}

// mark is the byte-order mark, as it stands in UTF-8.
const mark = "\ufeff"

// Decode returns a text in UTF-8, without a byte-order mark and with "\n" between lines. The error is an *Error.
func Decode(raw []byte) ([]byte, error) {
	text, ok, err := decodeUnicode(raw)
	if ok || err != nil {
		return text, err
	}
	return decodeCodePage(text)
}

// decodeUnicode is Decode for UTF-8 and UTF-16. What is neither comes back with ok false, and with its line ends in order.
func decodeUnicode(raw []byte) (text []byte, ok bool, err error) {
	if order := orderOf(raw); order != nil {
		text, err := decodeUTF16(raw, order)
		return lineEnds(text), err == nil, err
	}
	if bytes.IndexByte(raw, 0) >= 0 {
		return nil, false, errNoText
	}
	text = bytes.TrimLeft(lineEnds(raw), mark) // files that were put together may have several
	if bytes.HasPrefix(raw, []byte(mark)) && !utf8.Valid(text) {
		return nil, false, notAllUTF8(text)
	}
	return text, utf8.Valid(text), nil
}

// orderOf is the byte order of UTF-16; nil: it is something else. Without a mark it is told by the zero bytes: it has one in each ASCII character, at the same place of the
// two, and no other text has any.
func orderOf(raw []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(raw, []byte{0xff, 0xfe}):
		return binary.LittleEndian
	case bytes.HasPrefix(raw, []byte{0xfe, 0xff}):
		return binary.BigEndian
	}
	var zeros [2]int // at even and at odd places
	for i, b := range raw {
		if b == 0 {
			zeros[i%2]++
		}
	}
	most, order := zeros[0], binary.ByteOrder(binary.BigEndian)
	if zeros[1] > most {
		most, order = zeros[1], binary.LittleEndian
	}
	if most == 0 || 8*most < len(raw) || most < 4*(zeros[0]+zeros[1]-most) {
		return nil // a few zeros in something else
	}
	return order
}

func decodeUTF16(raw []byte, order binary.ByteOrder) ([]byte, error) {
	if len(raw)%2 != 0 {
		return nil, errNoText
	}
	units := make([]uint16, len(raw)/2)
	for i := range units {
		units[i] = order.Uint16(raw[2*i:])
	}
	text := bytes.TrimLeft([]byte(string(utf16.Decode(units))), mark)
	if bytes.ContainsRune(text, 0) || bytes.ContainsRune(text, utf8.RuneError) {
		return nil, errNoText // other bytes than those of a text, as in UTF-32 or a program
	}
	return text, nil
}

// lineEnds makes one of the line ends of Windows, of old Macs, and of files that were converted twice.
func lineEnds(text []byte) []byte {
	if bytes.IndexByte(text, '\r') < 0 {
		return text
	}
	for _, end := range []string{"\r\r\n", "\r\n", "\r"} {
		text = bytes.ReplaceAll(text, []byte(end), []byte("\n"))
	}
	return text
}

// notAllUTF8 names the first line that is no UTF-8.
func notAllUTF8(text []byte) error {
	at := 0
	for at < len(text) {
		r, n := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && n == 1 {
			break
		}
		at += n
	}
	return &Error{lineOf(text, at), i18n.Stored("textfile.mixed-encoding", "a character is not UTF-8, although the rest of the file is: retype the line and save the file as UTF-8")}
}

func lineOf(text []byte, at int) int { return 1 + bytes.Count(text[:at], []byte("\n")) }

// Line reads the first line, without its end, and no more than it needs, except for what the reader's buffer takes. It is for passwords: a code page is
// refused, for in so short a text nothing tells which one it is. The error is that of the reader, or an *Error.
func Line(in io.ByteReader, limit int) (string, error) {
	var raw []byte
	for !endsLine(raw) {
		b, err := in.ReadByte()
		if err == io.EOF {
			break
		}
		if err != nil {
			return "", err
		}
		if raw = append(raw, b); len(raw) > limit {
			return "", &Error{Text: fmt.Sprintf("the line is longer than %d bytes", limit)}
		}
	}
	text, ok, err := decodeUnicode(raw)
	if err != nil {
		return "", err
	}
	if !ok {
		return "", &Error{Text: i18n.Stored("textfile.line-encoding", "the line is not UTF-8 and its encoding cannot be detected: save the file as UTF-8")}
	}
	line, _, _ := bytes.Cut(text, []byte("\n"))
	return string(line), nil
}

// endsLine tells whether the bytes end with a line feed, which is a character of two bytes in UTF-16.
func endsLine(raw []byte) bool {
	n := len(raw)
	if n < 2 {
		return string(raw) == "\n"
	}
	if order := orderOf(raw[:2]); order != nil {
		return n%2 == 0 && order.Uint16(raw[n-2:]) == '\n'
	}
	return raw[n-1] == '\n'
}

// Marked reads UTF-16 and UTF-8 that a byte-order mark announces as UTF-8 without one, and everything else as it is.
func Marked(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}
