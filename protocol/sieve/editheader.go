package sieve

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/mime"
)

// editedHeader is the header as the script has made it so far. Its lists are shared with earlier states, and so are replaced, never changed.
type editedHeader struct {
	fields                   []field
	deleted                  []mime.HeaderChange
	addedBytes, deletedBytes int
}

func (h editedHeader) edits() HeaderEdits {
	var top, bottom []byte
	for _, f := range h.fields {
		if f.bottom {
			bottom = append(bottom, f.Raw...)
		} else if f.nth == 0 {
			top = append(top, f.Raw...)
		}
	}
	return HeaderEdits{Top: string(top), Bottom: string(bottom), Deleted: h.deleted}
}

var fieldName = parameter{name: "the field name", takes: aString, valid: func(name string) error {
	if name == "" || len(name) > 76 || strings.ContainsFunc(name, func(c rune) bool { return c <= ' ' || c > '~' || c == ':' }) {
		return i18n.Errorf(nil, "sieve.invalid-field", "%.100q is not a valid header field name", name)
	}
	return nil
}}

// RFC 5293 §4
var addheaderCommand = &definition{
	needs:      "editheader",
	tags:       []parameter{{name: ":last"}},
	positional: []parameter{fieldName, {name: "the value", takes: aString}},
	do: func(r *run, n *node) {
		h, name := &r.header, n.text("the field name")
		added := field{Field: mime.Field{Name: name, Raw: formatField(name, oneLine(n.text("the value")))}, bottom: n.has(":last")}
		switch h.addedBytes += len(added.Raw); {
		case h.addedBytes > maxAddedBytes:
			r.fail(i18n.New("sieve.added-fields-too-large", "more than %d KiB of added fields", maxAddedBytes>>10))
		case !r.spend(len(h.fields), workPerString):
		case added.bottom:
			h.fields = slices.Concat(h.fields, []field{added})
		default:
			h.fields = slices.Concat([]field{added}, h.fields)
		}
	},
}

// formatField folds a field, and encodes what is not ASCII or cannot be folded (RFC 2047). An address at the end stays readable as one.
func formatField(name, text string) []byte {
	words := strings.Split(text, " ")
	end := len(words)
	for end > 0 && len(words[end-1]) <= maxSubjectBytes && !strings.ContainsFunc(words[end-1], func(c rune) bool { return c > '~' }) {
		end--
	}
	value := compose.Encode(strings.Join(words[:end], " ")) + " " + strings.Join(words[end:], " ")
	return []byte(cmp.Or(compose.Field(name, value), compose.Text(name, "")))
}

// RFC 5293 §5
var deleteheaderCommand = &definition{
	needs:      "editheader",
	tags:       slices.Concat(matchTags, []parameter{{name: ":index", takes: aNumber}, {name: ":last", with: ":index"}}),
	positional: []parameter{fieldName, {name: keyList.name, takes: aList, optional: true}},
	check:      checkIndex,
	do:         (*run).deleteHeader,
}

// protectedFields are those by which loops are found. To delete them does nothing (RFC 5293 §6).
var protectedFields = []string{"Received", "Auto-Submitted", "Delivered-To"}

func (r *run) deleteHeader(n *node) {
	h, name := &r.header, n.text("the field name")
	if containsFold(protectedFields, name) || !r.spend(len(h.fields), workPerString) {
		return
	}
	fields := slices.Clone(h.fields)
	for _, i := range indexed(n, r.find(fields, name)) {
		f := fields[i]
		if !r.spend(len(f.Raw), workPerByte) || n.has("the keys") && !r.match(n, f.decoded()) {
			continue
		}
		fields[i].Name, h.deletedBytes = "", h.deletedBytes+len(f.Raw)
		change := mime.HeaderChange{Name: name}
		if n.has("the keys") || n.has(":index") {
			change.Nth = f.nth
		}
		if f.nth > 0 && !slices.Contains(h.deleted, change) {
			h.deleted = append(slices.Clip(h.deleted), change)
		}
		if len(h.deleted) > maxDeletedFields {
			r.fail(i18n.New("sieve.too-many-deleted-fields", "more than %d deleted fields", maxDeletedFields))
		}
	}
	h.fields = slices.DeleteFunc(fields, func(f field) bool { return f.Name == "" })
}
