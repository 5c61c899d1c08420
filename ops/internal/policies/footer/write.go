package footer

import (
	"bufio"
	"bytes"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

const crlf = "\r\n"

// metaCharset matches the charset that a page declares for itself, which some clients prefer to
// the MIME header.
var metaCharset = lazy.Regexp(`(?i)(<meta\b[^<>]*charset\s*=\s*["']?)[\w.:-]+`)

// write copies the message, and replaces the parts that get the footers.
func (p *plan) write(to io.Writer) error {
	w := bufio.NewWriter(to) // keeps the first error for Flush
	var copied int64
	for _, e := range p.edits {
		if _, err := io.Copy(w, p.section(copied, e.part.HeaderStart)); err != nil {
			return err
		}
		if err := p.writePart(w, e); err != nil {
			return err
		}
		copied = e.part.End
	}
	if _, err := io.Copy(w, p.section(copied, p.message.Size())); err != nil {
		return err
	}
	return w.Flush()
}

func (p *plan) writePart(w *bufio.Writer, e edit) error {
	t, err := p.decode(e.part)
	if err != nil {
		return err
	}
	header, err := p.header(e.part)
	if err != nil {
		return err
	}
	content := t.with(p.footers, e.at)
	if t.rest == nil && e.part.Encoding != "base64" {
		var quoted bytes.Buffer
		if err := compose.Transfer(&quoted, compose.QuotedPrintable, content); err != nil {
			return err
		}
		encoded := quoted.Bytes()
		if !containsDelimiter(encoded, p.root) {
			p.writeHeader(w, header, t, "quoted-printable")
			_, _ = w.Write(encoded)
			return p.endPart(w, e.part, bytes.HasSuffix(encoded, []byte(crlf)))
		}
		content = mime.DecodeTransfer("quoted-printable", bytes.NewReader(encoded))
	}
	p.writeHeader(w, header, t, "base64")
	if err := compose.Transfer(w, compose.Base64, content); err != nil {
		return err
	}
	return p.endPart(w, e.part, false)
}

// with returns the whole text with the footers at a position.
func (t *text) with(footers []Footer, at int) io.Reader {
	piece := func(s string) io.Reader {
		if t.isHTML() {
			s = metaCharset().ReplaceAllString(s, "${1}utf-8")
		}
		return strings.NewReader(s)
	}
	rest := t.rest
	if rest == nil {
		rest = strings.NewReader("")
	}
	insertion := htmlInsertion(footers)
	if !t.isHTML() {
		insertion = plainInsertion(footers, t, at)
	}
	if at == atEnd {
		return io.MultiReader(piece(t.window), rest, strings.NewReader(insertion))
	}
	return io.MultiReader(piece(t.window[:at]), strings.NewReader(insertion), piece(t.window[at:]), rest)
}

// containsDelimiter reports whether encoded text could end a multipart early (RFC 2046 §5.1.1).
func containsDelimiter(encoded []byte, p *mime.Part) bool {
	return p.IsMultipart() && (bytes.Contains(encoded, []byte("--"+p.Param("boundary"))) ||
		slices.ContainsFunc(p.Parts, func(child *mime.Part) bool { return containsDelimiter(encoded, child) }))
}

// writeHeader keeps all fields but those that describe the old bytes.
func (p *plan) writeHeader(w *bufio.Writer, old mime.Header, t *text, encoding string) {
	for _, field := range old {
		switch strings.ToLower(field.Name) {
		case "content-type", "content-transfer-encoding", "content-md5", "content-length":
			continue
		}
		_, _ = w.Write(field.Raw)
		if !bytes.HasSuffix(field.Raw, []byte("\n")) {
			_, _ = w.WriteString(crlf)
		}
	}
	if t.part == p.root && old.Get("MIME-Version") == "" { // RFC 2045 §4
		_, _ = w.WriteString(compose.Version)
	}
	_, _ = w.WriteString(compose.Content(t.contentType(), encoding) + crlf)
}

// endPart ends the last line of a part, unless a line end follows in the original. None follows
// the last part of a message, or an empty part.
func (p *plan) endPart(w *bufio.Writer, part *mime.Part, lineEnded bool) error {
	var next [1]byte
	if _, err := p.message.ReadAt(next[:], part.End); err != nil && err != io.EOF {
		return err
	}
	if !lineEnded && next[0] != '\r' && next[0] != '\n' {
		_, _ = w.WriteString(crlf)
	}
	return nil
}
