package mailindex

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
)

// flagKeywords are JMAP's names for IMAP's flags (RFC 8621 §4.1.1).
var flagKeywords = map[string]store.Flags{"$seen": store.FlagSeen, "$answered": store.FlagAnswered, "$flagged": store.FlagFlagged, "$draft": store.FlagDraft}

// ValidKeyword tells whether JMAP and the store both allow a keyword (RFC 8621 §4.1.1).
func ValidKeyword(k string) bool {
	forbidden := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`(){]%*"\`, r) }
	return k != "" && len(k) <= store.MaxKeywordBytes && !strings.ContainsFunc(k, forbidden)
}

// SplitKeywords takes keywords in lower case apart as the store keeps them.
func SplitKeywords(keywords []string) (flags store.Flags, others []string) {
	for _, k := range keywords {
		if flags |= flagKeywords[k]; flagKeywords[k] == 0 {
			others = append(others, k)
		}
	}
	return flags, others
}

// Keywords are those of an email, with its flags, in lower case and sorted.
func (x *Index) Keywords(e Email) (keywords []string) {
	flags := e.Flags()
	for k, flag := range flagKeywords {
		if flags.Has(flag) {
			keywords = append(keywords, k)
		}
	}
	for i := range e {
		keywords = append(keywords, x.keywords.at(e[i].keywords)...)
	}
	slices.Sort(keywords)
	return slices.Compact(keywords)
}

// KeywordsInUse returns the sorted keywords that any email has, without flags. It stops looking
// when it has found limit keywords.
func (x *Index) KeywordsInUse(limit int) []string {
	seen, found := make([]bool, len(x.keywords.list)+1), map[string]bool{}
	for i := 0; i < len(x.copies) && len(found) < limit; i++ {
		if place := x.copies[i].keywords; !seen[place] {
			seen[place] = true
			for _, k := range x.keywords.at(place) {
				found[k] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// HasKeyword makes a test for one.
func (x *Index) HasKeyword(keyword string) func(Email) bool {
	keyword = strings.ToLower(keyword)
	if flag := flagKeywords[keyword]; flag != 0 {
		return func(e Email) bool { return e.Flags().Has(flag) }
	}
	return func(e Email) bool {
		return slices.ContainsFunc(e, func(c Copy) bool { return slices.Contains(x.keywords.at(c.keywords), keyword) })
	}
}

// keywordSets holds each combination of keywords once, for thousands of messages have the same. An index takes it over from the one before and adds to
// it; readers of that one use only their own, shorter list.
type keywordSets struct {
	list      [][]string
	places    map[string]uint32 // from 1
	sizeBytes int
}

func (s *keywordSets) at(place uint32) []string {
	if place == 0 {
		return nil
	}
	return s.list[place-1]
}

func (s *keywordSets) place(keywords []string) uint32 {
	if len(keywords) == 0 {
		return 0
	}
	name := strings.Join(keywords, " ")
	if place, known := s.places[name]; known {
		return place
	}
	var set []string
	for _, k := range keywords {
		// An IMAP client can set a keyword "$Seen", which is not the flag.
		if lower := strings.ToLower(k); ValidKeyword(k) && flagKeywords[lower] == 0 {
			set = append(set, lower)
		}
	}
	s.list = append(s.list, set)
	s.places[name] = uint32(len(s.list))
	s.sizeBytes += 64 + 2*len(name) + 16*len(set)
	return uint32(len(s.list))
}
