package folders

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strconv"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
)

// span is the position of a message in an mbox file, without its separator.
type span struct {
	from, to int64
	head     string // the separator line
	counted  bool   // the length is recorded (mboxcl2, MMDF), so "From " lines are not quoted
	repair   bool   // lines end in CR, or in CR CR LF
	open     bool   // the message does not end with a line end
	doubt    string
}

const (
	mark          = "\ufeff" // the byte-order mark
	mmdfDelimiter = "\x01\x01\x01\x01"
	maxLineStart  = 1000 // how much of a line is examined
)

// lineReader reads a file line by line from any position.
type lineReader struct {
	f      io.ReaderAt
	size   int64
	r      *bufio.Reader
	at     int64 // of the next line
	cr     bool  // CR alone also ends a line
	start  []byte
	window []byte
}

func newLineReader(f io.ReaderAt, size int64) *lineReader {
	l := &lineReader{f: f, size: size, r: bufio.NewReaderSize(nil, 16<<10)}
	l.seek(0)
	return l
}

func (l *lineReader) seek(at int64) {
	l.at = at
	l.r.Reset(io.NewSectionReader(l.f, at, l.size-at))
}

// line returns the first maxLineStart bytes of the next line, which are valid until the next call.
func (l *lineReader) line() ([]byte, error) {
	l.start = l.start[:0]
	for {
		if _, err := l.r.Peek(1); errors.Is(err, io.EOF) && len(l.start) > 0 {
			return l.start, nil
		} else if err != nil {
			return nil, err
		}
		part, _ := l.r.Peek(l.r.Buffered())
		var end int
		if l.cr {
			end = bytes.IndexAny(part, "\r\n")
		} else {
			end = bytes.IndexByte(part, '\n')
		}
		if end >= 0 {
			part = part[:end+1]
		}
		endsInCR := end >= 0 && part[end] == '\r'
		l.start = append(l.start, part[:min(len(part), maxLineStart-len(l.start))]...)
		n, _ := l.r.Discard(len(part))
		l.at += int64(n)
		if end < 0 {
			continue
		}
		if next, _ := l.r.Peek(1); !endsInCR || !bytes.Equal(next, []byte("\n")) {
			return l.start, nil
		}
	}
}

// bytesAt returns up to n bytes at a position, which are valid until the next call.
func (l *lineReader) bytesAt(at int64, n int) []byte {
	l.window = slices.Grow(l.window[:0], n)[:max(0, min(int64(n), l.size-at))]
	n, _ = l.f.ReadAt(l.window, at) // an error shows when the lines are read
	return l.window[:n]
}

// blankAt returns the length of the blank line at a position, or 0.
func (l *lineReader) blankAt(at int64) int64 {
	b := l.bytesAt(at, 2)
	return int64(len(b) - len(bytes.TrimPrefix(bytes.TrimPrefix(b, []byte("\r\n")), []byte("\n"))))
}

// splitter finds the messages of an mbox file.
type splitter struct {
	*lineReader
	spans []span
	style fileStyle
	blank int64 // the length of the previous line if it was blank

	// About the current message.
	own       bool   // Quorumail exported it, so nothing in it can be taken for a separator
	boundary  []byte // "--" and its MIME boundary, until the closing delimiter
	partUntil int64  // the position of a MIME delimiter that is known to lie ahead

	lookahead int64 // how much more may be read in search of MIME delimiters
}

// splitMbox finds the messages of an mbox or MMDF file. Text above the first separator becomes a
// span too, so that every byte except blank lines and separators belongs to a span.
func splitMbox(ctx context.Context, f io.ReaderAt, size int64) ([]span, error) {
	s := &splitter{lineReader: newLineReader(f, size), lookahead: 2*size + maxLookahead}
	for {
		at := s.at
		line, err := s.line()
		if errors.Is(err, io.EOF) {
			s.end(size)
			return s.spans, nil
		}
		if err == nil {
			err = s.take(ctx, at, line)
		}
		if err != nil {
			return nil, err
		}
	}
}

