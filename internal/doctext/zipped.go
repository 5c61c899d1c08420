package doctext

import (
	"bufio"
	"bytes"
	"cmp"
	"html"
	"regexp"
	"slices"

	"github.com/klauspost/compress/zip"

	"github.com/quorumail/quorumail/internal/lazy"
)

// textFiles match the files with text in Office Open XML (ECMA-376) and OpenDocument archives. The
// main text comes first, so that a limit cuts off the less important text.
var textFiles = []func() *regexp.Regexp{
	lazy.Regexp(`(?i)^(word/document\d*|xl/sharedStrings|ppt/slides/slide\d+|content)\.xml$`),
	lazy.Regexp(`(?i)^(word/(header|footer|footnotes|endnotes|comments)\d*|xl/(worksheets/[^/]+|comments\d*|drawings/drawing\d+)|ppt/(notesSlides/notesSlide|diagrams/data)\d+|styles)\.xml$`),
}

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
			if name().MatchString(file.Name) {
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
	tokens := bufio.NewScanner(content)
	tokens.Buffer(nil, maxDocumentBytes)
	tokens.Split(splitXML)
	for tokens.Scan() {
		switch token, wanted := tokens.Bytes(), inText || openDocument; {
		case token[0] != '<':
			if wanted {
				w.WriteString(html.UnescapeString(string(token))) // HTML has all the entities of XML
			}
		case token[1] == '!' || token[1] == '?':
			if wanted && hasPrefix(token, cdataStart) {
				w.WriteString(string(token[len(cdataStart) : len(token)-len(cdataEnd)]))
			}
		default:
			name, attributes := cutName(token)
			opens := token[1] != '/' && token[len(token)-2] != '/'
			if opens && string(name) == "c" { // the value of such a cell is only an index
				sharedString = string(attribute(attributes, "t")) == "s"
			}
			inText = opens && (string(name) == "t" || string(name) == "v" && !sharedString)
			if separatesWords(name) {
				w.Separate()
			}
		}
	}
}

// separatesWords reports whether an element is a paragraph, heading, cell, tab, space or line
// break. All others, such as a change of font, may occur within a word.
func separatesWords(localName []byte) bool {
	switch string(localName) {
	case "p", "h", "si", "c", "comment", "tab", "s", "br", "cr", "line-break":
		return true
	}
	return false
}
