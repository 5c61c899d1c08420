package mime

import (
	"bufio"
	"html"
	"strings"
)

// These decoders take one byte at a time. They define what the fast ones must return.

type simpleHTML struct {
	br   *bufio.Reader
	out  []byte
	skip string // the element whose content is dropped
	err  error
}

func (h *simpleHTML) Read(p []byte) (int, error) {
	for len(h.out) == 0 {
		if h.err != nil {
			return 0, h.err
		}
		h.fill()
	}
	n := copy(p, h.out)
	h.out = h.out[n:]
	return n, nil
}

// fill decodes some more.
func (h *simpleHTML) fill() {
	h.out = h.out[:0]
	for len(h.out) < 512 {
		c, err := h.br.ReadByte()
		if err != nil {
			h.err = err
			return
		}
		switch {
		case c == '<':
			h.tag()
		case h.skip != "":
		case c == '&':
			h.reference()
		default:
			h.out = append(h.out, c)
		}
	}
}

// tag reads from "<" to ">". What does not look like a tag is text.
func (h *simpleHTML) tag() {
	if h.skip != "" {
		// In a script, "<" is no tag: only the element's own end is looked for.
		if b, _ := h.br.Peek(len(h.skip) + 1); len(b) == 0 || b[0] != '/' || !strings.EqualFold(string(b[1:]), h.skip) {
			return
		}
	}
	if b, _ := h.br.Peek(3); string(b) == "!--" {
		h.comment()
		return
	}
	if b, err := h.br.Peek(1); err != nil || !isTagStart(b[0]) {
		h.out = append(h.out, '<')
		return
	}
	var name strings.Builder
	quote := byte(0)
	inName := true
	for n := 0; ; n++ {
		c, err := h.br.ReadByte()
		if err != nil {
			h.err = err
			return
		}
		switch {
		case c == '>' && (quote == 0 || n > maxTag): // an open quote must not swallow the document
			h.tagEnd(strings.ToLower(name.String()))
			return
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
			inName = false
		case c == ' ' || c == '\t' || c == '\r' || c == '\n':
			inName = false
		}
		if inName && n < 32 {
			name.WriteByte(c)
		}
	}
}

func (h *simpleHTML) tagEnd(name string) {
	name = strings.TrimSuffix(name, "/")
	closing := strings.HasPrefix(name, "/")
	name = strings.TrimPrefix(name, "/")
	if h.skip != "" {
		if closing && name == h.skip {
			h.skip = ""
		}
		return
	}
	switch name {
	case "script", "style", "title", "template":
		if !closing {
			h.skip = name
		}
	}
	if !isInlineTag(name) {
		h.out = append(h.out, ' ')
	}
}

func (h *simpleHTML) comment() {
	dashes := 0 // those that open it may end it too: "<!-->" is a comment
	for {
		c, err := h.br.ReadByte()
		if err != nil {
			h.err = err
			return
		}
		switch {
		case c == '>' && dashes >= 2:
			return
		case c == '-':
			dashes++
		default:
			dashes = 0
		}
	}
}

// reference resolves "&name;" and "&#n;".
func (h *simpleHTML) reference() {
	b, _ := h.br.Peek(maxReference)
	n := 0
	for n < len(b) && (isAlnum(b[n]) || n == 0 && b[n] == '#') {
		n++
	}
	if n < len(b) && b[n] == ';' {
		n++
	}
	text := "&" + string(b[:n])
	_, _ = h.br.Discard(n) // was peeked: cannot fail
	h.out = append(h.out, strings.ReplaceAll(html.UnescapeString(text), "\u00a0", " ")...)
}

type simpleBase64 struct {
	br   *bufio.Reader
	acc  uint32
	bits uint
	err  error
}

func (d *simpleBase64) Read(p []byte) (int, error) {
	n := 0
	for n < len(p) && d.err == nil {
		c, err := d.br.ReadByte()
		if err != nil {
			d.err = err
			break
		}
		v := base64Value[c]
		if v < 0 {
			if c == '=' {
				d.acc, d.bits = 0, 0
			}
			continue
		}
		d.acc = d.acc<<6 | uint32(v)
		if d.bits += 6; d.bits >= 8 {
			d.bits -= 8
			p[n] = byte(d.acc >> d.bits)
			n++
		}
	}
	if n > 0 {
		return n, nil
	}
	return 0, d.err
}

type simpleQP struct {
	br   *bufio.Reader
	out  []byte // decoded, not yet handed out
	buf  []byte // what out is cut from
	line []byte
	err  error
}

func (d *simpleQP) Read(p []byte) (int, error) {
	for len(d.out) == 0 {
		if d.err != nil {
			return 0, d.err
		}
		d.readLine()
	}
	n := copy(p, d.out)
	d.out = d.out[n:]
	return n, nil
}

// readLine decodes one line: blanks at its end are not of the text, "=" there joins it with the next (RFC 2045 §6.7).
func (d *simpleQP) readLine() {
	d.line = d.line[:0]
	for len(d.line) < maxQPLine || d.line[len(d.line)-1] == '=' {
		c, err := d.br.ReadByte()
		if err != nil {
			d.err = err
			break
		}
		d.line = append(d.line, c)
		if c == '\n' || len(d.line) >= 2*maxQPLine {
			break
		}
	}
	line, end := cutLineEnd(d.line)
	if len(end) > 0 || d.err != nil {
		for len(line) > 0 && (line[len(line)-1] == ' ' || line[len(line)-1] == '\t') {
			line = line[:len(line)-1]
		}
		if len(line) > 0 && line[len(line)-1] == '=' {
			line, end = line[:len(line)-1], nil
		}
	} else if k := len(line); k >= 2 && line[k-2] == '=' && k < 2*maxQPLine {
		// A long line was cut between the two digits of an escape.
		if c, err := d.br.ReadByte(); err == nil {
			d.line = append(d.line, c)
			line = d.line
		}
	}
	d.buf = simpleAppendQP(d.buf[:0], line)
	d.buf = append(d.buf, end...)
	d.out = d.buf
}

func simpleAppendQP(out, line []byte) []byte {
	for i := 0; i < len(line); i++ {
		if line[i] == '=' && i+2 < len(line) {
			hi, lo := hexValue(line[i+1]), hexValue(line[i+2])
			if hi >= 0 && lo >= 0 {
				out = append(out, byte(hi<<4|lo))
				i += 2
				continue
			}
		}
		out = append(out, line[i])
	}
	return out
}
