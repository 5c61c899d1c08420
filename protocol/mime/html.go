package mime

import (
	"bufio"
	"bytes"
	"html"
	"io"
	"strings"
)

// htmlText yields the text of an HTML document in UTF-8: tags become blanks where they divide words, scripts, styles and comments
// vanish, character references are resolved. It is meant for search and previews and bounded in memory.
type htmlText struct {
	br   *bufio.Reader
	out  []byte
	read int    // bytes of out that were handed out
	skip string // the element whose content is dropped
	err  error
}

func newHTMLText(r io.Reader) io.Reader { return &htmlText{br: bufio.NewReader(r)} }

const (
	maxTag       = 1024 // bytes kept of a tag; the rest of it is dropped
	maxTagName   = 32   // bytes kept of its name
	maxReference = 32   // bytes of a character reference
)

func (h *htmlText) Read(p []byte) (int, error) {
	for h.read == len(h.out) {
		if h.err != nil {
			return 0, h.err
		}
		h.fill()
	}
	n := copy(p, h.out[h.read:])
	h.read += n
	return n, nil
}

// window returns the next bytes of the document without consuming them. It is empty at the end.
func (h *htmlText) window() []byte {
	if h.br.Buffered() == 0 {
		if _, err := h.br.Peek(1); err != nil {
			h.err = err
		}
	}
	return buffered(h.br)
}

// fill decodes some more.
func (h *htmlText) fill() {
	h.out, h.read = h.out[:0], 0
	for len(h.out) < 512 {
		b := h.window()
		if len(b) == 0 {
			return
		}
		n := h.text(b)
		if n == len(b) {
			discard(h.br, n)
			continue
		}
		discard(h.br, n+1)
		if b[n] == '<' {
			h.tag()
		} else {
			h.reference()
		}
	}
}

// text takes the bytes of b before the next tag or character reference, and returns their number.
func (h *htmlText) text(b []byte) int {
	if b[0] == '<' {
		return 0
	}
	if h.skip != "" {
		return lenBefore(b, '<')
	}
	b = b[:lenBefore(b, '<')]
	b = b[:lenBefore(b, '&')]
	h.out = append(h.out, b...)
	return len(b)
}

// lenBefore returns the index of c in b, or the length of b.
func lenBefore(b []byte, c byte) int {
	if i := bytes.IndexByte(b, c); i >= 0 {
		return i
	}
	return len(b)
}

// tag reads from "<" to ">". What does not look like a tag is text.
func (h *htmlText) tag() {
	if h.skip != "" {
		// In a script, "<" is no tag: only the element's own end is looked for.
		if b, _ := h.br.Peek(len(h.skip) + 1); len(b) == 0 || b[0] != '/' || !strings.EqualFold(string(b[1:]), h.skip) {
			return
		}
	}
	start, _ := h.br.Peek(3)
	if string(start) == "!--" {
		h.comment()
		return
	}
	if len(start) == 0 || !isTagStart(start[0]) {
		h.out = append(h.out, '<')
		return
	}
	var t tagScanner
	for b := h.window(); len(b) > 0; b = h.window() {
		n, done := t.scan(b)
		discard(h.br, n)
		if done {
			h.tagEnd(t.lowerName())
			return
		}
	}
}

// tagScanner finds the name and the end of a tag that may arrive in pieces.
type tagScanner struct {
	name      [maxTagName]byte
	nameLen   int
	afterName bool
	quote     byte // the open quote, or 0
	seen      int  // bytes of earlier pieces
}

// scan returns how many bytes of b belong to the tag, and whether the tag ends there.
func (t *tagScanner) scan(b []byte) (n int, done bool) {
	i := 0
	for ; !t.afterName && i < len(b); i++ {
		c := b[i]
		if c == '>' || c == '"' || c == '\'' || c == ' ' || c == '\t' || c == '\r' || c == '\n' {
			t.afterName = true
			break
		}
		if t.nameLen < len(t.name) {
			t.name[t.nameLen] = c
			t.nameLen++
		}
	}
	for ; i < len(b); i++ {
		if t.quote != 0 {
			end := i + lenBefore(b[i:], t.quote)
			// An open quote must not swallow the document: after maxTag bytes, any ">" ends the tag.
			if from := max(i, maxTag+1-t.seen); from < end {
				if k := bytes.IndexByte(b[from:end], '>'); k >= 0 {
					return from + k + 1, true
				}
			}
			if i = end; i < len(b) {
				t.quote = 0
			}
		} else if c := b[i]; c == '>' {
			return i + 1, true
		} else if c == '"' || c == '\'' {
			t.quote = c
		}
	}
	t.seen += len(b)
	return len(b), false
}

func (t *tagScanner) lowerName() []byte {
	name := t.name[:t.nameLen]
	if lowerASCII(name) {
		return name
	}
	return []byte(strings.ToLower(string(name)))
}

func isTagStart(c byte) bool {
	return 'a' <= c|0x20 && c|0x20 <= 'z' || c == '/' || c == '!' || c == '?'
}

// isInlineTag reports whether an element does not divide words.
func isInlineTag(name string) bool {
	switch name {
	case "a", "abbr", "b", "big", "em", "font", "i", "ins", "del", "mark", "s", "small", "span", "strong", "sub", "sup", "tt", "u", "wbr", "o:p":
		return true
	}
	return false
}

func (h *htmlText) tagEnd(name []byte) {
	name, closing := bytes.CutPrefix(bytes.TrimSuffix(name, []byte("/")), []byte("/"))
	if h.skip != "" {
		if closing && string(name) == h.skip {
			h.skip = ""
		}
		return
	}
	switch string(name) {
	case "script", "style", "title", "template":
		if !closing {
			h.skip = string(name)
		}
	}
	if !isInlineTag(string(name)) {
		h.out = append(h.out, ' ')
	}
}

func (h *htmlText) comment() {
	dashes := 0 // those that open it may end it too: "<!-->" is a comment
	for b := h.window(); len(b) > 0; b = h.window() {
		for i, c := range b {
			switch {
			case c == '-':
				dashes++
			case c == '>' && dashes >= 2:
				discard(h.br, i+1)
				return
			default:
				dashes = 0
			}
		}
		discard(h.br, len(b))
	}
}

// reference resolves "&name;" and "&#n;".
func (h *htmlText) reference() {
	b, _ := h.br.Peek(maxReference)
	n := 0
	for n < len(b) && (isAlnum(b[n]) || n == 0 && b[n] == '#') {
		n++
	}
	if n < len(b) && b[n] == ';' {
		n++
	}
	discard(h.br, n)
	switch string(b[:n]) {
	case "nbsp;":
		h.out = append(h.out, ' ')
	case "amp;", "":
		h.out = append(h.out, '&')
	default:
		h.out = append(h.out, strings.ReplaceAll(html.UnescapeString("&"+string(b[:n])), "\u00a0", " ")...)
	}
}

func isAlnum(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' || '0' <= c && c <= '9' }
