package contacts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// maxNameWords bounds the work of keepNameParts.
const maxNameWords = 30

// keepNameParts completes a name that was replaced by only its full text, as the webmail does, if
// the card is from a CardDAV client. Phones show and sort by the parts of a name.
func (s *cardSetter) keepNameParts(old, card jmap.Object) error {
	before, name := object(old["name"]), object(card["name"])
	if card["kind"] == "group" || len(name) != 1 || name["full"] == nil || before["components"] == nil || name["full"] == before["full"] {
		return nil
	}
	e, err := s.entry(text(card["id"]))
	if e.Version == "" {
		return err
	}
	if components := fitComponents(items(before["components"]), text(before["full"]), text(name["full"])); components != nil {
		name["components"] = components
	}
	params := maps.Clone(object(before["vCardParams"]))
	if delete(params, "sort-as"); len(params) > 0 {
		name["vCardParams"] = params
	}
	return nil
}

// fieldOrder is the order of the fields of N. Components in another order would need a JSPROP.
var fieldOrder = []string{"surname", "given", "given2", "title", "credential", "surname2", "generation"}

// fitComponents keeps the components that are still in the full name, and those that never were. The
// new words replace a component that is gone. If none is, they extend the first or the last one, or
// become a middle name. It returns nil if the names are too different for that.
func fitComponents(components []any, oldFull, newFull string) (fitted []any) {
	oldWords, words := nameWords(oldFull), nameWords(newFull)
	if max(len(oldWords), len(words), len(components)) > maxNameWords {
		return nil
	}
	goneKind, keptAt := "", map[int]jmap.Object{}
	for _, item := range components {
		c := maps.Clone(object(item))
		part := nameWords(text(c["value"]))
		if at := indexOfWords(words, part); at >= 0 {
			clear(words[at : at+len(part)])
			fitted, keptAt[at] = append(fitted, c), c
		} else if oldFull != "" && indexOfWords(oldWords, part) < 0 {
			fitted = append(fitted, c)
		} else if goneKind == "" || c["kind"] == "given" {
			goneKind = text(c["kind"])
		}
	}
	added, places := strings.TrimSpace(strings.Join(words, " ")), slices.Sorted(maps.Keys(keptAt))
	switch {
	case len(places) == 0 || strings.Contains(added, "  "): // two spaces: a kept part is between new words
		return nil
	case added == "":
	case goneKind == "" && words[0] != "":
		first := keptAt[places[0]]
		first["value"] = added + " " + text(first["value"])
	case goneKind == "" && words[len(words)-1] != "":
		last := keptAt[places[len(places)-1]]
		last["value"] = text(last["value"]) + " " + added
	default:
		fitted = append(fitted, jmap.Object{"kind": cmp.Or(goneKind, "given2"), "value": added})
	}
	rank := func(c any) int { return slices.Index(fieldOrder, text(object(c)["kind"])) }
	slices.SortStableFunc(fitted, func(a, b any) int { return rank(a) - rank(b) })
	return fitted
}

func nameWords(name string) []string { return strings.Fields(strings.ReplaceAll(name, ",", " ")) }

func indexOfWords(words, part []string) int {
	for at := 0; len(part) > 0 && at+len(part) <= len(words); at++ {
		if slices.Equal(words[at:at+len(part)], part) {
			return at
		}
	}
	return -1
}
