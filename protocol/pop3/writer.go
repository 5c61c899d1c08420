package pop3

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
)

// Code is a response code, which tells programs why a command was refused (RFC 2449 §8).
type Code string

// The response codes that there are here.
const (
	CodeInUse   Code = "IN-USE"   // another session has the maildrop (RFC 2449 §8.1.2)
	CodeSysTemp Code = "SYS/TEMP" // it will pass (RFC 3206 §4)
	CodeSysPerm Code = "SYS/PERM" // somebody must act (RFC 3206 §4)
	CodeAuth    Code = "AUTH"     // the credentials are wrong (RFC 3206 §5)
)

// maxReplyTextBytes leaves room for a code: a reply has at most 512 octets (RFC 2449 §4).
const maxReplyTextBytes = 400

// Writer writes replies. It is buffered: nothing is sent for certain before Flush. The first error sticks and is returned by Flush and Err; what is
// written after it goes nowhere.
type Writer struct {
	out *bufio.Writer
	err error
}

// NewWriter returns a Writer to w.
func NewWriter(w io.Writer) *Writer { return &Writer{out: bufio.NewWriterSize(w, 4<<10)} }

// Flush sends what is buffered.
func (w *Writer) Flush() error {
	if w.err == nil {
		w.err = w.out.Flush()
	}
	return w.err
}

// Err is the first error of writing.
func (w *Writer) Err() error { return w.err }

func (w *Writer) raw(s string) {
	if w.err == nil {
		_, w.err = w.out.WriteString(s)
	}
}

func (w *Writer) bytes(b []byte) {
	if w.err == nil {
		_, w.err = w.out.Write(b)
	}
}

// OK writes a positive reply.
func (w *Writer) OK(text string) { w.status("+OK", "", text) }

// Refuse writes a negative reply; code may be empty.
func (w *Writer) Refuse(code Code, text string) { w.status("-ERR", code, text) }

func (w *Writer) status(word string, code Code, text string) {
	w.raw(word)
	if code != "" {
		w.raw(" [" + string(code) + "]")
	}
	if text != "" {
		text = text[:min(len(text), maxReplyTextBytes)]
		w.raw(" " + plaintext.ReplaceControls(text, '?'))
	}
	w.raw("\r\n")
}

// Continue writes a challenge of AUTH (RFC 5034 §4).
func (w *Writer) Continue(challenge []byte) {
	w.raw("+ " + base64.StdEncoding.EncodeToString(challenge) + "\r\n")
}

// Line writes a line of a reply that has several.
func (w *Writer) Line(text string) {
	if strings.HasPrefix(text, ".") {
		w.raw(".")
	}
	w.raw(text)
	w.raw("\r\n")
}

// End ends a reply that has several lines.
func (w *Writer) End() { w.raw(".\r\n") }

// Message begins the message in a reply. What is written to it is sent as the reply's lines; Close ends both.
func (w *Writer) Message() *Message { return &Message{w: w, last: '\n'} }

// Message sends the bytes of a message as lines that end in CRLF (RFC 1939 §3). Write fails only when the Writer has.
type Message struct {
	w    *Writer
	last byte // that was written; '\n': a line begins
}

// Write implements io.Writer.
func (m *Message) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		if m.last == '\n' && rest[0] == '.' {
			m.w.raw(".")
		}
		i := bytes.IndexByte(rest, '\n')
		if i < 0 {
			m.w.bytes(rest)
			m.last = rest[len(rest)-1]
			break
		}
		if i > 0 {
			m.last = rest[i-1]
		}
		m.w.bytes(rest[:i])
		if m.last != '\r' {
			m.w.raw("\r")
		}
		m.w.raw("\n")
		m.last, rest = '\n', rest[i+1:]
	}
	return len(b), m.w.err
}

// Close ends the last line, if it has no end, and the reply.
func (m *Message) Close() error {
	if m.last != '\n' {
		m.w.raw("\r\n")
	}
	m.w.End()
	return m.w.err
}
