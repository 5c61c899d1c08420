package email

import (
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
)

// layout says which parts of a message are shown as its text, which as its HTML, and which are offered beside them (RFC 8621 §4.1.4).
type layout struct {
	root                    *part
	leaves                  []*part
	text, html, attachments []*part
}

// part is a node of the MIME tree. An attached message is a leaf.
type part struct {
	*mime.Part
	path      []int // as IMAP numbers it
	children  []*part
	related   bool           // it is a child of a multipart/related
	object    map[string]any // the EmailBodyPart, once it was made
	jsonBytes int64          // of object, without its subParts
}

// HasAttachment tells whether a message has a part that a reader would want to download.
func HasAttachment(s *mime.Structure) bool { return s != nil && layOut(s.Root).hasAttachment() }

func layOut(root *mime.Part) *layout {
	l := &layout{root: &part{Part: root}}
	if !root.IsMultipart() {
		l.root.path = []int{1}
	}
	l.number(l.root)
	l.place([]*part{l.root}, "mixed", views{text: true, html: true})
	return l
}

func (l *layout) number(p *part) {
	if !p.IsMultipart() {
		l.leaves = append(l.leaves, p)
	}
	for i, inner := range p.Parts {
		child := &part{Part: inner, path: append(slices.Clip(p.path), i+1), related: p.Subtype == "related"}
		p.children = append(p.children, child)
		l.number(child)
	}
}

// views says to which of the two bodies the parts of a branch belong.
type views struct {
	text, html    bool
	inAlternative bool
}

// place sorts the children of a multipart, with the outcome of the algorithm that RFC 8621 §4.1.4 suggests. A part that it would put into no list
// is an attachment here, so that nothing is hidden.
func (l *layout) place(parts []*part, subtype string, v views) {
	textBefore, htmlBefore := len(l.text), len(l.html)
	for i, p := range parts {
		switch {
		case p.IsMultipart():
			l.place(p.children, p.Subtype, views{v.text, v.html, v.inAlternative || p.Subtype == "alternative"})
		case !p.inline(i == 0):
			l.attachments = append(l.attachments, p)
		case subtype == "alternative":
			l.show(p, v.text && p.isText("plain"), v.html && p.isText("html"))
		default:
			if v.inAlternative { // the first text of a branch says which of the alternatives the branch is
				v.text, v.html = v.text && !p.isText("html"), v.html && !p.isText("plain")
			}
			l.show(p, v.text, v.html)
		}
	}
	if subtype != "alternative" || !v.text || !v.html {
		return
	}
	if len(l.text) == textBefore { // an only alternative stands for both
		l.text = append(l.text, l.html[htmlBefore:]...)
	} else if len(l.html) == htmlBefore {
		l.html = append(l.html, l.text[textBefore:]...)
	}
}

func (l *layout) show(p *part, text, html bool) {
	if text {
		l.text = append(l.text, p)
	}
	if html {
		l.html = append(l.html, p)
	}
	if !text && !html || p.isMedia() && text != html {
		l.attachments = append(l.attachments, p)
	}
}

// hasAttachment leaves out signatures and the pictures of the HTML (RFC 8621 §4.1.4 allows that). It counts other parts that are called inline, as
// Apple Mail calls documents.
func (l *layout) hasAttachment() bool {
	return slices.ContainsFunc(l.attachments, func(p *part) bool {
		embedded := p.Disposition != "attachment" && (p.related && (p.Type == "image" || p.ID != "") || p.Type == "image" && p.ID != "")
		signature := p.Type == "application" && slices.Contains([]string{"pgp-signature", "pkcs7-signature", "x-pkcs7-signature"}, p.Subtype)
		otherBody := p.isText("x-amp-html") || p.isText("watch-html")
		return !embedded && !signature && !otherBody
	})
}

// inline tells whether a leaf is a piece of the body. first: it has no sibling before it.
func (p *part) inline(first bool) bool {
	if p.Disposition == "attachment" || !p.isText("plain") && !p.isText("html") && !p.isMedia() {
		return false
	}
	return first || !p.related && (p.isMedia() || p.FileName() == "")
}

func (p *part) isText(subtype string) bool { return p.Type == "text" && p.Subtype == subtype }

func (p *part) isMedia() bool { return p.Type == "image" || p.Type == "audio" || p.Type == "video" }

// id is the partId: "1.2".
func (p *part) id() string {
	numbers := make([]string, len(p.path))
	for i, n := range p.path {
		numbers[i] = strconv.Itoa(n)
	}
	return strings.Join(numbers, ".")
}
