package sendmail

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// input reads a message up to its end, with lines of any length.
type input struct {
	r         *bufio.Reader
	dotEnds   bool // a line with a single dot ends the message
	isData    bool // SMTP: leading dots are doubled, and the final dot is required
	needsCRLF bool // SMTP: a dot next to a bare LF is content, or a message could smuggle commands

	tail    [2]byte // the last bytes read
	pending []byte
	err     error
}

func newInput(r *bufio.Reader, ignoreDots bool) *input {
	return &input{r: r, dotEnds: !ignoreDots, tail: [2]byte{'\r', '\n'}}
}

func (in *input) Read(p []byte) (n int, err error) {
	for n < len(p) {
		if len(in.pending) == 0 {
			if in.err != nil {
				return n, in.err
			}
			in.pending, in.err = in.next()
		}
		copied := copy(p[n:], in.pending)
		in.pending, n = in.pending[copied:], n+copied
	}
	return n, nil
}

// next returns a line, or a part of a long one.
func (in *input) next() ([]byte, error) {
	piece, err := in.r.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		err = nil
	} else if err == io.EOF && in.isData {
		return nil, io.ErrUnexpectedEOF
	}
	before := in.tail
	for _, b := range piece[max(len(piece)-2, 0):] {
		in.tail = [2]byte{in.tail[1], b}
	}
	if !in.dotEnds || before[1] != '\n' {
		return piece, err
	}
	if string(bytes.TrimRight(piece, "\r\n")) == "." {
		if !in.needsCRLF || before[0] == '\r' && string(piece) == ".\r\n" {
			return nil, io.EOF
		}
	} else if in.isData {
		piece = bytes.TrimPrefix(piece, []byte(".")) // RFC 5321 §4.5.2
	}
	return piece, err
}
