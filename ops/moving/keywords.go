package moving

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
)

// storedKeywords returns the keywords with which a message is stored. It reports each keyword
// that has to be renamed or dropped.
func (im *importing) storedKeywords(it *Item) []string {
	var renamed []string
	for _, k := range it.Keywords {
		atom := keywordAtom(k)
		if atom != k && len(atom) <= store.MaxKeywordBytes {
			im.reportOnce(Problem{Where: fmt.Sprintf("keyword %q", k), Note: true,
				Reason: fmt.Sprintf("stored as %q, because IMAP does not allow some of its characters", atom)})
		}
		renamed = append(renamed, atom)
	}
	stored := keywords(renamed)
	for i, k := range renamed {
		if k != "" && !containsFold(stored, k) {
			im.reportOnce(Problem{Where: fmt.Sprintf("keyword %q", it.Keywords[i]), Doubtful: true,
				Reason: fmt.Sprintf("dropped, because a message can have at most %d keywords of %d bytes each",
					store.MaxKeywords, store.MaxKeywordBytes)})
		}
	}
	return stored
}

// keywordAtom converts a tag to a valid keyword. As in Thunderbird, special characters become
// underscores, and non-ASCII text becomes modified UTF-7.
func keywordAtom(tag string) string {
	atom := strings.Map(func(r rune) rune {
		if r < 0x80 && invalidInKeyword(r) {
			return '_'
		}
		return r
	}, tag)
	if strings.ContainsFunc(atom, invalidInKeyword) {
		return imap.EncodeMailbox(atom)
	}
	return atom
}

// invalidInKeyword follows RFC 9051 §9, flag-keyword.
func invalidInKeyword(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`(){%*"\]`, r) }

// keywords returns the distinct valid keywords, up to the limit for one message.
func keywords(in []string) (out []string) {
	for _, k := range in {
		valid := k != "" && len(k) <= store.MaxKeywordBytes && !strings.ContainsFunc(k, invalidInKeyword)
		if valid && len(out) < store.MaxKeywords && !containsFold(out, k) {
			out = append(out, k)
		}
	}
	return out
}

func containsFold(list []string, s string) bool {
	return slices.ContainsFunc(list, func(have string) bool { return strings.EqualFold(have, s) })
}
