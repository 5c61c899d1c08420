package score

import (
	"bytes"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html"
)

// body is what the text parts of a message show.
type body struct {
	text         string
	links        []link
	hasImage     bool
	asksPassword bool
}

func (b *body) addPlain(text string) {
	b.text = clip(b.text+" "+text, maxTextBytes)
	for {
		at := strings.Index(text, "http")
		if at < 0 {
			return
		}
		text = text[at:]
		end := strings.IndexAny(text, " \t\r\n<>\"()")
		if end < 0 {
			end = len(text)
		}
		b.addLink(strings.TrimRight(text[:end], ".,;!"), "")
		text = text[end:]
	}
}

func (b *body) addHTML(r io.Reader) {
	h := htmlReader{body: b, shown: make([]byte, 0, maxTextBytes+maxLineBytes)}
	if rest := h.scan(r); rest != nil {
		h.tokenize(rest)
	}
	h.finish()
}

// htmlReader collects the text and the links of HTML.
type htmlReader struct {
	*body
	shown     []byte
	unseen    bool   // the text up to the next tag is not shown
	target    string // of the open link
	linkStart int    // in shown
}

func (h *htmlReader) full() bool { return len(h.shown) >= maxTextBytes }

func (h *htmlReader) finish() {
	h.endLink()
	h.addPlain(string(h.shown))
}

// tokenize reads any HTML, as browsers do.
func (h *htmlReader) tokenize(r io.Reader) {
	for tokens := html.NewTokenizer(r); !h.full(); {
		switch kind := tokens.Next(); kind {
		case html.ErrorToken:
			return
		case html.TextToken:
			if !h.unseen {
				h.show(tokens.Text())
			}
		case html.StartTagToken, html.SelfClosingTagToken, html.EndTagToken:
			name, _ := tokens.TagName()
			h.tag(name, kind != html.EndTagToken, attribute(tokens, attributeOf(name)))
		}
	}
}

func attribute(tokens *html.Tokenizer, name string) []byte {
	for {
		key, value, more := tokens.TagAttr()
		if string(key) == name {
			return value
		}
		if !more {
			return nil
		}
	}
}

// show makes one blank of many, or indentation and padding would use up the sample.
func (h *htmlReader) show(text []byte) {
	shown := h.shown
	for len(text) > 0 {
		if c := text[0]; c > ' ' && c < utf8.RuneSelf {
			shown, text = append(shown, c), text[1:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		if text = text[size:]; unicode.IsSpace(r) {
			r = ' '
		}
		if len(shown) == 0 || shown[len(shown)-1] != ' ' || r != ' ' && !isInvisible(r) {
			shown = utf8.AppendRune(shown, r)
		}
	}
	h.shown = shown
}

// attributeOf returns the one attribute of an element that matters here.
func attributeOf(element []byte) string {
	switch string(element) {
	case "a":
		return "href"
	case "input":
		return "type"
	}
	return "style"
}

// tag takes a start or end tag. name is in lower case, and value is that of attributeOf(name).
func (h *htmlReader) tag(name []byte, opens bool, value []byte) {
	h.unseen = false
	switch string(name) {
	case "a":
		h.endLink()
		h.target, h.linkStart = string(value), len(h.shown)
	case "img":
		h.hasImage = true
	case "input":
		h.asksPassword = h.asksPassword || bytes.EqualFold(value, []byte("password"))
	case "style", "script", "title":
		h.unseen = opens
	case "p", "div", "br", "td", "th", "li", "h1", "h2", "h3", "h4":
		h.show([]byte(" "))
		fallthrough
	default:
		h.unseen = hides(value)
	}
}

// hides reports whether a style attribute has "display:none", with spaces anywhere.
func hides(style []byte) bool {
	const hidden = "display:none"
	for {
		at := bytes.IndexByte(style, hidden[0])
		if at < 0 {
			return false
		}
		style = style[at+1:]
		matched := 1
		for _, c := range style {
			if c == hidden[matched] {
				if matched++; matched == len(hidden) {
					return true
				}
			} else if c != ' ' {
				break
			}
		}
	}
}

func (h *htmlReader) endLink() {
	if h.target != "" && len(h.links) < maxLinks {
		h.addLink(h.target, string(h.shown[h.linkStart:]))
	}
}
