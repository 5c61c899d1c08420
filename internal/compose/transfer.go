package compose

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"mime/quotedprintable"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// Transfer encodings (RFC 2045 §6).
const (
	Base64          = "base64"
	QuotedPrintable = "quoted-printable"
	eightBit        = "8bit"
)

// chooseEncoding copies content that may stay unencoded to digest.
func (p *Part) chooseEncoding(digest io.Writer, outermost bool) error {
	mediaType, _, _ := strings.Cut(p.Type, ";")
	message := strings.HasPrefix(mediaType, "message/")
	global := strings.HasPrefix(mediaType, "message/global") // may be encoded (RFC 6532 §3.7)
	if p.Encoding != "" && (!message || global) {
		return nil
	}
	r, err := p.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	s, err := copyLines(digest, r)
	switch p.Encoding, p.size = "", s.size; {
	case !message:
		if s.binary || s.eightBit || s.wide && mediaType != "text/rfc822-headers" || s.unended && outermost {
			p.Encoding = QuotedPrintable
		}
	case s.binary || s.eightBit && mediaType != "message/rfc822" && !global:
		p.Type, p.Encoding = "application/octet-stream"+p.Type[len(mediaType):], Base64
		if !strings.Contains(p.Type, "; name") {
			p.Type += Param("name", "message.eml")
		}
	case s.eightBit:
		p.Encoding = eightBit
	}
	return err
}

// shape is what decides on the transfer encoding of content.
type shape struct {
	size     int64
	binary   bool // NUL, a bare CR or a line that is too long (RFC 2045 §2.8)
	eightBit bool
	wide     bool // a line is longer than recommended
	unended  bool // the last line has no line end
}

// copyLines copies r with CRLF line ends. It stops if the content turns out to be binary.
func copyLines(w io.Writer, r io.Reader) (s shape, err error) {
	var out []byte
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadSlice('\n')
		if err != nil && err != io.EOF && err != bufio.ErrBufferFull {
			return s, err
		}
		end := ""
		if s.size += int64(len(line)); err == nil {
			line, end = bytes.TrimSuffix(line[:len(line)-1], []byte("\r")), crlf
		}
		if s.binary = len(line) > MaxLineBytes || bytes.ContainsAny(line, "\r\x00"); s.binary {
			return s, nil
		}
		s.eightBit, s.wide, s.unended = s.eightBit || plaintext.HasEightBit(line), s.wide || len(line) > foldAt, len(line) > 0
		out = append(append(out[:0], line...), end...)
		if _, err := w.Write(out); err != nil || end == "" {
			return s, err
		}
	}
}

// Transfer copies r to w in Base64 or QuotedPrintable. It does not end the last line.
func Transfer(w io.Writer, encoding string, r io.Reader) error {
	var encoder io.WriteCloser = quotedprintable.NewWriter(w)
	if encoding == Base64 {
		encoder = base64.NewEncoder(base64.StdEncoding, &lineBreaker{w: w})
	}
	if _, err := io.Copy(encoder, r); err != nil {
		return err
	}
	return encoder.Close()
}

// lineBreaker divides base64 into lines.
type lineBreaker struct {
	w      io.Writer
	column int
	out    []byte
}

func (l *lineBreaker) Write(b []byte) (int, error) {
	l.out = l.out[:0]
	for rest := b; len(rest) > 0; {
		if l.column == foldAt {
			l.out, l.column = append(l.out, crlf...), 0
		}
		n := min(len(rest), foldAt-l.column)
		l.out, rest, l.column = append(l.out, rest[:n]...), rest[n:], l.column+n
	}
	_, err := l.w.Write(l.out)
	return len(b), err
}

// lineWatcher notes whether the output stops within a line.
type lineWatcher struct {
	w       io.Writer
	unended bool
}

func (l *lineWatcher) Write(b []byte) (int, error) {
	if len(b) > 0 {
		l.unended = b[len(b)-1] != '\n'
	}
	return l.w.Write(b)
}
