package colleagues

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lookalike"
	"github.com/quorumail/quorumail/internal/plaintext"
)

const (
	// maxNameBytes and maxNameWords bound the work for a name. They exceed what a screen shows.
	maxNameBytes = 1000
	maxNameWords = 24
	// A name of fewer than minInnerWords is often a part of somebody else's, as Minh Anh is of Lê Minh Anh.
	minInnerWords = 3
	maxInnerWords = 5
)

var titles = words(lookalike.Skeleton("mr mrs ms dr prof ceo cfo coo cto director manager president chairman"))

func nameWords(name string) []string {
	return slices.DeleteFunc(words(lookalike.Skeleton(name)), func(word string) bool { return slices.Contains(titles, word) })
}

// nameKey is the same for "Nguyễn Văn An" and "An Nguyen Van".
func nameKey(words []string) string { return strings.Join(slices.Sorted(slices.Values(words)), " ") }

// SameName reports whether two display names look like the name of one person.
func SameName(a, b string) bool { return nameKey(nameWords(a)) == nameKey(nameWords(b)) }

// IsNamesake reports whether the site has an account with this address and name, in any domain. A
// company with several domains often gives a person an account in each.
func (o *Organization) IsNamesake(name, address string) bool {
	return slices.ContainsFunc(o.site, func(e Entry) bool { return strings.EqualFold(e.Email, address) && SameName(e.Name, name) })
}

// NamedBy returns the entry whose name a display name shows: in any order of words, with a title or
// a remark, or in look-alike letters. A display name that contains an address of the organization
// names that address.
func (o *Organization) NamedBy(name string) (Entry, bool) {
	name = plaintext.Truncate(name, maxNameBytes)
	if e, found := o.addressIn(name); found {
		return e, true
	}
	for _, candidate := range namesIn(name) {
		if e, found := o.byName[nameKey(candidate)]; found {
			return e, true
		}
	}
	return Entry{}, false
}

func (o *Organization) addressIn(name string) (Entry, bool) {
	for _, word := range splitAt(name, ` <>()[]"',;:`) {
		if strings.Contains(word, "@") && o.Owns(DomainOf(word)) {
			return Entry{Name: word, Email: word, Kind: Person}, true
		}
	}
	return Entry{}, false
}

// namesIn returns the word lists that a reader could take for the name in a display name.
func namesIn(name string) [][]string {
	all := nameWords(name)
	names := [][]string{all}
	for _, part := range splitAt(name, "()[]<>|,:/-–—") {
		if words := nameWords(part); len(words) > 1 {
			names = append(names, words)
		}
	}
	all = all[:min(len(all), maxNameWords)]
	for size := maxInnerWords; size >= minInnerWords; size-- {
		for start := 0; start+size <= len(all); start++ {
			names = append(names, all[start:start+size])
		}
	}
	// After a right-to-left override, letters are displayed in reverse.
	if _, overridden, found := strings.Cut(name, "\u202e"); found {
		letters := []rune(overridden)
		slices.Reverse(letters)
		names = append(names, nameWords(string(letters)))
	}
	return names
}

func splitAt(text, separators string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(separators, r) })
}

// HasPersonalName reports whether the entry's name is unlikely to be used elsewhere by chance. Every
// company has a "Support" and a "Sales team".
func (e Entry) HasPersonalName() bool { return e.Kind == Person && len(words(e.Name)) > 1 }
