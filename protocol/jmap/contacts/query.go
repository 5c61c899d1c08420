package contacts

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
)

// searched says where in a card each condition on text looks (RFC 9610 §3.3.1). In a path "*" is every entry, and "=x" each of the kind x.
var searched = map[string][]string{
	"name":          {"name/full", "name/components/*/value"},
	"name/given":    {"name/components/=given/value"},
	"name/surname":  {"name/components/=surname/value"},
	"name/surname2": {"name/components/=surname2/value"},
	"nickname":      {"nicknames/*/name"},
	"organization":  {"organizations/*/name"},
	"email":         {"emails/*/address", "emails/*/label"},
	"phone":         {"phones/*/number", "phones/*/label"},
	"onlineService": {"onlineServices/*/service", "onlineServices/*/uri", "onlineServices/*/user", "onlineServices/*/label"},
	"address":       {"addresses/*/full", "addresses/*/components/*/value"},
	"note":          {"notes/*/note"},
}

type cardTest = func(jmap.Object) bool

func condition(name string, raw json.RawMessage) (cardTest, error) {
	var wanted string
	notText := json.Unmarshal(raw, &wanted)
	test, err := conditionOn(name, wanted)
	if test != nil && notText != nil {
		return nil, jmap.InvalidArguments("condition %s must be a string", name)
	}
	return test, err
}

func conditionOn(name, wanted string) (cardTest, error) {
	switch name {
	case "inAddressBook":
		return func(card jmap.Object) bool { return booksOf(card)[wanted] != nil }, nil
	case "hasMember":
		return func(card jmap.Object) bool { return object(card["members"])[wanted] != nil }, nil
	case "uid":
		return func(card jmap.Object) bool { return card["uid"] == wanted }, nil
	case "kind":
		return func(card jmap.Object) bool { return cmp.Or(text(card["kind"]), "individual") == wanted }, nil // RFC 9553 §2.1.4
	case "createdBefore", "createdAfter", "updatedBefore", "updatedAfter":
		if !isTime(wanted) {
			return nil, jmap.InvalidArguments("condition %s must be a time such as 2027-01-31T08:00:00Z", name)
		}
		property, before := strings.CutSuffix(strings.TrimSuffix(name, "After"), "Before")
		return func(card jmap.Object) bool {
			return card[property] != nil && moment(card[property]).Before(moment(wanted)) == before
		}, nil
	case "text":
		everywhere := slices.Concat(slices.Collect(maps.Values(searched))...)
		return containing(wanted, append(everywhere, "titles/*/name", "organizations/*/units/*/name", "links/*/uri", "personalInfo/*/value"))
	}
	if searched[name] == nil {
		return nil, nil
	}
	return containing(wanted, searched[name])
}

const maxTerms = 32

var (
	termSyntax = lazy.Regexp(`"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|(\S+)`)
	escaped    = lazy.Regexp(`\\(["'\\])`)
)

// containing wants each word, and each phrase in quotes, at one of the paths. Case and marks do not count.
func containing(wanted string, paths []string) (cardTest, error) {
	var terms []string
	for _, m := range termSyntax().FindAllStringSubmatch(wanted, maxTerms+1) {
		terms = append(terms, mime.FoldText(escaped().ReplaceAllString(m[1]+m[2], "$1")+m[3]))
	}
	if len(terms) > maxTerms {
		return nil, jmap.Fail("unsupportedFilter", "a condition can have at most %d words", maxTerms)
	}
	return func(card jmap.Object) bool {
		var texts []string
		for _, path := range paths {
			texts = append(texts, mime.FoldText(strings.Join(textsAt(card, path), " ")))
		}
		all := strings.Join(texts, "\n")
		return every(terms, func(term string) bool { return strings.Contains(all, term) })
	}, nil
}

// textsAt are in the same order each time, so that all nodes find the same phrases.
func textsAt(value any, path string) (texts []string) {
	if value == nil {
		return nil
	}
	if path == "" {
		return []string{text(value)}
	}
	step, rest, _ := strings.Cut(path, "/")
	kind, byKind := strings.CutPrefix(step, "=")
	if step != "*" && !byKind {
		return textsAt(object(value)[step], rest)
	}
	for _, item := range items(value) {
		if !byKind || object(item)["kind"] == kind {
			texts = append(texts, textsAt(item, rest)...)
		}
	}
	return texts
}

// sortKeys are those of RFC 9610 §3.3.2.
func sortKeys() map[string]func(jmap.Object) string {
	keys := map[string]func(jmap.Object) string{}
	for _, name := range []string{"created", "updated"} {
		keys[name] = func(card jmap.Object) string { return moment(card[name]).Format("20060102150405.000000000") }
	}
	for _, name := range []string{"name/given", "name/surname", "name/surname2"} {
		keys[name] = func(card jmap.Object) string { return cmp.Or(textsAt(card, searched[name][0])...) }
	}
	return keys
}