// take handles the line at a position.
func (s *splitter) take(ctx context.Context, at int64, line []byte) error {
	text := bytes.TrimPrefix(line, []byte(mark))
	between := len(s.spans) == 0 || s.spans[len(s.spans)-1].to >= 0
	if between {
		text = bytes.TrimLeft(text, "\r\n\t \x00\x1a")
	} else if s.own {
		text = line
	}
	skipped := int64(len(line) - len(text))
	switch {
	case len(text) == 0 && between:
		return nil
	case bytes.HasPrefix(text, []byte(mmdfDelimiter)) && isBlank(bytes.TrimLeft(text, "\x01")) && between:
		return s.mmdfMessage(at + skipped)
	case bytes.HasPrefix(text, []byte("From")) && s.separates(at+skipped, between):
		s.end(at)
		s.begin(at + skipped)
		return ctx.Err()
	case between:
		s.spans = append(s.spans, span{from: at + skipped, to: -1})
	case !s.own:
		if i := gluedSeparator(line); i > 0 && s.separatesMidLine(at+int64(i)) {
			s.blank = 0
			s.end(at + int64(i))
			s.begin(at + int64(i))
			return ctx.Err()
		}
		s.inspect(line)
	}
	if s.blank = 0; isBlank(line) {
		s.blank = s.at - at
	}
	return nil
}

// end ends the current message, if any, before the blank line that precedes a position.
func (s *splitter) end(at int64) {
	if n := len(s.spans); n > 0 && s.spans[n-1].to < 0 {
		s.spans[n-1].to = max(s.spans[n-1].from, at-s.blank)
	}
}

func (s *splitter) doubt(reason string) { s.spans[len(s.spans)-1].doubt = reason }

// inspect notes what a line of the current message says about the message.
func (s *splitter) inspect(line []byte) {
	if s.boundary != nil && bytes.HasPrefix(line, s.boundary) && bytes.HasPrefix(line[len(s.boundary):], []byte("--")) {
		s.boundary = nil
	}
	if bytes.HasPrefix(line, []byte("Attachment Converted: ")) && bytes.Contains([]byte(s.spans[len(s.spans)-1].head), []byte("???@???")) {
		s.doubt("Eudora keeps this message's attachments in separate files, which are not imported")
	}
}

var boundaryParameter = lazy.Regexp(`(?i)^\s*multipart/.*\bboundary\s*=\s*(?:"([^"]+)"|([^\s;"]+))`)

// begin starts the message whose separator is at a position.
func (s *splitter) begin(at int64) {
	c := candidateIn(s.bytesAt(at, startBytes))
	if len(s.spans) == 0 {
		s.style = c.style()
	}
	m := span{from: at + int64(c.length), to: -1, head: c.line, repair: c.repair}
	header := headerOf(c.rest)
	fields := mime.ParseHeader(header)
	s.own, s.cr, s.blank, s.boundary = fields.Get(movedField) != "", c.cr, 0, nil
	if match := boundaryParameter().FindStringSubmatch(fields.Get("Content-Type")); match != nil && !s.own {
		s.boundary = []byte("--" + match[1] + match[2])
	}
	if length, err := strconv.ParseInt(fields.Get("Content-Length"), 10, 64); err == nil && !s.own && len(header) < len(c.rest) {
		body := m.from + int64(len(header)+bytes.IndexByte(c.rest[len(header):], '\n')+1)
		if m.counted = length >= 0 && length <= s.size-body && s.endsAt(body+length); m.counted {
			m.to = body + length
		}
	}
	s.spans = append(s.spans, m)
	s.seek(max(m.from, m.to))
}

