package sieve

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

var loopName = []parameter{{name: ":name", takes: aString, literal: true}}

// RFC 5703 §3
var foreverypartCommand = &definition{needs: "foreverypart", tags: loopName, block: true, do: (*run).loop}

func (r *run) loop(n *node) {
	outer := r.part
	parts := r.within(r.currentPart())
	if outer != nil {
		parts = parts[1:]
	}
	for _, r.part = range parts {
		if r.block(n.block); r.interrupted() {
			break
		}
	}
	if by := r.leaving; by != nil && by.name == "break" && (!by.has(":name") || by.text(":name") == n.text(":name")) {
		r.leaving = nil
	}
	r.part = outer
}

var breakCommand = &definition{
	needs: "foreverypart",
	tags:  loopName,
	check: func(c *compiler, n *node) error {
		if n.has(":name") && !slices.Contains(c.loops, n.text(":name")) {
			return i18n.Errorf(nil, "sieve.unknown-loop", "not inside a loop named %q", n.text(":name"))
		}
		return c.inLoop()
	},
	do: func(r *run, n *node) { r.leaving = n },
}

func (c *compiler) inLoop() error {
	if len(c.loops) == 0 {
		return i18n.Errorf(nil, "sieve.outside-loop", "must be inside foreverypart")
	}
	return nil
}

// RFC 5703 §7
var extracttextCommand = &definition{
	needs:      "extracttext",
	tags:       slices.Concat(modifierTags, []parameter{{name: ":first", takes: aNumber}}),
	positional: []parameter{variableName},
	check:      func(c *compiler, n *node) error { return cmp.Or(c.inLoop(), c.checkVariable(n)) },
	do: func(r *run, n *node) {
		var text []rune
		if p := r.part; p.Type == "text" {
			text = []rune(r.read(passage{p.BodyStart, p.End, p}, 8*maxValueBytes))
		}
		if r.spend(len(text), workPerByte) && n.has(":first") {
			text = text[:min(len(text), n.number(":first"))]
		}
		r.assign(n.text("the variable"), modified(n, string(text)))
	},
}

func (r *run) currentPart() *mime.Part {
	if r.part != nil {
		return r.part
	}
	return r.root()
}

// within returns a part and all that are in it, depth first.
func (r *run) within(part *mime.Part) (parts []*mime.Part) {
	(&mime.Structure{Root: part}).Walk(func(p *mime.Part) { parts = append(parts, p) })
	r.spend(len(parts), workPerString)
	return parts
}

// RFC 5703 §4
var (
	mimeTags       = []parameter{{name: ":mime", needs: "mime"}, {name: ":anychild", with: ":mime"}}
	mimeOptionTags = []parameter{
		{name: ":type", group: "option", with: ":mime"}, {name: ":subtype", group: "option", with: ":mime"},
		{name: ":contenttype", group: "option", with: ":mime"}, {name: ":param", group: "option", with: ":mime", takes: aList},
	}
)

// anyHeader tells whether a test holds for one of the headers that it looks at: the message's, the current part's, or those of all parts in that.
func (r *run) anyHeader(n *node, holds func([]field) bool) bool {
	if !n.has(":mime") {
		return holds(r.header.fields)
	}
	parts := []*mime.Part{r.currentPart()}
	if n.has(":anychild") {
		parts = r.within(parts[0])
	}
	return slices.ContainsFunc(parts, func(p *mime.Part) bool {
		if p == r.in.Message.root {
			return holds(r.header.fields)
		}
		header := r.read(passage{start: p.HeaderStart, end: p.BodyStart}, mime.MaxHeaderBytes)
		return r.spendOn(header) && holds(numbered(mime.ParseHeader([]byte(header))))
	})
}

// mimeOption returns the pieces of a field that a header test asks for (RFC 5703 §4.1).
func (r *run) mimeOption(n *node, f field) (texts []string) {
	whole, params := mime.ParseValue(f.Value())
	if !strings.EqualFold(f.Name, "Content-Type") && !strings.EqualFold(f.Name, "Content-Disposition") {
		whole = ""
	}
	switch kind, subtype, _ := strings.Cut(whole, "/"); n.chosen("option") {
	case ":type":
		return []string{kind}
	case ":subtype":
		return []string{subtype}
	case ":contenttype":
		return []string{whole}
	}
	for _, p := range params {
		if names := n.list(":param"); r.spend(len(names), workPerField) && containsFold(names, p.Name) {
			texts = append(texts, mime.DecodeHeader(p.Value))
		}
	}
	return texts
}
