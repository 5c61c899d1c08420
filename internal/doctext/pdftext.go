package doctext

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"

	"github.com/ledongthuc/pdf"
)

// pdfText runs the text operators of content streams (ISO 32000-1 §9). A PDF has positioned glyphs
// instead of words, so a word ends wherever the next glyph does not follow closely.
type pdfText struct {
	w     *textWriter
	fonts map[string]*pdfFont // by their dictionaries
	// pageFonts has the fonts by name, for each list of fonts. Most pages have the same list, and
	// the library decompresses a font's dictionary at every lookup.
	pageFonts map[string]map[string]*pdfFont

	endX, endY float64 // of the previous glyph on the page
}

// Distances between two glyphs that separate words, as fractions of the font size. A space is
// about 0.25. Accents and superscripts step back or leave the line by less than these.
const (
	wordGap   = 0.15
	backwards = 0.9
	lineGap   = 0.5
)

// matrix is an affine transformation (ISO 32000-1 §8.3.4).
type matrix [6]float64

var identity = translation(0, 0)

func translation(x, y float64) matrix { return matrix{1, 0, 0, 1, x, y} }

func (m matrix) times(n matrix) matrix {
	return matrix{
		m[0]*n[0] + m[1]*n[2], m[0]*n[1] + m[1]*n[3],
		m[2]*n[0] + m[3]*n[2], m[2]*n[1] + m[3]*n[3],
		m[4]*n[0] + m[5]*n[2] + n[4], m[4]*n[1] + m[5]*n[3] + n[5],
	}
}

// graphicsState is what q saves and Q restores, as far as it concerns text.
type graphicsState struct {
	ctm                                        matrix
	font                                       *pdfFont
	size, charSpace, wordSpace, scale, leading float64
}

// contentStream is the state of one running page or form.
type contentStream struct {
	*pdfText
	graphicsState
	saved      []graphicsState
	text, line matrix

	resources pdf.Value
	fontNames map[string]*pdfFont
	depth     int

	// Marked content can give the text of its glyphs (ISO 32000-1 §14.9.4). Browsers do so for
	// ligatures and for letters that they compose of several glyphs.
	marks, replacingMark int
	replacement          string
}

func (t *pdfText) run(content []byte, resources pdf.Value, state graphicsState, depth int) {
	s := &contentStream{pdfText: t, graphicsState: state, text: identity, line: identity, resources: resources, fontNames: map[string]*pdfFont{}, depth: depth}
	if !bytes.Contains(content, []byte("BT")) && !bytes.Contains(content, []byte("Do")) {
		return
	}
	if depth == 0 {
		list := resources.Key("Font").String()
		if t.pageFonts[list] == nil {
			t.pageFonts[list] = s.fontNames
		}
		s.fontNames = t.pageFonts[list]
	}
	for operator, operands := range operations(content) {
		s.do(operator, operands)
	}
}

func (s *contentStream) do(operator string, operands []operand) {
	var n matrix // the leading numbers
	var name string
	for i := range min(len(operands), len(n)) {
		n[i], name = operands[i].number, operands[0].text
	}
	switch operator {
	case "q":
		s.saved = append(s.saved, s.graphicsState)
	case "Q":
		if last := len(s.saved) - 1; last >= 0 {
			s.graphicsState, s.saved = s.saved[last], s.saved[:last]
		}
	case "cm":
		s.ctm = n.times(s.ctm)
	case "Do":
		s.runForm(s.resources.Key("XObject").Key(name))
	case "BMC", "BDC":
		s.beginMark(operands)
	case "EMC":
		if s.marks--; s.marks < s.replacingMark {
			s.replacingMark = 0
		}
	case "Tf":
		s.font, s.size = s.fontNamed(name), n[1]
	case "Tc":
		s.charSpace = n[0]
	case "Tw":
		s.wordSpace = n[0]
	case "Tz":
		s.scale = n[0] / 100
	case "TL":
		s.leading = n[0]
	case "BT":
		s.text, s.line = identity, identity
	case "Tm":
		s.text, s.line = n, n
	case "TD":
		s.leading = -n[1]
		s.newLine(n[0], n[1])
	case "Td":
		s.newLine(n[0], n[1])
	case "T*", "'", `"`:
		s.newLine(0, -s.leading)
		s.w.Separate() // even without a leading
		s.show(operands[max(len(operands)-1, 0):])
	case "Tj", "TJ":
		s.show(operands)
	}
}

func (s *contentStream) newLine(x, y float64) {
	s.line = translation(x, y).times(s.line)
	s.text = s.line
}

func (s *contentStream) beginMark(operands []operand) {
	s.marks++
	for i := 1; i < len(operands) && s.replacingMark == 0; i++ {
		if operands[i-1] == (operand{kind: '/', text: "ActualText"}) {
			s.replacingMark, s.replacement = s.marks, decodeChars([]byte(operands[i].text), false)
			if text, wide := strings.CutPrefix(operands[i].text, "\xFE\xFF"); wide {
				s.replacement = decodeUTF16([]byte(text), binary.BigEndian)
			}
		}
	}
}

func (s *contentStream) runForm(form pdf.Value) {
	if form.Key("Subtype").Name() != "Form" || s.depth >= maxPDFDepth {
		return
	}
	state, resources := s.graphicsState, form.Key("Resources")
	if resources.IsNull() {
		resources = s.resources
	}
	if numbers := form.Key("Matrix"); numbers.Len() == len(identity) {
		var m matrix
		for i := range m {
			m[i] = numbers.Index(i).Float64()
		}
		state.ctm = m.times(state.ctm)
	}
	s.run(readStreams(form), resources, state, s.depth+1)
}

func (s *contentStream) fontNamed(name string) *pdfFont {
	if s.fontNames[name] == nil {
		dictionary := s.resources.Key("Font").Key(name)
		key := dictionary.String()
		if s.fonts[key] == nil {
			s.fonts[key] = newPDFFont(dictionary)
		}
		s.fontNames[name] = s.fonts[key]
	}
	return s.fontNames[name]
}

// show takes strings, and between them adjustments in thousandths of the font size.
func (s *contentStream) show(operands []operand) {
	for _, o := range operands {
		switch {
		case o.kind == '0':
			s.advance(-o.number / 1000 * s.size)
		case o.kind == '(' && s.font != nil:
			for g := range s.font.glyphs(o.text) {
				s.showGlyph(g)
			}
		}
	}
}

func (s *contentStream) showGlyph(g glyph) {
	if !s.followsClosely() {
		s.w.Separate()
	}
	if s.replacingMark > 0 {
		g.text, s.replacement = s.replacement, ""
	}
	s.w.WriteString(g.text)
	s.advance(g.width * s.size)
	spacing := s.charSpace
	if g.isSpace {
		spacing += s.wordSpace
	}
	end := s.text.times(s.ctm)
	s.endX, s.endY = end[4], end[5]
	s.advance(spacing)
}

func (s *contentStream) advance(x float64) {
	s.text[4] += x * s.scale * s.text[0]
	s.text[5] += x * s.scale * s.text[1]
}

// followsClosely reports whether the next glyph begins about where the previous one ended.
func (s *contentStream) followsClosely() bool {
	m := s.text.times(s.ctm)
	dx, dy := m[4]-s.endX, m[5]-s.endY
	em := (m[0]*m[0] + m[1]*m[1]) * s.size
	along, across := (dx*m[0]+dy*m[1])/em, (dy*m[0]-dx*m[1])/em
	return along < wordGap && along > -backwards && math.Abs(across) < lineGap
}
