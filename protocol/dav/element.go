package dav

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	maxDepth = 20
	// maxNameBytes bounds a namespace and a local name, which a response repeats for each resource.
	maxNameBytes = 256

	xmlNamespace = "http://www.w3.org/XML/1998/namespace"
)

// Element is an element of a request. Its methods that look something up accept a nil receiver.
type Element struct {
	Name     Name
	Children []*Element

	attributes []xml.Attr
	text, tail []byte // the character data before the first child, and after the element
}

// ParseCost estimates the memory that Parse needs for a document.
func ParseCost(raw []byte) int64 {
	return int64(3*len(raw) + 100*bytes.Count(raw, []byte("<")) + 200*bytes.Count(raw, []byte("=")))
}

// Parse reads an XML document in UTF-8 that has at most maxNodes elements and attributes. It returns
// nil if the document is only white space.
func Parse(raw []byte, maxNodes int) (*Element, error) {
	raw = bytes.TrimSpace(bytes.TrimPrefix(raw, []byte("\uFEFF")))
	if len(raw) == 0 {
		return nil, nil
	}
	p := parser{open: []*Element{{}}, nodesLeft: maxNodes}
	for d := xml.NewDecoder(bytes.NewReader(raw)); ; {
		token, err := d.Token()
		if err == nil {
			err = p.add(token)
		}
		switch top := p.open[0]; {
		case err == nil:
		case err != io.EOF:
			return nil, BadRequest("invalid XML: %.200s", err)
		case len(top.Children) != 1 || len(bytes.TrimSpace(top.text))+len(bytes.TrimSpace(top.Children[0].tail)) > 0:
			return nil, BadRequest("invalid XML: the document must have one root element")
		default:
			return top.Children[0], nil
		}
	}
}

type parser struct {
	open      []*Element // the first stands for the document
	nodesLeft int
}

func (p *parser) add(token xml.Token) error {
	parent := p.open[len(p.open)-1]
	switch t := token.(type) {
	case xml.StartElement:
		e, err := p.newElement(t)
		parent.Children, p.open = append(parent.Children, e), append(p.open, e)
		return err
	case xml.EndElement:
		p.open = p.open[:len(p.open)-1]
	case xml.CharData:
		if n := len(parent.Children); n > 0 {
			parent.Children[n-1].tail = append(parent.Children[n-1].tail, t...)
		} else {
			parent.text = append(parent.text, t...)
		}
	case xml.Directive:
		return errors.New("a document type is not allowed") // RFC 4918 §20.6
	}
	return nil
}

func (p *parser) newElement(t xml.StartElement) (*Element, error) {
	e := &Element{Name: Name(t.Name)}
	switch p.nodesLeft -= 1 + len(t.Attr); {
	case p.nodesLeft < 0:
		return e, errors.New("too many elements")
	case len(p.open) > maxDepth:
		return e, errors.New("elements are nested too deeply")
	case !isValidName(t.Name) || t.Name.Space == xmlNamespace:
		return e, errors.New("invalid element name")
	}
	for _, a := range t.Attr {
		switch {
		case a.Name.Space == "xmlns" && a.Value == "" || !isValidName(a.Name):
			return e, errors.New("invalid attribute or namespace declaration")
		case a.Name.Space != "xmlns" && a.Name != xml.Name{Local: "xmlns"}:
			e.attributes = append(e.attributes, a)
		}
	}
	return e, nil
}

// isValidName reports whether a name can be written again without its prefix.
func isValidName(n xml.Name) bool {
	first, _ := utf8.DecodeRuneInString(n.Local)
	return (first == '_' || unicode.IsLetter(first) && !unicode.Is(unicode.Lm, first)) &&
		!strings.Contains(n.Local, ":") && max(len(n.Space), len(n.Local)) <= maxNameBytes
}

// Child returns the first child with a name, or nil.
func (e *Element) Child(name Name) *Element {
	if all := e.All(name); len(all) > 0 {
		return all[0]
	}
	return nil
}

// All returns the children with a name.
func (e *Element) All(name Name) (list []*Element) {
	for _, child := range e.children() {
		if child.Name == name {
			list = append(list, child)
		}
	}
	return list
}

func (e *Element) children() []*Element {
	if e == nil {
		return nil
	}
	return e.Children
}

// Text returns the character data before the first child, without white space around it.
func (e *Element) Text() string {
	if e == nil {
		return ""
	}
	return string(bytes.TrimSpace(e.text))
}

// Attribute returns the value of an attribute without a namespace, or "".
func (e *Element) Attribute(name string) string {
	if e == nil {
		return ""
	}
	if i := slices.IndexFunc(e.attributes, func(a xml.Attr) bool { return a.Name == xml.Name{Local: name} }); i >= 0 {
		return e.attributes[i].Value
	}
	return ""
}

// size returns the number of elements in the tree.
func (e *Element) size() int {
	n := 1
	for _, child := range e.children() {
		n += child.size()
	}
	return n
}

// XML returns the element with all that a dead property must keep (RFC 4918 §4.3). It declares its
// own namespaces, so it can be stored.
func (e *Element) XML() XML { return XML(e.append(nil, nil)) }

func (e *Element) append(b []byte, parent *Element) []byte {
	b = append(append(b, '<'), e.Name.Local...)
	if parent == nil || parent.Name.Space != e.Name.Space {
		b = appendAttribute(b, "xmlns", e.Name.Space)
	}
	for i, a := range e.attributes {
		prefix := ""
		if a.Name.Space == xmlNamespace {
			prefix = "xml:"
		} else if a.Name.Space != "" {
			b = appendAttribute(b, "xmlns:a"+strconv.Itoa(i), a.Name.Space)
			prefix = "a" + strconv.Itoa(i) + ":"
		}
		b = appendAttribute(b, prefix+a.Name.Local, a.Value)
	}
	b = appendEscaped(append(b, '>'), string(e.text), false)
	for _, child := range e.Children {
		b = appendEscaped(child.append(b, e), string(child.tail), false)
	}
	return append(b, "</"+e.Name.Local+">"...)
}
