package dsn

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// returned is how much of the message comes back.
//
// The whole message comes back with a failure only (RFC 3461 §4.3), when the sender asked for it or said nothing and it is small, when it is not
// larger than MaxOriginalBytes, and when it consists of lines, since a message within a message cannot be encoded (RFC 2046 §5.2.1). In
// all other cases its header comes back. It is never cut in its middle: half a message helps nobody.
type returned uint8

const (
	nothing returned = iota
	header
	whole
)

// maxLine is RFC 5322 §2.1.1, with its end.
const maxLine = 1000

// original is what the first reading of the message found out.
type original struct {
	header       []byte // without its blank line, at most MaxHeaderBytes
	size         int64  // bytes read
	large        bool   // it has more than were asked for
	header8      bool   // 8-bit bytes in the header
	noLines      bool   // NUL, CR or LF alone, or long lines
	open         func() (io.ReadCloser, error)
	inHeader     bool
	headerCut    bool
	fieldStart   int // of the last field in header
	lineLen      int
	betweenLines bool // the next byte begins a line
}

// openOriginal reads the message behind our own Return-Path field, which was of final delivery and is no part of what was sent.
func openOriginal(open func() (io.ReadCloser, error)) (*bufio.Reader, io.Closer, error) {
	rc, err := open()
	if err != nil {
		return nil, nil, fmt.Errorf("open the message: %w", err)
	}
	r := bufio.NewReaderSize(rc, 4<<10)
	const name = "return-path:"
	if b, _ := r.Peek(len(name)); !strings.EqualFold(string(b), name) {
		return r, rc, nil
	}
	for {
		_, err := r.ReadSlice('\n')
		if err == bufio.ErrBufferFull {
			continue
		}
		if b, _ := r.Peek(1); err != nil || len(b) == 0 || b[0] != ' ' && b[0] != '\t' {
			return r, rc, nil // what err is, the next read says again
		}
	}
}

// scanOriginal reads the message, as far as limit if it is larger.
func scanOriginal(open func() (io.ReadCloser, error), limit int64) (*original, error) {
	r, closer, err := openOriginal(open)
	if err != nil {
		return nil, err
	}
	defer closer.Close()
	o := &original{open: open, inHeader: true, betweenLines: true}
	for {
		b, err := r.ReadSlice('\n')
		o.examineLine(b)
		switch {
		case err == nil || errors.Is(err, bufio.ErrBufferFull):
		case err == io.EOF:
			return o, nil
		default:
			return nil, fmt.Errorf("read the message: %w", err)
		}
		if o.large = o.size > limit; o.large && (!o.inHeader || o.headerCut) {
			return o, nil
		}
	}
}

// examineLine looks at a line, or at a piece of a long one.
func (o *original) examineLine(b []byte) {
	if len(b) == 0 {
		return
	}
	o.size += int64(len(b))
	start, end := o.betweenLines, b[len(b)-1] == '\n'
	o.lineLen += len(b)
	text := b
	if end {
		text = bytes.TrimSuffix(b[:len(b)-1], []byte{'\r'})
		o.noLines = o.noLines || len(text) == len(b)-1
	}
	o.noLines = o.noLines || o.lineLen > maxLine || bytes.IndexByte(text, 0) >= 0 || bytes.IndexByte(text, '\r') >= 0
	if o.betweenLines = end; end {
		o.lineLen = 0
	}
	if o.inHeader && start && end && len(text) == 0 {
		o.inHeader = false
	}
	if o.inHeader {
		o.header8 = o.header8 || plaintext.HasEightBit(b)
		o.keep(b, start)
	}
}

// keep adds a piece to the header, up to the last field that fits.
func (o *original) keep(b []byte, start bool) {
	if o.headerCut {
		return
	}
	if start && b[0] != ' ' && b[0] != '\t' {
		o.fieldStart = len(o.header)
	}
	if len(o.header)+len(b) > MaxHeaderBytes {
		o.header, o.headerCut = o.header[:o.fieldStart], true
		return
	}
	o.header = append(o.header, b...)
}

// choose decides what comes back.
func (r *Report) choose(o *original, limit int64) returned {
	failed := false
	for _, to := range r.Recipients {
		failed = failed || r.actionOf(to) == Failed
	}
	small := r.Ret == RetFull || r.Ret == RetUnsaid && o.size <= SmallOriginalBytes
	if failed && small && !o.large && o.size <= limit && !o.noLines {
		return whole
	}
	return header
}

// reopen reads the whole message again.
func (o *original) reopen() (io.ReadCloser, error) {
	r, closer, err := openOriginal(o.open)
	return &sizedReader{closer, r, o.size}, err
}

// sizedReader fails unless the message has the size that it had at the first reading.
type sizedReader struct {
	io.Closer
	r    io.Reader
	left int64
}

func (s *sizedReader) Read(b []byte) (int, error) {
	n, err := s.r.Read(b)
	if s.left -= int64(n); err == io.EOF && s.left != 0 {
		err = errors.New("the size of the message changed between two readings")
	}
	return n, err
}
