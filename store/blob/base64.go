package blob

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/segmentio/asm/base64"
)

// Most bytes of mail are base64 attachments. Decoding them saves as much space as a compressor
// does, in a small fraction of the time. doc.go has the layout of such a frame.
const (
	minLineChars = 32
	minRunChars  = 256
	// maxRunChars splits a long attachment, so that each piece is compressed or not on its own merits.
	maxRunChars = 32 << 10

	runEntryBytes = 8
	runPlain      = 1 << 15 // flag in an entry's number of lines
)

// run is a sequence of CRLF-terminated lines of equal width that contain only the 64 characters of
// base64, and together a multiple of four of them. Such text can be rebuilt from its decoded bytes.
type run struct {
	offset       int // in the frame's raw bytes
	width, lines int
	plain        bool // the decoded bytes are not compressed
}

func (r run) chars() int        { return r.width * r.lines }
func (r run) decodedBytes() int { return r.chars() / 4 * 3 }
func (r run) end() int          { return r.offset + (r.width+2)*r.lines }

// wholeGroups shortens the run until it holds a multiple of four characters.
func (r run) wholeGroups() run {
	for r.chars()%4 != 0 {
		r.lines--
	}
	return r
}

// splitter takes the base64 out of a frame.
type splitter struct {
	raw  []byte
	done int // bytes of raw that are in plain or rest

	runs  []run
	plain []byte // the decoded bytes that would not compress
	rest  []byte // everything else, in order

	chars, decoded, again [maxRunChars]byte
}

var splitters = sync.Pool{New: func() any { return new(splitter) }}

// appendBase64Frame appends the stored form of raw to dst. It returns dst and false if raw contains
// no base64.
func appendBase64Frame(dst, raw []byte) ([]byte, bool) {
	s := splitters.Get().(*splitter)
	s.raw, s.done, s.runs, s.plain, s.rest = raw, 0, s.runs[:0], dst, s.rest[:0]
	defer func() { s.raw, s.plain = nil, nil; splitters.Put(s) }()
	s.split()
	if len(s.runs) == 0 {
		return dst, false
	}
	s.rest = append(s.rest, raw[s.done:]...)
	dst = appendZstd(s.plain, s.rest)
	for _, r := range s.runs {
		lines := uint16(r.lines)
		if r.plain {
			lines |= runPlain
		}
		dst = binary.LittleEndian.AppendUint32(dst, uint32(r.offset))
		dst = binary.LittleEndian.AppendUint16(dst, uint16(r.width))
		dst = binary.LittleEndian.AppendUint16(dst, lines)
	}
	return binary.LittleEndian.AppendUint16(dst, uint16(len(s.runs))), true
}

func (s *splitter) split() {
	for at := 0; ; {
		length := bytes.IndexByte(s.raw[at:], '\n') + 1
		if length == 0 {
			return
		}
		r := s.candidate(at, length-2)
		if r.chars() < minRunChars {
			at += length
			continue
		}
		if !s.take(r) {
			s.takeValidLines(r)
		}
		at = r.end()
	}
}

// candidate returns the lines from offset on that have the shape of a run. It checks the characters
// of the first line only.
func (s *splitter) candidate(offset, width int) run {
	r := run{offset: offset, width: width}
	if width < minLineChars || !isBase64(s.raw[offset:offset+width]) {
		return r
	}
	for end := offset + width; end+2 <= len(s.raw) && r.chars()+width <= maxRunChars; end += width + 2 {
		if s.raw[end] != '\r' || s.raw[end+1] != '\n' {
			break
		}
		r.lines++
	}
	return r.wholeGroups()
}

// takeValidLines takes the runs within a candidate that has other characters too, such as padding.
func (s *splitter) takeValidLines(candidate run) {
	r := run{offset: candidate.offset, width: candidate.width}
	for r.offset < candidate.end() {
		for r.end() < candidate.end() && isBase64(s.raw[r.end():][:r.width]) {
			r.lines++
		}
		if whole := r.wholeGroups(); whole.chars() >= minRunChars {
			s.take(whole)
		}
		r = run{offset: r.end() + r.width + 2, width: r.width}
	}
}

// take decodes a run, and reports whether it was one.
func (s *splitter) take(r run) bool {
	chars := s.chars[:0]
	for at := r.offset; at < r.end(); at += r.width + 2 {
		chars = append(chars, s.raw[at:at+r.width]...)
	}
	n, err := base64.StdEncoding.Decode(s.decoded[:], chars)
	if err != nil || n != r.decodedBytes() {
		return false
	}
	// A message must come back byte for byte, whatever a decoder tolerates.
	decoded := s.decoded[:n]
	if base64.StdEncoding.Encode(s.again[:], decoded); !bytes.Equal(s.again[:len(chars)], chars) {
		return false
	}
	s.rest = append(s.rest, s.raw[s.done:r.offset]...)
	if r.plain = looksRandom(decoded); r.plain {
		s.plain = append(s.plain, decoded...)
	} else {
		s.rest = append(s.rest, decoded...)
	}
	s.runs, s.done = append(s.runs, r), r.end()
	return true
}

func isBase64(line []byte) bool {
	return bytes.IndexByte(line, ' ') < 0 && // rules out a line of text at once
		!slices.ContainsFunc(line, func(c byte) bool { return c|0x20-'a' > 'z'-'a' && c-'/' > '9'-'/' && c != '+' })
}

// looksRandom reports whether b seems to be compressed already, as images and ZIP files are. Two
// random bytes are equal once in 256 times. In data that is worth compressing they are equal at
// least half as often again.
func looksRandom(b []byte) bool {
	var counts [256]uint16
	samples, equal := 0, 0
	for i, step := 0, len(b)/1024|1; i < len(b); i += step { // an odd step does not follow a record size of 2^n
		equal += int(counts[b[i]])
		counts[b[i]]++
		samples++
	}
	pairs := samples * (samples - 1) / 2
	return equal*256 < pairs+pairs/2
}
