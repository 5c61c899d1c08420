package doctext

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/ledongthuc/pdf"

	"github.com/quorumail/quorumail/internal/lazy"
)

// maxPDFDepth bounds the nesting of the page tree, and of forms within forms.
const maxPDFDepth = 16

// writePDF uses the library for the file's objects only. The library's own text extraction does
// not find the spaces between words, and ignores the Unicode maps of many fonts.
func writePDF(w *textWriter, document []byte) {
	document = normalizePDF(document)
	pages := pageTree(document)
	if pages.IsNull() {
		pages = pageTree(withNewXref(document))
	}
	text := &pdfText{w: w, fonts: map[string]*pdfFont{}, pageFonts: map[string]map[string]*pdfFont{}}
	text.writePages(pages, pdf.Value{}, 0)
}

// normalizePDF removes what viewers tolerate and the library does not: data before the header or
// after the end, and version 2.0. It changes its argument.
func normalizePDF(document []byte) []byte {
	document = document[bytes.Index(document, []byte("%PDF-")):]
	copy(document, "%PDF-1.7\n")
	if end := bytes.LastIndex(document, []byte("%%EOF")); end >= 0 {
		document = document[:end+len("%%EOF")]
	}
	return document
}

// pageTree returns the root of the page tree, or null if it cannot be reached.
func pageTree(document []byte) (root pdf.Value) {
	defer func() { _ = recover() }()
	file, err := pdf.NewReader(bytes.NewReader(document), int64(len(document)))
	if err != nil {
		return root
	}
	return file.Trailer().Key("Root").Key("Pages")
}

var (
	objectStart = lazy.Regexp(`[\r\n](\d{1,6}) (\d{1,5}) obj\b`)
	rootEntry   = lazy.Regexp(`/Root\s+\d+\s+\d+\s+R`)
)

// withNewXref appends a cross-reference table of the objects that a scan finds, as viewers do for
// a file whose offsets are wrong. It returns nil if the file has no root.
func withNewXref(document []byte) []byte {
	root := rootEntry().Find(document)
	if root == nil {
		return nil
	}
	entries, size := map[int]string{}, 0
	for end := 0; ; { // the expression alone would be slow on images
		n := lengthThrough(document[end:], " obj")
		if n == 0 {
			break
		}
		start := max(end, end+n-len("\n123456 12345 obj"))
		end += n
		near := document[start:min(end+1, len(document))]
		if m := objectStart().FindSubmatchIndex(near); m != nil { // a later definition replaces an earlier one
			number, _ := strconv.Atoi(string(near[m[2]:m[3]])) // it has only digits
			entries[number], size = fmt.Sprintf("%d 1\n%d %s n\n", number, start+m[2], near[m[4]:m[5]]), max(size, number+1)
		}
	}
	table := []byte("\nxref\n")
	for _, number := range slices.Sorted(maps.Keys(entries)) {
		table = append(table, entries[number]...)
	}
	table = fmt.Appendf(table, "trailer\n<< /Size %d %s >>\nstartxref\n%d\n%%%%EOF", size, root, len(document)+1)
	return slices.Concat(document, table)
}

// writePages walks the page tree (ISO 32000-1 §7.7.3), in which resources are inherited.
func (t *pdfText) writePages(node, resources pdf.Value, depth int) {
	if own := node.Key("Resources"); !own.IsNull() {
		resources = own
	}
	kids := node.Key("Kids")
	if kids.IsNull() {
		t.run(readStreams(node.Key("Contents")), resources, graphicsState{ctm: identity, scale: 1}, 0)
		t.writeFormFields(node.Key("Annots"))
	}
	for i := 0; i < kids.Len() && depth < maxPDFDepth; i++ {
		t.w.Attempt(func() { t.writePages(kids.Index(i), resources, depth+1) })
	}
}

// writeFormFields writes what was filled into the text fields of a page.
func (t *pdfText) writeFormFields(annotations pdf.Value) {
	for i := range annotations.Len() {
		if value := annotations.Index(i).Key("V"); value.Kind() == pdf.String {
			t.w.WriteString(" " + value.Text())
		}
	}
}

// readStreams returns the decoded content of a stream or an array of streams, as far as it is intact.
func readStreams(v pdf.Value) (content []byte) {
	if v.Kind() == pdf.Stream {
		content, _ = io.ReadAll(io.LimitReader(v.Reader(), maxDocumentBytes))
	}
	for i := range v.Len() {
		if stream := v.Index(i); stream.Kind() == pdf.Stream {
			content = append(append(content, readStreams(stream)...), '\n')
		}
	}
	return content
}
