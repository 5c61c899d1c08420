package footer

import (
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/mime"
)

// windowBytes is how much of a part's decoded text is searched for quoted text.
const windowBytes = 1 << 20

// text is the content of a part in UTF-8.
type text struct {
	part   *mime.Part
	window string
	rest   io.Reader // nil if the window is everything
}

// decode reads the start of a part. It returns errUnreadable if a conversion would lose text.
func (p *plan) decode(part *mime.Part) (*text, error) {
	t := &text{part: part}
	label := part.Param("charset")
	if !slices.Contains([]string{"7bit", "8bit", "binary", "base64", "quoted-printable"}, part.Encoding) ||
		label != "" && !mime.KnownCharset(label) {
		return nil, errUnreadable
	}
	r, charset := mime.DecodeText(part, mime.DecodeTransfer(part.Encoding, p.section(part.BodyStart, part.End)))
	var window strings.Builder
	if _, err := io.CopyN(&window, r, windowBytes); err == nil {
		t.rest = r
	} else if err != io.EOF {
		return nil, err
	}
	t.window = window.String()
	if charset != "utf-8" && strings.Contains(t.window, string(utf8.RuneError)) { // the label is wrong
		return nil, errUnreadable
	}
	if charset == "utf-8" {
		return t, p.checkUTF8(part)
	}
	return t, nil
}

// checkUTF8 refuses 8-bit text in a charset that its label does not name. Decoding guesses
// Windows-1252 for it, and the recipient could no longer choose the right charset.
func (p *plan) checkUTF8(part *mime.Part) error {
	raw := mime.DecodeTransfer(part.Encoding, p.section(part.BodyStart, part.End))
	_, err := io.Copy(io.Discard, transform.NewReader(raw, encoding.UTF8Validator))
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		return errUnreadable
	}
	return err
}

// contentType returns the part's Content-Type with the charset replaced.
func (t *text) contentType() string {
	value := "text/" + t.part.Subtype + "; charset=utf-8"
	for _, p := range t.part.Params {
		if p.Name != "charset" {
			value += compose.Param(p.Name, p.Value)
		}
	}
	return value
}

func (t *text) isHTML() bool { return t.part.Subtype == "html" }

func (t *text) document() (doc document) {
	if t.isHTML() {
		doc = readHTML(t.window)
	} else {
		doc = readPlain(t.window)
	}
	doc.partial = doc.partial || t.rest != nil
	return doc
}
