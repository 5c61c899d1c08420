package colleagues

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/quorumail/quorumail/internal/lookalike"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Entry is an account or a group.
type Entry struct {
	Name  string `json:"name"` // may be empty
	Email string `json:"email"`
	Kind  Kind   `json:"kind"`
}

// Kind says what an Entry is.
type Kind string

// The kinds of entries.
const (
	Person        Kind = "person"
	Group         Kind = "group"
	SharedMailbox Kind = "shared"
)

// Organization is the part of the directory that a user may see. It never changes.
type Organization struct {
	domains   []string // in ASCII
	hosted    []string // all domains of the site, in ASCII
	entries   []listed // sorted by name
	site      []Entry  // all entries of the site; shared with other organizations
	byAddress map[string]Entry
	byName    map[string]Entry           // by nameKey; one of several namesakes
	directory func() *contacts.Directory // built on first use
}

type listed struct {
	Entry
	words string // of the name and the local part, each after a space
}

// NewOrganization returns the organization with the given domains, on a site with the domains in
// hosted and the given entries.
func NewOrganization(domains, hosted []string, entries []Entry) *Organization {
	o := &Organization{site: entries, byAddress: map[string]Entry{}, byName: map[string]Entry{}}
	o.directory = sync.OnceValue(o.newDirectory)
	for _, domain := range domains {
		o.domains = append(o.domains, DomainOf(domain))
	}
	for _, domain := range hosted {
		o.hosted = append(o.hosted, DomainOf(domain))
	}
	for _, e := range entries {
		if !slices.Contains(domains, smtp.DomainOf(e.Email)) {
			continue
		}
		local := strings.TrimSuffix(e.Email, smtp.DomainOf(e.Email))
		o.entries = append(o.entries, listed{e, searchWords(e.Name + " " + local)})
		o.byAddress[e.Email] = e
		if key := nameKey(nameWords(e.Name)); key != "" && o.byName[key].Kind != Person {
			o.byName[key] = e
		}
	}
	slices.SortFunc(o.entries, func(a, b listed) int { return cmp.Compare(a.words, b.words) })
	return o
}

// DomainOf returns the domain of an address in lower-case ASCII, or the domain itself if there is
// no local part. A malformed domain is only put in lower case.
func DomainOf(address string) string {
	domain := strings.TrimSuffix(smtp.DomainOf(address), ".")
	if ascii, err := smtp.ASCIIDomain(domain); err == nil {
		domain = ascii
	}
	return strings.ToLower(domain)
}

func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) })
}

func searchWords(text string) string { return " " + strings.Join(words(mime.FoldText(text)), " ") }

// Search returns up to limit entries that have, for each word of text, a word that begins with it.
// Case and diacritics are ignored. Entries that have the whole words come first, so that "an" finds
// An before Anh. The domain counts only after an @, because all entries share it.
func (o *Organization) Search(text string, limit int) []Entry {
	text, domain, _ := strings.Cut(text, "@")
	domain = strings.ToLower(strings.TrimSpace(domain))
	var prefixes []string
	for term := range strings.FieldsSeq(text) {
		if prefix := searchWords(term); prefix != " " {
			prefixes = append(prefixes, prefix)
		}
	}
	whole, partial := []Entry{}, []Entry{}
	for _, e := range o.entries {
		if len(whole) == limit || len(prefixes) == 0 {
			break
		}
		switch {
		case !e.hasAll(prefixes, "") || !strings.HasPrefix(smtp.DomainOf(e.Email), domain):
		case e.hasAll(prefixes, " "):
			whole = append(whole, e.Entry)
		case len(partial) < limit:
			partial = append(partial, e.Entry)
		}
	}
	return append(whole, partial[:min(len(partial), limit-len(whole))]...)
}

func (e listed) hasAll(prefixes []string, end string) bool {
	return !slices.ContainsFunc(prefixes, func(prefix string) bool { return !strings.Contains(e.words+end, prefix+end) })
}

// Find returns the entry with an address.
func (o *Organization) Find(address string) (Entry, bool) {
	a, err := smtp.ParseAddress(address)
	e, found := o.byAddress[a.Canonical()]
	return e, found && err == nil
}

// Owns reports whether a domain in ASCII is one of the organization's, or a subdomain that the site
// does not host for somebody else.
func (o *Organization) Owns(domain string) bool {
	for ; domain != ""; _, domain, _ = strings.Cut(domain, ".") {
		if slices.Contains(o.hosted, domain) {
			return slices.Contains(o.domains, domain)
		}
	}
	return false
}

// Hosts reports whether a domain in ASCII is one of the site's, even if the user may not see it.
func (o *Organization) Hosts(domain string) bool { return slices.Contains(o.hosted, domain) }

// ImitatedBy returns the organization's domain that a domain in ASCII looks like, or "". The site's
// other domains were added by its administrators, so they imitate nothing.
func (o *Organization) ImitatedBy(domain string) string {
	if o.Owns(domain) || o.Hosts(domain) {
		return ""
	}
	for _, ours := range o.domains {
		if lookalike.Domain(domain, ours) {
			return ours
		}
	}
	return ""
}
