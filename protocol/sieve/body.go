package sieve

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

// RFC 5228 §5.9
var sizeTest = &definition{
	tags:       []parameter{{name: ":over", group: "side"}, {name: ":under", group: "side"}},
	positional: []parameter{{name: "the limit", takes: aNumber}},
	check: func(_ *compiler, n *node) error {
		if !n.has("side") {
			return i18n.Errorf(nil, "sieve.missing-size-tag", "needs :over or :under")
		}
		return nil
	},
	holds: func(r *run, n *node) bool {
		size, limit := r.in.Message.sizeBytes+int64(r.header.addedBytes-r.header.deletedBytes), int64(n.number("the limit"))
		return n.has(":over") && size > limit || n.has(":under") && size < limit
	},
}

// RFC 5173
var bodyTest = &definition{
	needs: "body",
	tags: slices.Concat(matchTags, []parameter{
		{name: ":raw", group: "transform"}, {name: ":text", group: "transform"}, {name: ":content", group: "transform", takes: aList},
	}),
	positional: []parameter{keyList},
	holds: func(r *run, n *node) bool {
		if int64(len(r.in.Message.header)) == r.in.Message.sizeBytes { // §4: without a blank line there is no body, not even an empty one
			return false
		}
		if n.has(":count") {
			return r.matchCount(n, len(r.passages(n)))
		}
		matched := r.matched
		defer func() { r.matched = matched }() // §6: it sets no match variables
		return r.matchValues(n, r.body(n), n.list("the keys"))
	},
}

// body returns the texts that a test looks at. Two ways to look at the body are remembered, as most scripts ask many times in the same way.
func (r *run) body(n *node) []*value {
	way := digest(string(comparatorOf(n)), strings.TrimPrefix(n.chosen("transform"), ":text"), digest(n.list(":content")...))
	if values, ok := r.bodies[way]; ok {
		return values
	}
	if len(r.bodies) != 1 {
		r.bodies = map[string][]*value{}
	}
	var texts []string
	room := int64(maxBodyBytes)
	for _, p := range r.passages(n) {
		if room > 0 {
			text := r.read(p, room)
			texts, room = append(texts, text), room-max(p.end-p.start, int64(len(text)))
		}
	}
	r.bodies[way] = r.values(n, texts)
	return r.bodies[way]
}

// RFC 5173 §5
func (r *run) passages(n *node) (found []passage) {
	root := r.root()
	if n.has(":raw") {
		return []passage{{start: root.BodyStart, end: root.End}}
	}
	types := n.list(":content")
	for _, p := range r.within(root) {
		switch {
		case types == nil && p.Type == "text":
			found = append(found, passage{p.BodyStart, p.End, p})
		case !r.spend(len(types), workPerString) || !slices.ContainsFunc(types, func(t string) bool { return hasType(p, t) }):
		case p.IsMultipart():
			found = append(found, r.aroundParts(p)...)
		case p.Message != nil:
			found = append(found, r.enclosedHeader(p))
		default: // without its subtype, HTML keeps its tags
			found = append(found, passage{p.BodyStart, p.End, &mime.Part{Type: p.Type, Params: p.Params, Encoding: p.Encoding}})
		}
	}
	return found
}

// enclosedHeader is the header of an attached message, without the blank line behind it (RFC 5173 §5.2).
func (r *run) enclosedHeader(p *mime.Part) passage {
	header := passage{start: p.BodyStart, end: p.Message.Root.BodyStart}
	if r.read(passage{start: max(header.start, header.end-3), end: header.end}, 3) == "\n\r\n" {
		header.end -= 2
	}
	return header
}

func hasType(p *mime.Part, wanted string) bool {
	return wanted == "" || strings.EqualFold(wanted, p.Type) || strings.EqualFold(wanted, p.Type+"/"+p.Subtype)
}

// aroundParts returns the prologue and the epilogue of a multipart, without the boundaries (RFC 5173 §5.2).
func (r *run) aroundParts(p *mime.Part) []passage {
	boundary := "--" + p.Param("boundary")
	prologue, epilogue := passage{start: p.BodyStart, end: p.Parts[0].HeaderStart}, passage{start: p.Parts[len(p.Parts)-1].End, end: p.End}
	if i := strings.LastIndex(r.read(prologue, maxFieldBytes), boundary); i >= 0 {
		prologue.end = prologue.start + int64(i)
	}
	text := r.read(epilogue, maxFieldBytes)
	if _, rest, found := strings.Cut(text, boundary); found {
		_, rest, _ = strings.Cut(rest, "\n")
		epilogue.start += int64(len(text) - len(rest))
	}
	return []passage{prologue, epilogue}
}