// endsAt reports whether a Content-Length that leads to a position is credible.
func (s *splitter) endsAt(at int64) bool {
	at += s.blankAt(at)
	next := s.bytesAt(at, startBytes)
	if at+int64(len(next)) == s.size && len(next) <= 2 && isBlank(next) {
		return true
	}
	return bytes.HasPrefix(next, fromLine) && candidateIn(next).verdict(s.style, true) == isSeparator
}

// separates reports whether the line at a position begins a message. If that cannot be decided, it
// marks the current message as doubtful.
func (s *splitter) separates(at int64, between bool) bool {
	if !bytes.HasPrefix(s.bytesAt(at, len(fromLine)), fromLine) && (s.own || len(bytes.Trim(s.bytesAt(at+4, 1), "\t\r\n")) > 0) {
		return false
	}
	if between {
		return true
	}
	// Most sentences can be ruled out without reading a whole header.
	if c := candidateIn(s.bytesAt(at, 2*maxLineStart)); !headerLine().Match(bytes.TrimLeft(c.rest, "\r\n")) && !c.dated() {
		return false
	}
	verdict := candidateIn(s.bytesAt(at, startBytes)).verdict(s.style, s.blank > 0)
	if verdict == isText || s.insidePart(at) {
		return false
	}
	if verdict == isUnclear {
		s.doubt(`the text has a "From " line that may begin another message; it was imported as part of this one`)
	}
	return verdict == isSeparator
}

func (s *splitter) separatesMidLine(at int64) bool {
	return candidateIn(s.bytesAt(at, maxLineStart)).dated() && candidateIn(s.bytesAt(at, startBytes)).transported() && !s.insidePart(at)
}

// maxLookahead bounds one search for a MIME delimiter.
const maxLookahead = 64 << 20

// insidePart reports whether a position is inside a MIME part of the current message, as in an
// attached message or mbox file. Then another delimiter follows. A truncated message has none,
// unless a later message declares the same boundary.
func (s *splitter) insidePart(at int64) bool {
	if s.boundary == nil || at < s.partUntil {
		return s.boundary != nil
	}
	ahead := newLineReader(s.f, min(s.size, at+min(s.lookahead, maxLookahead)))
	ahead.cr = s.cr
	ahead.seek(at)
	defer func() { s.lookahead -= ahead.at - at }()
	declaration := regexp.MustCompile(`(?i)boundary\s*=\s*"?` + regexp.QuoteMeta(string(bytes.ToValidUTF8(s.boundary[2:], nil))) + `("|;|\s|$)`)
	for {
		line, err := ahead.line()
		if rest, ok := bytes.CutPrefix(line, s.boundary); ok && len(bytes.Trim(rest, "- \t\r\n")) == 0 {
			s.partUntil = ahead.at
			return true
		}
		if err != nil || bytes.Contains(line, s.boundary[2:]) && declaration.Match(line) {
			s.boundary = nil
			return false
		}
	}
}

// mmdfMessage reads the message that follows the MMDF delimiter at a position.
func (s *splitter) mmdfMessage(at int64) error {
	s.seek(at)
	if _, err := s.line(); err != nil {
		return err
	}
	m := span{from: s.at, counted: true}
	for {
		m.to = s.at
		line, err := s.line()
		switch {
		case errors.Is(err, io.EOF):
			m.doubt = "the file ends inside this message, which may be truncated"
		case err != nil:
			return err
		case m.to == m.from && m.head == "" && bytes.HasPrefix(line, fromLine):
			m.head, m.from = string(line), s.at
			continue
		case !bytes.HasPrefix(line, []byte(mmdfDelimiter)) || !isBlank(bytes.TrimLeft(line, "\x01")):
			continue
		}
		if m.to > m.from {
			s.spans = append(s.spans, m)
		}
		// Some programs write only one delimiter between messages.
		if err == nil && headerLine().Match(s.bytesAt(s.at, maxLineStart)) {
			m = span{from: s.at, counted: true}
			continue
		}
		return nil
	}
}
