package compose

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strings"
)

// Part is a MIME entity. It has either Parts or Open.
type Part struct {
	Header string // complete fields, other than Content-Type and Content-Transfer-Encoding
	Type   string // the media type in lower case, with all parameters but the boundary
	Parts  []Part
	// Open may be called twice, and must return the same content each time.
	Open func() (io.ReadCloser, error)
	// Encoding is Base64, which preserves every byte, or QuotedPrintable. If it is empty, line ends
	// become CRLF, and the content is encoded only if it must be. An attached message cannot be
	// encoded (RFC 2046 §5.2.1), so it then becomes a file of type application/octet-stream.
	Encoding string

	boundary string
	size     int64 // of unencoded content, at the first reading
}

// String returns a Part.Open for content in memory.
func String(content string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(content)), nil }
}

// Lines is String for text, in which a bare CR is a line end too.
func Lines(text string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { // converts late, so that only one part at a time is copied
		return String(strings.ReplaceAll(strings.ReplaceAll(text, crlf, "\n"), "\r", "\n"))()
	}
}

// PlainText returns a text/plain part.
func PlainText(text string) Part {
	return Part{Type: "text/plain; charset=utf-8", Encoding: QuotedPrintable, Open: Lines(strings.ToValidUTF8(text, "\uFFFD"))}
}

// File returns an attachment.
func File(mediaType, name string, content []byte) Part {
	return Part{Header: Field("Content-Disposition", "attachment"+Param("filename", name)), Type: mediaType, Encoding: Base64, Open: String(string(content))}
}

// Multipart returns a part that contains others. The subtype may have parameters.
func Multipart(subtype string, parts ...Part) Part {
	return Part{Type: "multipart/" + subtype, Parts: parts}
}

// Content returns the fields that describe a body. It omits a field whose value is empty.
func Content(mediaType, encoding string) string {
	return Field("Content-Type", mediaType) + Field("Content-Transfer-Encoding", encoding)
}

// Write writes a message. Its errors are those of w and of reading the content.
func Write(w io.Writer, header string, body Part) error {
	body.Header = header + Version + body.Header
	return body.Write(w)
}

// Write writes the part as the outermost entity, without adding MIME-Version.
func (p Part) Write(w io.Writer) error {
	if err := p.plan(sha256.New(), true); err != nil {
		return err
	}
	out := bufio.NewWriterSize(w, 32<<10)
	if err := p.write(out, true); err != nil {
		return err
	}
	return out.Flush()
}

// plan chooses encodings and boundaries. A boundary cannot occur in the parts: it is a digest of
// all that is not encoded, and neither encoding produces "=_".
func (p *Part) plan(digest hash.Hash, outermost bool) error {
	fmt.Fprint(digest, p.Header, p.Type)
	if p.Open != nil {
		return p.chooseEncoding(digest, outermost)
	}
	p.Parts = slices.Clone(p.Parts)
	for i := range p.Parts {
		if err := p.Parts[i].plan(digest, false); err != nil {
			return err
		}
		if p.Parts[i].Encoding == eightBit {
			p.Encoding = eightBit // RFC 2045 §6.4
		}
	}
	p.boundary = fmt.Sprintf("=_%x", digest.Sum(nil)[:16])
	fmt.Fprint(digest, p.boundary)
	return nil
}

// write leaves the errors of printing to w's Flush.
func (p *Part) write(w *bufio.Writer, outermost bool) error {
	if content := Content(p.Type+Param("boundary", p.boundary), p.Encoding); outermost {
		fmt.Fprint(w, p.Header, content, crlf)
	} else { // the usual order, on which simple readers of reports rely
		fmt.Fprint(w, content, p.Header, crlf)
	}
	if p.Open != nil {
		return p.writeContent(w, outermost)
	}
	for _, child := range p.Parts {
		fmt.Fprint(w, "--", p.boundary, crlf)
		if err := child.write(w, false); err != nil {
			return err
		}
		fmt.Fprint(w, crlf)
	}
	fmt.Fprint(w, "--", p.boundary, "--", crlf)
	return nil
}

func (p *Part) writeContent(w io.Writer, outermost bool) error {
	r, err := p.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	out := &lineWatcher{w: w}
	if p.Encoding == Base64 || p.Encoding == QuotedPrintable {
		err = Transfer(out, p.Encoding, r)
	} else {
		var s shape
		if s, err = copyLines(out, r); err == nil && (s.binary || s.size != p.size) {
			err = errors.New("the content of a part changed between two readings")
		}
	}
	if outermost && out.unended { // a message ends with CRLF
		if p.Encoding == QuotedPrintable {
			fmt.Fprint(w, "=")
		}
		fmt.Fprint(w, crlf)
	}
	return err
}
