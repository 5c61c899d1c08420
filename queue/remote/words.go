package remote

import (
	"encoding/base64"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// wordLine is the longest line that may have an encoded word in it (RFC 2047 §2).
const wordLine = 76

// fieldWriter writes the value of a header field, and folds it where a blank stands.
type fieldWriter struct {
	strings.Builder
	column int
}

func newField(name string) *fieldWriter {
	f := &fieldWriter{}
	f.add(name + ":")
	return f
}

// add writes on without a blank.
func (f *fieldWriter) add(s string) {
	f.WriteString(s)
	f.column += len(s)
}

func (f *fieldWriter) fold() {
	f.WriteString("\r\n")
	f.column = 0
}

// ascii writes something that is not to be cut, behind a blank.
func (f *fieldWriter) ascii(s string) {
	if f.column > 0 && f.column+1+len(s) > wordLine {
		f.fold()
	}
	f.add(" " + s)
}

// words writes text as encoded words, behind a blank. They are in base64: that may stand in a phrase, whatever the text is (RFC 2047 §5). Readers drop the
// blanks between them, and no character is cut in two.
func (f *fieldWriter) words(text string) {
	const begin, end, few = " =?utf-8?b?", "?=", 12
	for text != "" {
		n := len(plaintext.Truncate(text, (wordLine-f.column-len(begin+end))/4*3))
		if n < min(few, len(text)) && f.column > 0 {
			f.fold()
			continue
		}
		f.add(begin + base64.StdEncoding.EncodeToString([]byte(text[:n])) + end)
		text = text[n:]
	}
}

// finishField ends the field.
func (f *fieldWriter) finishField() []byte { return []byte(f.String() + "\r\n") }
