package score

import (
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"github.com/quorumail/quorumail/internal/lookalike"
	"github.com/quorumail/quorumail/protocol/mime"
)

// People are the domains and display names of a site. They do not change once they are made.
type People struct {
	domains    map[string]bool
	skeletons  []string // of the domains
	names      map[string]bool
	registered map[string]bool // the registered domains that the site's domains belong to
}

// NewPeople makes them.
func NewPeople(domains, displayNames []string) *People {
	p := &People{domains: map[string]bool{}, names: map[string]bool{}, registered: map[string]bool{}}
	for _, d := range domains {
		p.domains[asciiDomain(d)] = true
		p.registered[lookalike.Registered(asciiDomain(d))] = true
		p.skeletons = append(p.skeletons, skeleton(d))
	}
	for _, name := range displayNames {
		if key := nameKey(name); strings.Contains(key, " ") { // everybody has a "Support"
			p.names[key] = true
		}
	}
	return p
}

// impersonationSigns tell of a stranger who looks like one of the site's people. Many share a name, so that alone does not make Junk.
func (s *Sample) impersonationSigns(p *People, known, unauthenticated bool) (signs Signs) {
	if p.hasDomain(s.from.Domain) {
		signs.add("OUR_DOMAIN_FORGED", 3.5, unauthenticated)
		return signs
	}
	// One answer to such a domain is what its owner is after, so this counts for known senders, too.
	signs.add("OUR_DOMAIN_IMITATED", 3, p.isImitatedBy(s.from.Domain))
	signs.add("OUR_NAME_USED", 2.5, !known && p.isNamedBy(s.fromName))
	return signs
}

// hasDomain tells whether a domain is the site's or below one.
func (p *People) hasDomain(domain string) bool {
	for ; domain != ""; _, domain, _ = strings.Cut(domain, ".") {
		if p.domains[domain] {
			return true
		}
	}
	return false
}

// isNamedBy tells whether a display name is one of the site's, with or without a title beside it, or has one of its domains in it.
func (p *People) isNamedBy(name string) bool {
	split := func(at string) []string {
		return strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return strings.ContainsRune(at, r) })
	}
	isOurs := func(part string) bool { return p.names[nameKey(part)] }
	return isOurs(name) || slices.ContainsFunc(split("()[]|,-–"), isOurs) || slices.ContainsFunc(split(` @<>()[]"',`), p.hasDomain)
}

// nameKey is the same for "Nguyễn Văn An" and "An Nguyen Van".
func nameKey(name string) string {
	words := wordsOf(confusables.Replace(strings.ToLower(name)))
	slices.Sort(words)
	return strings.Join(words, " ")
}

// minTypoBytes is how long the first label of a domain must be for one that differs by a letter to be no chance.
const minTypoBytes = 6

func (p *People) isImitatedBy(domain string) bool {
	theirs := skeleton(domain)
	return slices.ContainsFunc(p.skeletons, func(ours string) bool {
		return strings.HasSuffix("."+theirs, "."+ours) || strings.HasPrefix(theirs, ours+".") || strings.IndexByte(ours, '.') >= minTypoBytes && lookalike.OneEditApart(ours, theirs)
	})
}

var confusables = strings.NewReplacer("rn", "m", "vv", "w", "0", "o", "1", "l", "\u0430", "a", "\u0435", "e", "\u043e", "o", "\u0440", "p", "\u0441", "c", "\u0445", "x",
	"\u0443", "y", "\u0456", "i", "\u03bf", "o")

// skeleton is the same for domains that look alike.
func skeleton(domain string) string {
	if shown, err := idna.ToUnicode(domain); err == nil {
		domain = shown
	}
	return confusables.Replace(strings.ReplaceAll(mime.FoldText(domain), "-", ""))
}
