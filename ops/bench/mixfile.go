package bench

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"strings"
)

const (
	wordType   = "application/vnd.openxmlformats-officedocument.wordprocessingml.document"
	jpegHeader = "\xff\xd8\xff\xe0\x00\x10JFIF\x00\x01\x01\x00\x00\x48\x00\x48\x00\x00"
)

// file returns an attachment of about size bytes. The files have the structure of their formats,
// but random bytes take the place of compressed image data. About one in seven is compressible.
func (c *composer) file(size int) (mediaType, extension string, data []byte) {
	switch kind := c.IntN(100); {
	case c.blankFiles:
		return "application/pdf", "pdf", make([]byte, max(size, 0))
	case kind < 40:
		return "application/pdf", "pdf", c.pdf(size)
	case kind < 65:
		return "image/jpeg", "jpg", c.jpeg(size)
	case kind < 86:
		return wordType, "docx", c.docx(size)
	case kind < 92 && size < 200e3:
		return "text/csv", "csv", c.csv(size)
	default:
		return "application/vnd.ms-excel", "xls", c.xls(size)
	}
}

func (c *composer) jpeg(size int) []byte {
	b := c.randomBytes(max(size, 64))
	copy(b, jpegHeader)
	copy(b[len(b)-2:], "\xff\xd9")
	return b
}

// pdf returns a scanned document: one compressed image for each page.
func (c *composer) pdf(size int) []byte {
	b := []byte("%PDF-1.7\n%\xe2\xe3\xcf\xd3\n")
	xref := []byte("0000000000 65535 f \n")
	objects := 1
	for ; len(b)+len(xref) < size; objects++ {
		xref = fmt.Appendf(xref, "%010d 00000 n \n", len(b))
		n := min(2000+c.IntN(100e3), size-len(b))
		b = fmt.Appendf(b, "%d 0 obj\n<< /Type /XObject /Subtype /Image /Width 1240 /Height 1754 /ColorSpace /DeviceRGB "+
			"/BitsPerComponent 8 /Filter /DCTDecode /Length %d >>\nstream\n%s\nendstream\nendobj\n", objects, n, c.randomBytes(n))
	}
	return fmt.Appendf(b, "xref\n0 %d\n%strailer\n<< /Size %[1]d >>\nstartxref\n%[3]d\n%%%%EOF\n", objects, xref, len(b))
}

// docx returns a ZIP archive with a deflated document and a picture.
func (c *composer) docx(size int) []byte {
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	add := func(name string, method uint16, content string) {
		// The names are valid, and a bytes.Buffer does not fail.
		w, _ := archive.CreateHeader(&zip.FileHeader{Name: name, Method: method})
		_, _ = io.WriteString(w, content)
	}
	text := strings.Join(c.paragraphs(min(size/2, 20e3)), "</w:t></w:r></w:p><w:p><w:r><w:t>")
	add("[Content_Types].xml", zip.Store, `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>`)
	add("word/document.xml", zip.Deflate, `<w:document xmlns:w="http://schemas.openxmlformats.org/wordprocessingml/2006/main">`+
		"<w:body><w:p><w:r><w:t>"+text+"</w:t></w:r></w:p></w:body></w:document>")
	add("word/media/image1.jpeg", zip.Store, string(c.jpeg(size-len(text)/3)))
	_ = archive.Close()
	return b.Bytes()
}

func (c *composer) csv(size int) []byte {
	b := []byte("date,item,description,quantity,amount\r\n")
	for len(b) < size {
		b = fmt.Appendf(b, "2026-%02d-%02d,A%04d,%s %s,%d,%d.%02d\r\n",
			1+c.IntN(12), 1+c.IntN(28), c.IntN(2000), c.word(), c.word(), 1+c.IntN(50), c.IntN(900), c.IntN(100))
	}
	return b
}

// xls returns uncompressed binary cell records, as old spreadsheet files have them.
func (c *composer) xls(size int) []byte {
	b := append(make([]byte, 0, size+16), "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"...)
	for cell := 0; len(b) < size; cell++ {
		for _, v := range []int{0x27e, 10, cell / 12, cell % 12, 15, c.IntN(1000), 0} {
			b = binary.LittleEndian.AppendUint16(b, uint16(v))
		}
	}
	return b
}
