package maildrop

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// maxHeaderBytes is the limit of SMTP submission.
const maxHeaderBytes = 1 << 20

var (
	fieldStart = lazy.Regexp(`^[!-9;-~]+[ \t]*:`)
	mboxLine   = lazy.Regexp(`^>?From \S+ .*\d:\d\d`)
	// The SMTP server would turn a bare CR into a line break, and so into a field that was not seen here.
	headerCleaner = strings.NewReplacer("\r", " ", "\x00", "")
)

// Field is a header field. Value is everything after the colon, folded, without the final CRLF.
type Field struct{ Name, Value string }

// Is reports whether the field has one of the names, which are in lower case.
func (f Field) Is(names ...string) bool { return slices.Contains(names, strings.ToLower(f.Name)) }

// Addresses parses an address field.
func (f Field) Addresses() []mime.Address {
	list := mime.ParseAddressList(strings.TrimSpace(strings.ReplaceAll(f.Value, "\r\n", "")))
	for i, a := range list {
		// The parser takes a user name such as john.doe for a display name without an address.
		if a.Mailbox == "" && a.Host == "" && strings.Contains(a.Name, ".") && smtp.Quote(a.Name) == a.Name {
			list[i] = mime.Address{Mailbox: a.Name}
		}
	}
	return list
}

// Header is the header of a message.
type Header []Field

// ReadHeader splits a message. Scripts often omit the header or the empty line after it, so the body
// begins at the first line that is not a field. A byte order mark and an mbox "From " line are dropped.
func ReadHeader(message io.Reader) (h Header, body io.Reader, err error) {
	r := bufio.NewReader(message)
	var fields [][]byte
	for size := 0; body == nil; {
		raw, err := readLine(r, maxHeaderBytes)
		if err != nil && err != io.EOF && !errors.Is(err, bufio.ErrBufferFull) {
			return nil, nil, err
		}
		if size == 0 {
			raw = bytes.TrimPrefix(raw, []byte("\ufeff"))
		}
		switch line, last := bytes.TrimRight(raw, "\r\n"), len(fields)-1; {
		case len(line) == 0:
			body = r
		case fieldStart().Match(line):
			fields = append(fields, []byte(headerCleaner.Replace(string(line))))
		case size == 0 && mboxLine().Match(line):
		case last >= 0 && (line[0] == ' ' || line[0] == '\t'):
			fields[last] = append(fields[last], "\r\n"+headerCleaner.Replace(string(line))...)
		default:
			body = io.MultiReader(bytes.NewReader(raw), r)
		}
		if size += len(raw); size > maxHeaderBytes && body == nil {
			return nil, nil, fmt.Errorf("%w: its header exceeds %d bytes", ErrTooLarge, maxHeaderBytes)
		}
	}
	for _, raw := range fields {
		name, value, _ := strings.Cut(string(raw), ":")
		h = append(h, Field{strings.TrimSpace(name), value})
	}
	return h, body, nil
}

// Has reports whether a field has one of the names, which are in lower case.
func (h Header) Has(names ...string) bool {
	return slices.ContainsFunc(h, func(f Field) bool { return f.Is(names...) })
}

// Join returns the message that consists of the header and a body.
func (h Header) Join(body io.Reader) io.Reader {
	var b bytes.Buffer
	for _, f := range h {
		b.WriteString(f.Name + ":" + f.Value + "\r\n")
	}
	b.WriteString("\r\n")
	return io.MultiReader(&b, body)
}
