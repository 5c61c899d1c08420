package email

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"mime/quotedprintable"
	"slices"
	"strings"
	"unicode/utf8"
)

// leaf chooses the transfer encoding of a part, ends its header and writes its body.
func (w *writer) leaf(p *draftPart) error {
	encoding, err := w.encodingOf(p)
	if err != nil {
		return err
	}
	w.print("Content-Transfer-Encoding: ", encoding, "\r\n\r\n")
	switch encoding {
	case "quoted-printable":
		return w.quotedPrintable(p)
	case "base64":
		return w.withContent(p, w.base64)
	}
	return w.withContent(p, func(r io.Reader) error {
		return eachLine(r, func(line []byte, ended bool) error {
			_, err := w.out.Write(line)
			if ended || p == w.draft.root {
				w.print("\r\n")
			}
			return err
		})
	})
}

// errNotLines says that content would not pass through SMTP as it is.
var errNotLines = errors.New("the content needs a transfer encoding")

// encodingOf keeps a file byte for byte, and a text readable. An attached message is not encoded unless it must be (RFC 2046 §5.2.1).
func (w *writer) encodingOf(p *draftPart) (string, error) {
	message := strings.HasPrefix(p.mediaType, "message/")
	if p.blobID != "" && !message {
		return "base64", nil
	}
	encoding, delimiter := "7bit", []byte("--"+w.draft.boundary)
	err := w.withContent(p, func(r io.Reader) error {
		return eachLine(r, func(line []byte, ended bool) error {
			if slices.ContainsFunc(line, func(c byte) bool { return c >= utf8.RuneSelf }) {
				encoding = "8bit"
			}
			unfitText := encoding == "8bit" || len(line) > foldAt || !ended && p == w.draft.root
			if !message && unfitText || len(line) > maxLineBytes || bytes.ContainsAny(line, "\r\x00") || bytes.HasPrefix(line, delimiter) {
				return errNotLines
			}
			return nil
		})
	})
	switch {
	case !errors.Is(err, errNotLines):
		return encoding, err
	case message:
		return "base64", nil
	}
	return "quoted-printable", nil
}

func (w *writer) withContent(p *draftPart, use func(io.Reader) error) error {
	if p.blobID == "" {
		return use(strings.NewReader(p.text))
	}
	r, err := w.open(p.blobID)
	if err != nil {
		return fmt.Errorf("open blob %s: %w", p.blobID, err)
	}
	defer r.Close()
	return use(r)
}

// eachLine hands on lines without their ends, which are LF or CRLF. A line that is far too long for mail is errNotLines.
func eachLine(r io.Reader, f func(line []byte, ended bool) error) error {
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadSlice('\n')
		switch {
		case err == nil:
			err = f(bytes.TrimSuffix(line[:len(line)-1], []byte("\r")), true)
		case errors.Is(err, bufio.ErrBufferFull):
			return errNotLines
		case err == io.EOF && len(line) > 0:
			return f(line, false)
		case err == io.EOF:
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (w *writer) quotedPrintable(p *draftPart) error {
	text := strings.ReplaceAll(strings.ReplaceAll(p.text, "\r\n", "\n"), "\r", "\n")
	encoder := quotedprintable.NewWriter(w.out)
	_, err := io.WriteString(encoder, text)
	err = errors.Join(err, encoder.Close())
	if p == w.draft.root && !strings.HasSuffix(text, "\n") {
		w.print("=\r\n") // a message ends with a line end, and this one is no part of the text
	}
	return err
}

func (w *writer) base64(r io.Reader) error {
	const lineBytes = foldAt / 4 * 3
	for in := bufio.NewReaderSize(r, 32<<10); ; {
		piece, err := in.Peek(lineBytes)
		if err != nil && err != io.EOF {
			return err
		}
		if len(piece) == 0 {
			return nil
		}
		if _, err := w.out.Write(append(base64.StdEncoding.AppendEncode(w.out.AvailableBuffer(), piece), '\r', '\n')); err != nil {
			return err
		}
		_, _ = in.Discard(len(piece)) // cannot fail for bytes that Peek gave
	}
}
