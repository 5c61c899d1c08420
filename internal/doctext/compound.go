package doctext

import (
	"bytes"
	"encoding/binary"
	"io"
	"math"
	"strconv"
	"strings"

	"github.com/richardlehane/mscfb"
	"golang.org/x/text/encoding/charmap"
)

var le = binary.LittleEndian

// writeCompound reads a document of Office 97 to 2003, which is a compound file ([MS-CFB]).
func writeCompound(w *textWriter, document []byte) {
	file, err := mscfb.New(bytes.NewReader(document))
	if err != nil {
		return
	}
	stream := func(name string) []byte {
		for _, f := range file.File {
			if f.Name == name && len(f.Path) == 0 {
				content, _ := io.ReadAll(io.LimitReader(f, int64(len(document))))
				return content
			}
		}
		return nil
	}
	if text := stream("WordDocument"); text != nil {
		writeWord(w, text, stream)
	}
	writeExcel(w, stream("Workbook"))
	writePowerPoint(w, stream("PowerPoint Document"))
}

// decodeChars decodes the two forms in which all three programs store text.
func decodeChars(b []byte, wide bool) string {
	if wide {
		return decodeUTF16(b, le)
	}
	text, _ := charmap.Windows1252.NewDecoder().Bytes(b) // every byte has a character
	return string(text)
}

// writeWord follows the piece table ([MS-DOC] §2.4.1).
func writeWord(w *textWriter, text []byte, stream func(string) []byte) {
	const encrypted, secondTable, compressed = 1 << 8, 1 << 9, 1 << 30
	flags, table := le.Uint16(text[0x0A:]), "0Table"
	if flags&encrypted != 0 {
		return
	}
	if flags&secondTable != 0 {
		table = "1Table"
	}
	clx := stream(table)[le.Uint32(text[0x1A2:]):]
	for clx[0] == 1 { // formatting precedes the pieces
		clx = clx[3+int(le.Uint16(clx[1:])):]
	}
	count := (le.Uint32(clx[1:]) - 4) / 12
	positions, pieces := clx[5:], clx[5+4*(count+1):]
	for i := range count {
		chars, offset := le.Uint32(positions[4*i+4:])-le.Uint32(positions[4*i:]), le.Uint32(pieces[8*i+2:])
		if offset&compressed != 0 {
			w.WriteString(decodeChars(text[(offset&^compressed)/2:][:chars], false))
		} else {
			w.WriteString(decodeChars(text[offset:][:2*chars], true))
		}
	}
}

// Records of [MS-XLS] §2.3.
const (
	xlsFilePass = 0x002F
	xlsContinue = 0x003C
	xlsMulRK    = 0x00BD
	xlsSST      = 0x00FC
	xlsNumber   = 0x0203
	xlsLabel    = 0x0204
	xlsRK       = 0x027E
)

// writeExcel writes the strings and the constant numbers of a workbook.
func writeExcel(w *textWriter, records []byte) {
	next := func() (data []byte) {
		size := int(le.Uint16(records[2:]))
		data, records = records[4:4+size], records[4+size:]
		return data
	}
	for len(records) >= 4 {
		kind := le.Uint16(records)
		data := continued{next()}
		for len(records) >= 4 && le.Uint16(records) == xlsContinue {
			data = append(data, next())
		}
		switch kind {
		case xlsFilePass:
			return
		case xlsSST:
			for count := le.Uint32(data.take(8)[4:]); count > 0; count-- {
				w.WriteString(data.takeString() + " ")
			}
		case xlsLabel:
			data.take(6)
			w.WriteString(data.takeString() + " ")
		case xlsNumber:
			writeNumber(w, math.Float64frombits(le.Uint64(data[0][6:])))
		case xlsRK, xlsMulRK:
			for cells := data[0][4:]; len(cells) >= 6; cells = cells[6:] {
				writeNumber(w, rkNumber(le.Uint32(cells[2:])))
			}
		}
	}
}

func writeNumber(w *textWriter, n float64) { w.WriteString(strconv.FormatFloat(n, 'g', 15, 64) + " ") }

// rkNumber decodes [MS-XLS] §2.5.217.
func rkNumber(rk uint32) float64 {
	n := math.Float64frombits(uint64(rk&^3) << 32)
	if rk&2 != 0 {
		n = float64(int32(rk) >> 2)
	}
	if rk&1 != 0 {
		n /= 100
	}
	return n
}

// continued is the unread data of a record and of its Continue records.
type continued [][]byte

func (c *continued) take(n int) (taken []byte) {
	for n > len((*c)[0]) {
		taken, n, *c = append(taken, (*c)[0]...), n-len((*c)[0]), (*c)[1:]
	}
	taken, (*c)[0] = append(taken, (*c)[0][:n]...), (*c)[0][n:]
	return taken
}

// takeString reads an XLUnicodeRichExtendedString ([MS-XLS] §2.5.293).
func (c *continued) takeString() string {
	const wide, phonetic, rich = 1, 4, 8
	header := c.take(3)
	chars, flags, trailer := int(le.Uint16(header)), header[2], 0
	if flags&rich != 0 {
		trailer += 4 * int(le.Uint16(c.take(2)))
	}
	if flags&phonetic != 0 {
		trailer += int(le.Uint32(c.take(4)))
	}
	var text strings.Builder
	for {
		width := 1 + int(flags&wide)
		n := min(chars, len((*c)[0])/width)
		text.WriteString(decodeChars(c.take(n*width), width == 2))
		if chars -= n; chars == 0 {
			break
		}
		*c = (*c)[1:]
		flags = c.take(1)[0] // each record that continues a string chooses the width again
	}
	c.take(trailer)
	return text.String()
}

// writePowerPoint writes the text atoms ([MS-PPT] §2.9.42, §2.9.43) among nested records.
func writePowerPoint(w *textWriter, records []byte) {
	const container, mainMaster, textChars, textBytes = 0xF, 0x03F8, 0x0FA0, 0x0FA8
	for len(records) >= 8 {
		version, kind, size := records[0]&0xF, le.Uint16(records[2:]), le.Uint32(records[4:])
		if records = records[8:]; version == container && kind != mainMaster { // a master has only placeholders
			continue
		}
		if kind == textChars || kind == textBytes {
			w.WriteString(decodeChars(records[:size], kind == textChars) + " ")
		}
		records = records[size:]
	}
}
