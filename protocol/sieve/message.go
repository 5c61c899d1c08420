package sieve

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// Message is a message as scripts see it. It keeps its header and its structure, so one serves all recipients.
type Message struct {
	raw       io.ReaderAt
	sizeBytes int64

	header []byte  // whole fields, without the blank line
	fields []field // nil until the header is read
	root   *mime.Part
}

// field is a field of the header that a script sees.
type field struct {
	mime.Field
	nth    int  // among those of its name in the message as it came, from 1; 0 if a script has added it
	bottom bool // it was added at the end
}

// NewMessage reads nothing yet. Run reads the header, and the body only if a script asks about it.
func NewMessage(raw io.ReaderAt, sizeBytes int64) *Message {
	return &Message{raw: raw, sizeBytes: sizeBytes}
}

func (m *Message) section(start, end int64) io.Reader {
	return io.NewSectionReader(m.raw, start, end-start)
}

func (m *Message) readHeader() error {
	if m.fields != nil {
		return nil
	}
	var header []byte
	for lines := bufio.NewReader(m.section(0, min(m.sizeBytes, maxHeaderBytes))); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return fmt.Errorf("read the header: %w", err)
		}
		if len(line) == 0 || string(line) == "\n" || string(line) == "\r\n" {
			break
		}
		header = append(header, line...)
	}
	parsed := mime.ParseHeader(header)
	if last := len(parsed) - 1; len(header) == maxHeaderBytes && last >= 0 { // the last field may go on
		header, parsed = bytes.TrimSuffix(header, parsed[last].Raw), parsed[:last]
	}
	m.header, m.fields = header, numbered(parsed)
	return nil
}

func numbered(header mime.Header) []field {
	fields, seen := make([]field, 0, len(header)), map[string]int{}
	for _, f := range header {
		if name := strings.ToLower(f.Name); name != "" {
			seen[name]++
			f.Raw = f.Raw[:min(len(f.Raw), len(f.Name)+maxFieldBytes)]
			fields = append(fields, field{Field: f, nth: seen[name]})
		}
	}
	return fields
}

// root is the message as a part. It is parsed once for all recipients and costs none of them any work, lest their order decide whose script fails.
func (r *run) root() *mime.Part {
	m := r.in.Message
	if m.root == nil {
		summary, err := mime.Summarize(m.section(0, m.sizeBytes))
		if err != nil {
			r.abort(fmt.Errorf("read the message: %w", err))
			return &mime.Part{}
		}
		m.root = summary.Structure.Root
	}
	return m.root
}

// passage is a range of the message's bytes, and the part as which they are decoded, if any.
type passage struct {
	start, end int64
	as         *mime.Part
}

// read decodes up to maxBytes of a passage.
func (r *run) read(p passage, maxBytes int64) string {
	size := min(p.end-p.start, maxBytes)
	if size <= 0 || !r.spend(10, workPerStep) || !r.spend(int(size), workPerByte/2) {
		return ""
	}
	from := r.in.Message.section(p.start, p.start+size)
	if p.as != nil {
		from = mime.DecodePart(p.as, from)
	}
	text, err := io.ReadAll(io.LimitReader(from, maxBytes))
	if err != nil {
		r.abort(fmt.Errorf("read the message: %w", err))
	}
	return string(text)
}
