package mime

import (
	"errors"
	"fmt"
	"io"
	"unicode/utf8"
)

// Searcher looks for a pattern in messages, one after the other. It keeps its memory for the next one, and is for one goroutine.
type Searcher struct {
	pattern *Pattern
	headers bool
	matcher *Matcher
	buf     []byte
}

// NewSearcher returns a Searcher for what TEXT looks at or, without headers, for what BODY looks at (RFC 9051 §6.4.4).
func NewSearcher(p *Pattern, headers bool) *Searcher {
	return &Searcher{pattern: p, headers: headers, matcher: NewMatcher(p)}
}

// wholePart is how large a text is that is looked through at once.
const wholePart = 64 << 10

// Find tells whether a message has the pattern in it, given its structure and its raw bytes. It looks
// inside wrappers too (see Unwrap). Its errors are those of body.
func (s *Searcher) Find(st *Structure, body io.ReaderAt) (bool, error) {
	defer func() {
		if cap(s.buf) > wholePart { // a search can have many Searchers, and a header a mebibyte
			s.buf = nil
		}
	}()
	st, body, err := Unwrap(st, body, UnwrapOptions{})
	if err != nil {
		return false, err
	}
	for _, h := range st.SearchedHeaders() {
		if !h.InBody && !s.headers {
			continue
		}
		raw, err := s.read(body, h.Span)
		if err != nil {
			return false, fmt.Errorf("read a header: %w", err)
		}
		found := false
		HeaderTexts(raw, func(text string) bool {
			found = s.pattern.In(text)
			return !found
		})
		if found {
			return true, nil
		}
	}
	for _, p := range st.TextParts() {
		if found, err := s.part(p, body); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// read reads a piece of the message; it is valid until the next call.
func (s *Searcher) read(body io.ReaderAt, span Span) ([]byte, error) {
	if n := int(span.Len()); cap(s.buf) < n {
		s.buf = make([]byte, n)
	}
	b := s.buf[:span.Len()]
	n, err := body.ReadAt(b, span.Start)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b[:n], err
}

func (s *Searcher) part(p *Part, body io.ReaderAt) (bool, error) {
	if p.Size() <= wholePart && isAsItStands(p) {
		b, err := s.read(body, Span{p.BodyStart, p.End})
		if err != nil {
			return false, fmt.Errorf("read a part: %w", err)
		}
		if utf8.Valid(b) {
			return s.pattern.inRaw(b), nil
		}
	}
	s.matcher.Reset()
	decoded := DecodePart(p, io.NewSectionReader(body, p.BodyStart, p.Size()))
	if cap(s.buf) < wholePart/4 {
		s.buf = make([]byte, wholePart/4)
	}
	for !s.matcher.found {
		n, err := decoded.Read(s.buf[:cap(s.buf)])
		_, _ = s.matcher.Write(s.buf[:n]) // never fails
		if err == io.EOF {
			return s.matcher.Matched(), nil
		}
		if err != nil {
			return false, fmt.Errorf("read a part: %w", err)
		}
	}
	return true, nil
}

// isAsItStands tells whether DecodePart would change nothing in a part that is valid UTF-8.
func isAsItStands(p *Part) bool {
	if isMarkup(p) || p.Encoding == "base64" || p.Encoding == "quoted-printable" {
		return false
	}
	enc, ok := charsetOf(p.Param("charset"))
	return !ok || enc == nil
}

// inRaw is In for bytes that it may change to what folds to the same.
func (p *Pattern) inRaw(b []byte) bool {
	if lowerASCII(b) {
		return p.pieces == nil && p.inFolded(b) // ASCII has no accents
	}
	return p.In(string(b))
}
