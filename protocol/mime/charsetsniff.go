package mime

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

// DecodeText converts the body of a text part to UTF-8, given that body without its transfer
// encoding. HTML keeps its tags. charset is the label that was used, and "utf-8" for all labels of
// UTF-8 and ASCII.
//
// A byte order mark overrides the part's charset parameter. If that is missing, unknown or
// "us-ascii", the charset that HTML or XML declares for itself is used.
func DecodeText(p *Part, body io.Reader) (text io.Reader, charset string) {
	charset = p.Param("charset")
	enc, known := charsetOf(charset)
	askDocument := isMarkup(p) && (!known || enc == nil && !strings.Contains(strings.ToLower(charset), "utf"))
	size := 16
	if askDocument {
		size = declarationBytes
	}
	buffered := bufio.NewReaderSize(body, size)
	head, err := buffered.Peek(size)
	if err != nil && err != io.EOF {
		return failedReader{err}, charset
	}
	if marked := byteOrderMark(head); marked != "" {
		charset = marked
	} else if askDocument {
		if declared := declaredCharset(head); declared != "" {
			charset = declared
		}
	}
	if enc, known = charsetOf(charset); known && enc == nil {
		charset = "utf-8"
	}
	return charsetReader(charset, buffered), charset
}

// declarationBytes is how far a declaration is looked for. Browsers stop at 1024 bytes, but Word
// writes more than that before it.
const declarationBytes = 8 << 10

func isMarkup(p *Part) bool { return p.Subtype == "html" || strings.HasSuffix(p.Subtype, "xml") }

type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }

func byteOrderMark(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("\xef\xbb\xbf")):
		return "utf-8"
	case bytes.HasPrefix(head, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(head, []byte("\x00\x00\xfe\xff")):
		return "utf-32"
	case bytes.HasPrefix(head, []byte("\xff\xfe")), bytes.HasPrefix(head, []byte("\xfe\xff")):
		return "utf-16"
	}
	return ""
}

var declaration = regexp.MustCompile(`(?i)<(?:meta[\s/][^>]*?\bcharset|\?xml\s[^>]*?\bencoding)\s*=[\s"']*([\w.:-]+)`)

// maxDeclarations is how many declarations of a document are tried.
const maxDeclarations = 8

// declarations returns the labels that the document declares outside comments. The regular
// expression is slow, so it only sees the tags that may match.
func declarations(head []byte) (labels []string) {
	for rest := withoutHTMLComments(head); len(labels) < maxDeclarations; {
		i := bytes.IndexByte(rest, '<')
		if i < 0 || len(rest)-i < len("<meta") {
			break
		}
		rest = rest[i:]
		if name := rest[1:len("<meta")]; !bytes.EqualFold(name, []byte("meta")) && !bytes.EqualFold(name, []byte("?xml")) {
			rest = rest[1:]
			continue
		}
		var tag []byte
		tag, rest, _ = bytes.Cut(rest, []byte(">"))
		for _, m := range declaration.FindAllSubmatch(tag, maxDeclarations-len(labels)) {
			labels = append(labels, string(m[1]))
		}
	}
	return labels
}

// withoutHTMLComments returns HTML without its comments. An unclosed comment extends to the end.
func withoutHTMLComments(doc []byte) []byte {
	var out []byte
	for {
		before, comment, found := bytes.Cut(doc, []byte("<!--"))
		if !found && out == nil {
			return doc
		}
		if out = append(out, before...); !found {
			return out
		}
		_, doc, _ = bytes.Cut(comment, []byte("-->"))
	}
}

// declaredCharset returns the first usable charset in a meta element or an XML declaration, or "".
func declaredCharset(head []byte) string {
	if asciiRun(head) < len(head)-3 && validUTF8Prefix(head) {
		return "" // converted to UTF-8 after it was written, and the declaration was left
	}
	for _, label := range declarations(head) {
		switch enc, known := charsetOf(label); {
		case !known:
		case enc == nil || enc == charmap.Windows1252 && asciiRun(head) == len(head):
			return "" // the default reads both, whichever follows
		case DecodeCharset(label, []byte("<a+b>")) == "<a+b>": // not UTF-16 or UTF-7: this was ASCII
			return label
		}
	}
	return ""
}
