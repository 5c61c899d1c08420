package input

import (
	"slices"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

const quoted = `"(?:\\.|[^"\\\n])*"`

var (
	// An entry ends at a separator or after "<address>". Outlook does not quote the comma in
	// "Le, Lan <lan@example.org>", so capitalized words before such a comma belong to the entry.
	entryForm = lazy.Regexp(` *\p{Lu}[\pL\pM '’-]*, *\pL[^,;\t\n<>@"]*<[^<>\n]*>|(?:` + quoted + `|\([^()@\n]*\)|[^,;\t\n>])+>?|>`)
	wordForm  = lazy.Regexp(`<[^<>]*>|(?:` + quoted + `|[^\s\pZ<])+|<`)
	scheme    = lazy.Regexp(`^(?i:mailto|smtp):`)
	// addressForm only tells an address from other text. smtp.ParseAddress has the exact rules.
	addressForm = lazy.Regexp(`^(?:` + quoted + `|[^\s\pZ\pC\x{FFFD}@<>()\[\],;:"\\]+)@(?:[\pL\pM\pN_-]+(?:\.[\pL\pM\pN_-]+)*|\[[\w:.]+\])$`)
	x500Name    = lazy.Regexp(`(?i)^(?:x500:|ex:)?/o=|/cn=|^imceaex-`)
	// addressPart matches what remains of an address whose "@" was lost, or that a space has split.
	addressPart = lazy.Regexp(`[@＠<>]|\.[a-z]{2}|^\.`)
	introducer  = lazy.Regexp(`(?:\p{Lu}\S* \p{Lu}\S*|["/:]|(?:^| )-)$`)
)

// SplitAddresses splits a list at commas, semicolons and white space, and removes display names and
// "mailto:". All other words stay, such as "anyone" or "@example.org", for the caller to accept or refuse.
func SplitAddresses(text string) (items []string) {
	for _, entry := range entryForm().FindAllString(text, -1) {
		for _, word := range wordsOf(entry) {
			items = append(items, unwrap(word))
		}
	}
	return items
}

// BareAddress is SplitAddresses for one item. Text with more or fewer is returned as it is.
func BareAddress(text string) string {
	if items := SplitAddresses(text); len(items) == 1 {
		return items[0]
	}
	return text
}

// Addresses reads a list that holds only addresses and their owners' names. It returns the addresses
// of all entries that it understands, and an error that quotes the first other entry.
func Addresses(text string) (addresses []string, err error) {
	for _, entry := range entryForm().FindAllString(text, -1) {
		if found, ok := addressesIn(wordsOf(entry)); ok {
			addresses = append(addresses, found...)
		} else if err == nil {
			err = NotAnAddress(entry)
		}
	}
	return addresses, err
}

// NotAnAddress returns the error for a text that should have been an address.
func NotAnAddress(text string) error {
	return i18n.Errorf(nil, "input.not-an-address", "%.100q is not an email address: write an@example.org or An <an@example.org>", Trim(text))
}

// IsX500 reports whether text is Exchange's internal name of a recipient, to which no mail can be sent.
func IsX500(text string) bool { return x500Name().MatchString(text) }

// MayBeAddress reports whether text could be an address or a mistyped one, and must not be dropped as a name.
func MayBeAddress(text string) bool { return addressPart().MatchString(text) }

// Trim removes white space from both ends, and the invisible characters that come along when text is pasted.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// wordsOf returns the words of an entry, without the display name before an address in brackets.
func wordsOf(entry string) []string {
	words := wordForm().FindAllString(Trim(entry), -1)
	last := len(words) - 1
	if last < 1 {
		return words
	}
	address := unwrap(words[last])
	bracketed := address != words[last] && strings.ContainsAny(words[last][:1], "<([")
	if !bracketed || words[last][0] != '<' && strings.Contains(strings.Join(words[:last], ""), "@") {
		return words
	}
	isName := func(word string) bool {
		return !strings.ContainsAny(word, "@<") && word[0] != '#' || encloses(word, `""`) || strings.EqualFold(unwrap(word), address)
	}
	first := last
	for first > 0 && isName(words[first-1]) {
		first--
	}
	if first == last && words[last][0] == '<' { // "a@example.org <b@example.org>" could be one address or two
		return []string{Trim(entry)}
	}
	return slices.Delete(words, first, last)
}

func encloses(word, pair string) bool {
	return len(word) > 2 && word[0] == pair[0] && word[len(word)-1] == pair[1]
}

// unwrap removes the brackets, quotation marks and scheme around an address.
func unwrap(word string) string {
	word = Trim(word)
	for _, pair := range []string{"<>", "()", "[]", `""`, "''"} {
		if encloses(word, pair) && (pair == "<>" || strings.Contains(word, "@")) {
			word = Trim(word[1 : len(word)-1])
		}
	}
	return scheme().ReplaceAllString(word, "")
}

// addressesIn returns the addresses among words, and whether the other words are plainly names.
func addressesIn(words []string) (found []string, ok bool) {
	var name []string
	for _, word := range words {
		switch address := unwrap(word); {
		case !addressForm().MatchString(address):
			if MayBeAddress(word) || len(found) > 0 && !MayBeAddress(domainOf(found[len(found)-1])) { // "an@example org"
				return nil, false
			}
			name = append(name, word)
		case IsX500(address),
			len(found) > 0 && word[0] == '(', // a remark about the address before it
			word[0] != '<' && (strings.ContainsAny(address[:1], "#/'") || strings.Contains(address, "|")), // a comment, or two cells
			len(name) > 0 && !introducer().MatchString(strings.Join(name, " ")):                           // "an nguyen@example.org"
			return nil, false
		default:
			found, name = append(found, address), nil
		}
	}
	return found, len(words) == 0 || len(found) > 0 && !strings.HasPrefix(words[0], "#") && words[0] != "//"
}

func domainOf(address string) string {
	return strings.ToLower(address[strings.LastIndexByte(address, '@')+1:])
}
