package contacts

import (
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
	if len(name) != 1 || name["full"] == nil || before["components"] == nil || name["full"] == before["full"] {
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

// fitComponents keeps the components that are still in the full name, and those that never were. The
// new words replace the first component that is gone, or else become a middle name. It returns nil
// if the names are too different for that.
func fitComponents(components []any, oldFull, newFull string) (fitted []any) {
	oldWords, words := nameWords(oldFull), nameWords(newFull)
	if max(len(oldWords), len(words), len(components)) > maxNameWords {
		return nil
	}
	newKind, kept := "", 0
	for _, c := range components {
		part := nameWords(text(object(c)["value"]))
		if at := indexOfWords(words, part); at >= 0 {
			clear(words[at : at+len(part)])
			fitted, kept = append(fitted, c), kept+1
		} else if oldFull != "" && indexOfWords(oldWords, part) < 0 {
			fitted = append(fitted, c)
		} else if kind := text(object(c)["kind"]); newKind == "" || kind == "given" {
			newKind = kind
		}
	}
	added := strings.TrimSpace(strings.Join(words, " "))
	switch {
	case kept == 0 || strings.Contains(added, "  "): // two spaces: a kept part is between new words
		return nil
	case added == "":
		return fitted
	case newKind == "":
		newKind = "given2"
	}
	return append(fitted, jmap.Object{"kind": newKind, "value": added})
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
