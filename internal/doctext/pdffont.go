package doctext

import (
	"encoding/binary"
	"iter"
	"slices"
	"strings"

	"github.com/ledongthuc/pdf"
)

// pdfFont maps character codes to text and widths.
type pdfFont struct {
	codeBytes    int              // 2 in a composite font
	texts        map[int]string   // from the ToUnicode CMap
	encoding     pdf.TextEncoding // for other codes; nil: they have no known text
	widths       map[int]float64  // as fractions of the font size
	defaultWidth float64
}

type glyph struct {
	text    string
	width   float64
	isSpace bool // word spacing applies
}

// maxCode is the largest code of two bytes.
const maxCode = 0xFFFF

func newPDFFont(dictionary pdf.Value) *pdfFont {
	// The standard fonts come without widths. A generous guess keeps the parts of a word together.
	f := &pdfFont{codeBytes: 1, texts: map[int]string{}, widths: map[int]float64{}, defaultWidth: 0.6}
	if dictionary.Key("Subtype").Name() == "Type0" {
		f.readComposite(dictionary)
	} else {
		f.readSimple(dictionary)
	}
	f.readToUnicode(readStreams(dictionary.Key("ToUnicode")))
	return f
}

func (f *pdfFont) glyphs(codes string) iter.Seq[glyph] {
	return func(yield func(glyph) bool) {
		for ; len(codes) >= f.codeBytes; codes = codes[f.codeBytes:] {
			raw := codes[:f.codeBytes]
			code := codeOf(raw)
			if _, known := f.texts[code]; !known && f.encoding != nil {
				f.texts[code] = f.encoding.Decode(raw)
			}
			width, known := f.widths[code]
			if !known {
				width = f.defaultWidth
			}
			if !yield(glyph{text: f.texts[code], width: width, isSpace: raw == " "}) {
				return
			}
		}
	}
}

func codeOf(raw string) (code int) {
	for _, b := range []byte(raw) {
		code = (code<<8 | int(b)) & maxCode
	}
	return code
}

// readSimple reads a font with codes of one byte (ISO 32000-1 §9.6).
func (f *pdfFont) readSimple(dictionary pdf.Value) {
	f.encoding = (&pdf.Font{V: dictionary}).Encoder()
	unit := 0.001
	if own := dictionary.Key("FontMatrix"); own.Len() > 0 { // Type 3
		unit = own.Index(0).Float64()
	}
	first, widths := int(dictionary.Key("FirstChar").Int64()), dictionary.Key("Widths")
	for i := range widths.Len() {
		f.widths[first+i] = widths.Index(i).Float64() * unit
	}
}

// readComposite reads a Type 0 font (ISO 32000-1 §9.7). Its codes are taken for glyph numbers, as
// with the encoding Identity-H that almost all of them have.
func (f *pdfFont) readComposite(dictionary pdf.Value) {
	f.codeBytes, f.defaultWidth = 2, 1
	if name := dictionary.Key("Encoding").Name(); strings.Contains(name, "-UCS2-") || strings.Contains(name, "-UTF16-") {
		f.encoding = utf16Encoding{}
		return
	}
	descendant := dictionary.Key("DescendantFonts").Index(0)
	if width := descendant.Key("DW"); !width.IsNull() {
		f.defaultWidth = width.Float64() / 1000
	}
	for w, i := descendant.Key("W"), 0; i < w.Len(); i += 2 { // first [width...], or first last width
		first, second := int(w.Index(i).Int64())&maxCode, w.Index(i+1)
		for j := range second.Len() {
			f.widths[first+j] = second.Index(j).Float64() / 1000
		}
		if second.Kind() != pdf.Array {
			i++
			for code := first; code <= int(second.Int64())&maxCode; code++ {
				f.widths[code] = w.Index(i+1).Float64() / 1000
			}
		}
	}
}

type utf16Encoding struct{}

func (utf16Encoding) Decode(raw string) string { return decodeUTF16([]byte(raw), binary.BigEndian) }

// readToUnicode reads the mappings of a CMap (ISO 32000-1 §9.10.3).
func (f *pdfFont) readToUnicode(cmap []byte) {
	for operator, operands := range operations(cmap) {
		for operator == "endbfchar" && len(operands) >= 2 {
			f.texts[codeOf(operands[0].text)] = utf16Encoding{}.Decode(operands[1].text)
			operands = operands[2:]
		}
		for operator == "endbfrange" && len(operands) >= 3 {
			operands = f.readRange(operands)
		}
	}
}

// readRange reads "first last text" or "first last [text...]", and returns what follows.
func (f *pdfFont) readRange(operands []operand) (rest []operand) {
	first, last, rest := codeOf(operands[0].text), codeOf(operands[1].text), operands[3:]
	if operands[2].kind == '[' {
		end := max(slices.Index(rest, operand{kind: ']'}), 0)
		for i, o := range rest[:end] {
			f.texts[first+i] = utf16Encoding{}.Decode(o.text)
		}
		return rest[min(end+1, len(rest)):]
	}
	text := []rune(utf16Encoding{}.Decode(operands[2].text))
	for code := first; code <= last && len(text) > 0; code++ {
		f.texts[code] = string(text)
		text[len(text)-1]++
	}
	return rest
}
