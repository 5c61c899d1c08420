package sieve

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

var (
	headerNames = parameter{name: "the header names", takes: aList}
	// RFC 5260 §6
	indexTags = []parameter{{name: ":index", takes: aNumber, needs: "index"}, {name: ":last", with: ":index"}}
)

// RFC 5228 §5.7
var headerTest = &definition{
	tags:       slices.Concat(matchTags, indexTags, mimeTags, mimeOptionTags),
	positional: []parameter{headerNames, keyList},
	check:      checkIndex,
	holds: func(r *run, n *node) bool {
		return r.matchFields(n, func(f field) []string {
			if n.has("option") {
				return r.mimeOption(n, f)
			}
			return []string{f.decoded()}
		})
	},
}

// RFC 5228 §5.5
var existsTest = &definition{
	tags:       mimeTags,
	positional: []parameter{headerNames},
	holds: func(r *run, n *node) bool {
		return r.anyHeader(n, func(header []field) bool {
			return all(n.list("the header names"), func(name string) bool { return len(r.find(header, name)) > 0 })
		})
	},
}

// matchFields matches what texts makes of each field that a test names.
func (r *run) matchFields(n *node, texts func(field) []string) bool {
	count, counting := 0, n.has(":count")
	found := r.anyHeader(n, func(header []field) bool {
		return slices.ContainsFunc(indexed(n, r.find(header, n.list("the header names")...)), func(i int) bool {
			if !r.spend(len(header[i].Raw), 2*workPerByte) {
				return false
			}
			list := texts(header[i])
			count += len(list)
			return !counting && r.match(n, list...)
		})
	})
	return found || counting && r.matchCount(n, count)
}

// find returns where the fields with the given names are, name by name.
func (r *run) find(header []field, names ...string) (places []int) {
	for _, name := range names {
		if !r.spend(len(header)+1, workPerField+len(name)) {
			return nil
		}
		for i := range header {
			if strings.EqualFold(header[i].Name, name) && r.spend(1, workPerStep) {
				places = append(places, i)
			}
		}
	}
	return places
}

// firstField is the decoded value of a field of the message, or "".
func (r *run) firstField(name string) string {
	places := r.find(r.header.fields, name)
	if len(places) == 0 || !r.spend(len(r.header.fields[places[0]].Raw), workPerByte) {
		return ""
	}
	return r.header.fields[places[0]].decoded()
}

// RFC 5228 §2.7.2
func (f field) decoded() string { return mime.DecodeHeader(f.Value()) }

func checkIndex(_ *compiler, n *node) error {
	if n.has(":index") && n.number(":index") == 0 {
		return i18n.Errorf(nil, "sieve.index-zero", ":index must be at least 1")
	}
	return nil
}

func indexed(n *node, places []int) []int {
	switch i := n.number(":index"); {
	case i == 0:
		return places
	case i > len(places):
		return nil
	case n.has(":last"):
		return places[len(places)-i:][:1]
	default:
		return places[i-1 : i]
	}
}

func containsFold(list []string, s string) bool {
	return slices.ContainsFunc(list, func(item string) bool { return strings.EqualFold(item, s) })
}
