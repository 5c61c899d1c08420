package footer

import (
	"slices"
	"strings"

	"golang.org/x/net/html"
)

var (
	// containers are block elements whose end tags are required, so their depth can be counted.
	containers = strings.Fields("div table ul ol dl blockquote pre section article header footer center address h1 h2 h3 h4 h5 h6")
	// lineBreakers are the other elements that begin a line.
	lineBreakers = strings.Fields("p tr li dt dd hr")
	// invisible elements have text that the reader does not see.
	invisible = strings.Fields("style script title")

	// historyIDs begin the earlier messages in Outlook (web, mobile, Mac) and Zimbra.
	historyIDs = strings.Fields("divrplyfwdmsg appendonsend mail-editor-reference-message-container olk_src_body_section stopspelling zwchr")
	// historyStyles are the rule that Outlook for Windows draws above the earlier messages.
	historyStyles = []string{"border-top:solid #e1e1e1 1.0pt", "border-top:solid #b5c4df 1.0pt"}
)

// htmlReader divides HTML into the lines that a reader sees. It uses tokens instead of a tree,
// because the document must keep its bytes.
type htmlReader struct {
	doc  document
	from int // of the current token
	to   int

	text    strings.Builder // of the open line
	open    bool            // the line has text or an image
	history bool            // a mail client's marker precedes the open line
	hidden  bool
	pre     bool

	depth      int // of containers
	quoteDepth int // of the outermost open quotation; 0: there is none
	lastDepth  int // at the position that follows the last line
	contentEnd int
}

func readHTML(s string) document {
	r := &htmlReader{}
	z := html.NewTokenizer(strings.NewReader(s))
	for kind := z.Next(); kind != html.ErrorToken && !r.doc.partial; kind = z.Next() {
		r.from, r.to = r.to, r.to+len(z.Raw())
		switch token := z.Token(); kind {
		case html.TextToken:
			r.addText(token.Data)
		case html.StartTagToken, html.SelfClosingTagToken:
			r.startTag(token)
		case html.EndTagToken:
			r.endTag(token.Data)
		case html.DoctypeToken:
			r.passPrologue()
		}
	}
	r.endLine(r.contentEnd)
	return r.doc
}

// passPrologue keeps the footer of a message without own text out of the document's head.
func (r *htmlReader) passPrologue() {
	if !r.open && len(r.doc.lines) == 0 && r.depth == 0 {
		r.doc.start = r.to
	}
}

func (r *htmlReader) addText(s string) {
	if r.hidden {
		return
	}
	for piece := range strings.Lines(s) {
		r.text.WriteString(piece)
		if strings.TrimFunc(piece, isBlank) != "" {
			r.open, r.contentEnd = true, r.to
		}
		if r.pre && strings.HasSuffix(piece, "\n") {
			r.endLine(r.to)
		}
	}
}

func (r *htmlReader) startTag(t html.Token) {
	switch name := t.Data; {
	case name == "html" || name == "body":
		r.passPrologue()
	case name == "br":
		r.endLine(r.to)
	case name == "img":
		r.open, r.contentEnd = true, r.to
	case name == "td" || name == "th":
		r.text.WriteByte(' ')
	case slices.Contains(invisible, name):
		r.hidden = true
	case slices.Contains(lineBreakers, name):
		r.endLine(r.from)
	case slices.Contains(containers, name):
		r.endLine(r.from)
		r.depth++
		r.pre = r.pre || name == "pre"
		if r.quoteDepth == 0 && isQuotation(t) {
			r.quoteDepth = r.depth
		}
	}
	if r.quoteDepth == 0 && beginsHistory(t) {
		r.endLine(r.from)
		r.history = true
	}
}

func (r *htmlReader) endTag(name string) {
	switch {
	case name == "head":
		r.passPrologue()
	case name == "body" || name == "html":
		r.endLine(r.from)
	case slices.Contains(invisible, name):
		r.hidden = false
	case slices.Contains(lineBreakers, name):
		r.endLine(r.to)
	case slices.Contains(containers, name) && r.depth > 0:
		r.endLine(r.to)
		r.pre = r.pre && name != "pre"
		if r.depth == r.quoteDepth {
			r.quoteDepth = 0
		}
		// The footer must not land inside the table or list that ends the author's text.
		if r.depth--; r.depth < r.lastDepth && len(r.doc.lines) > 0 {
			r.doc.lines[len(r.doc.lines)-1].after, r.lastDepth = r.to, r.depth
		}
	case r.open: // the footer must not land inside the link or the span that ends the text
		r.contentEnd = r.to
	}
}

func (r *htmlReader) endLine(after int) {
	if r.open {
		text := strings.Join(strings.FieldsFunc(r.text.String(), isBlank), " ")
		r.doc.add(line{text: text, image: text == "", quoted: r.quoteDepth > 0 || strings.HasPrefix(text, ">"), history: r.history, after: after})
		r.open, r.history, r.lastDepth = false, false, r.depth
	}
	r.text.Reset()
}

func attribute(t html.Token, name string) string { return strings.ToLower(exactAttribute(t, name)) }

func exactAttribute(t html.Token, name string) string {
	for _, a := range t.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

// isQuotation tells quoted mail from the blockquote with which editors indent a paragraph.
func isQuotation(t html.Token) bool {
	return t.Data == "blockquote" && (attribute(t, "type") == "cite" || strings.Contains(attribute(t, "class"), "gmail_quote") ||
		strings.Contains(attribute(t, "style"), "border-left"))
}

func beginsHistory(t html.Token) bool {
	style := attribute(t, "style")
	return slices.Contains(historyIDs, attribute(t, "id")) || strings.Contains(attribute(t, "class"), "yahoo_quoted") ||
		slices.ContainsFunc(historyStyles, func(s string) bool { return strings.Contains(style, s) })
}

// htmlInsertion returns the footers as they go into HTML.
func htmlInsertion(footers []Footer) string {
	var b strings.Builder
	for _, f := range footers {
		b.WriteString(`<div style="margin:1em 0">` + strings.ReplaceAll(f.HTML, "\n", crlf) + "</div>" + crlf)
	}
	return b.String()
}
