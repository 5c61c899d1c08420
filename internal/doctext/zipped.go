package doctext

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	"regexp"
	"slices"
)

// textFiles match the files with text in Office Open XML (ECMA-376) and OpenDocument archives. The
// main text comes first, so that a limit cuts off the less important text.
var textFiles = []*regexp.Regexp{
	regexp.MustCompile(`(?i)^(word/document\d*|xl/sharedStrings|ppt/slides/slide\d+|content)\.xml$`),
	regexp.MustCompile(`(?i)^(word/(header|footer|footnotes|endnotes|comments)\d*|xl/(worksheets/[^/]+|comments\d*|drawings/drawing\d+)|ppt/(notesSlides/notesSlide|diagrams/data)\d+|styles)\.xml$`),
}

// separators are the elements that begin or end a word, by local name: paragraphs, headings, cells,
// tabs, spaces and line breaks. All others, such as a change of font, may occur within a word.
var separators = []string{"p", "h", "si", "c", "comment", "tab", "s", "br", "cr", "line-break"}

func writeZipped(w *textWriter, document []byte) {
	archive, _ := zip.NewReader(bytes.NewReader(document), int64(len(document)))
	if archive == nil {
		return
	}
	slices.SortFunc(archive.File, func(a, b *zip.File) int { // slide9 before slide10
		return cmp.Or(len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name))
	})
	for _, name := range textFiles {
		for _, file := range archive.File {
			if name.MatchString(file.Name) {
				w.Attempt(func() { writeXML(w, file) })
			}
		}
	}
}

// writeXML writes the text of one file of an archive. In OpenDocument, all character data is text.
// Office Open XML has text in the element t, and the values of cells in v.
func writeXML(w *textWriter, file *zip.File) {
	content, err := file.Open()
	if err != nil {
		return
	}
	defer content.Close()
	openDocument := file.Name == "content.xml" || file.Name == "styles.xml"
	inText, sharedString := false, false
	for decoder := xml.NewDecoder(content); ; {
		token, err := decoder.RawToken()
		if err != nil {
			return
		}
		var name string
		switch token := token.(type) {
		case xml.StartElement:
			if name = token.Name.Local; name == "c" { // the value of such a cell is only an index
				sharedString = slices.Contains(token.Attr, xml.Attr{Name: xml.Name{Local: "t"}, Value: "s"})
			}
			inText = name == "t" || name == "v" && !sharedString
		case xml.EndElement:
			name, inText = token.Name.Local, false
		case xml.CharData:
			if inText || openDocument {
				w.WriteString(string(token))
			}
		}
		if slices.Contains(separators, name) {
			w.Separate()
		}
	}
}
