// Package rtf extracts the text of Outlook's Rich Text message bodies. It decompresses them
// (MS-OXRTFCP), and recovers the HTML that Outlook encapsulates in them (MS-OXRTFEX). Other
// formatting, pictures and objects are dropped.
//
// Goroutines: none.
package rtf

import (
	"html"
	"io"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Body is the text of a document, in UTF-8.
type Body struct {
	Text []byte
	HTML bool
	// Truncated reports that the text is too long, or nested too deeply.
	Truncated bool
}

const (
	maxGroupDepth = 256
	maxFonts      = 1024
)

// group is the state that a closing brace restores.
type group struct {
	hidden    bool // a destination that is not text
	fontTable bool
	markup    bool // inside \htmltag
	rtfOnly   bool // after \htmlrtf: not a part of the encapsulated HTML
	font      int
	fallback  int // characters after each \u that repeat it for old readers
}

type extractor struct {
	tokenizer
	group
	decode func(charset string, text []byte) string
	body   Body

	outer       []group
	codePage    int
	fonts       map[int]int // code pages
	defaultFont int
	optional    bool // the previous token was \*
	toSkip      int  // fallback characters
	surrogate   rune
	pending     []byte // not decoded yet
}

// Extract returns about maxBytes of a document's text at most. decode converts text to UTF-8.
func Extract(document io.ByteReader, maxBytes int, decode func(charset string, text []byte) string) Body {
	e := &extractor{tokenizer: tokenizer{in: document}, group: group{fallback: 1}, decode: decode,
		codePage: 1252, fonts: map[int]int{}}
	for tok := e.next(); tok.kind != endOfInput; tok = e.next() {
		if len(e.body.Text)+len(e.pending) > maxBytes || len(e.outer) > maxGroupDepth {
			e.body.Truncated = true
			break
		}
		e.take(tok)
	}
	e.flush()
	return e.body
}

func (e *extractor) take(tok token) {
	if tok.kind == character {
		if e.toSkip > 0 {
			e.toSkip--
		} else if e.visible() {
			e.pending = append(e.pending, tok.char)
		}
		return
	}
	e.flush()
	optional := e.optional
	e.optional, e.toSkip = tok.word == "*", 0
	switch n := len(e.outer); {
	case tok.kind == groupStart:
		e.outer = append(e.outer, e.group)
	case tok.kind == groupEnd && n > 0:
		e.group, e.outer = e.outer[n-1], e.outer[:n-1]
	case tok.word == "htmltag" && e.body.HTML:
		e.markup, e.rtfOnly = true, false
	case optional || hiddenDestinations[tok.word]:
		e.hidden, e.fontTable = true, tok.word == "fonttbl"
	default:
		e.apply(tok)
	}
}

func (e *extractor) apply(tok token) {
	switch tok.word {
	case "ansicpg":
		e.codePage = tok.param
	case "fromhtml":
		e.body.HTML = e.body.HTML || len(e.body.Text) == 0
	case "htmlrtf":
		e.rtfOnly = e.body.HTML && (!tok.hasParam || tok.param != 0)
	case "deff":
		e.defaultFont, e.font = tok.param, tok.param
	case "plain":
		e.font = e.defaultFont
	case "f":
		e.font = tok.param
	case "fcharset":
		if e.fontTable && len(e.fonts) < maxFonts {
			e.fonts[e.font] = fontCodePages[tok.param]
		}
	case "uc":
		e.fallback = tok.param
	case "u":
		e.unicode(rune(uint16(tok.param)))
	case "bin":
		e.skipBytes(tok.param)
	default:
		e.write(symbols[tok.word])
	}
}

// unicode writes a UTF-16 code unit.
func (e *extractor) unicode(r rune) {
	e.toSkip = e.fallback
	if utf16.IsSurrogate(r) {
		if r, e.surrogate = utf16.DecodeRune(e.surrogate, r), r; r == utf8.RuneError {
			return
		}
	}
	e.write(string(r))
}

func (e *extractor) visible() bool { return !e.hidden && !e.rtfOnly }

// flush decodes the pending text, in the code page of its font.
func (e *extractor) flush() {
	if len(e.pending) == 0 {
		return
	}
	codePage := e.fonts[e.font]
	if codePage == 0 || e.markup {
		codePage = e.codePage
	}
	e.write(e.decode("cp"+strconv.Itoa(codePage), e.pending))
	e.pending = e.pending[:0]
}

func (e *extractor) write(text string) {
	if !e.visible() {
		return
	}
	if e.body.HTML && !e.markup {
		text = html.EscapeString(text)
	}
	e.body.Text = append(e.body.Text, text...)
}

var hiddenDestinations = map[string]bool{
	"fonttbl": true, "colortbl": true, "stylesheet": true, "info": true, "pict": true, "objdata": true,
	"fldinst": true, "listtable": true, "listoverridetable": true, "revtbl": true, "nonshppict": true,
}

var symbols = map[string]string{
	"par": "\r\n", "line": "\r\n", "row": "\r\n", "sect": "\r\n", "page": "\r\n", "\n": "\r\n", "\r": "\r\n",
	"tab": "\t", "cell": "\t", "~": "\u00a0", "_": "-", "emspace": " ", "enspace": " ",
	"emdash": "—", "endash": "–", "bullet": "•", "lquote": "‘", "rquote": "’", "ldblquote": "“", "rdblquote": "”",
}

// fontCodePages maps the values of \fcharset to code pages.
var fontCodePages = map[int]int{
	0: 1252, 77: 10000, 128: 932, 129: 949, 134: 936, 136: 950, 161: 1253, 162: 1254, 163: 1258,
	177: 1255, 178: 1256, 186: 1257, 204: 1251, 222: 874, 238: 1250, 254: 437, 255: 850,
}
