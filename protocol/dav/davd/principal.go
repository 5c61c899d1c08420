package davd

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/dav"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

const (
	maxSearchTerms = 20
	// maxCandidates bounds the principals that one term finds, and maxPrincipals those of an answer.
	maxCandidates = 2000
	maxPrincipals = 200
)

func principalAt(address string) location { return location{area: principalArea, owner: address} }

func ownHref(area, collection string) func(*request, *resource) ([]string, error) {
	return func(q *request, _ *resource) ([]string, error) { return []string{q.own(area, collection).href()}, nil }
}

func ownerHref(q *request, r *resource) ([]string, error) {
	address := q.home.Account.Address
	if r.party != nil {
		address = r.party.Address
	} else if r.calendar != nil {
		address = r.calendar.OwnerAccount.Address
	}
	return []string{principalAt(address).href()}, nil
}

func mailAddresses(q *request, r *resource) (list []string, err error) {
	if list = []string{r.party.Address}; r.is(selfKind) {
		list, err = q.home.Addresses()
	}
	for i, address := range list {
		list[i] = "mailto:" + address
	}
	return list, err
}

func emailAddress(_ *request, r *resource) (dav.XML, error) {
	return dav.CalendarServer.Name("email-address").With(dav.Text(r.party.Address)), nil
}

func groups(q *request, r *resource) (hrefs []string, err error) {
	addresses, err := q.view.GroupsOf(r.party.Address)
	for _, address := range addresses {
		if group, err := q.findPrincipal(principalAt(address)); err == nil && group.is(colleagueKind) {
			hrefs = append(hrefs, group.href())
		} else if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
	}
	return hrefs, err
}

// userType is a CUTYPE (RFC 6638 §2.4.2).
func userType(_ *request, r *resource) (dav.XML, error) {
	switch who := r.party; {
	case who.Account == nil:
		return "GROUP", nil
	case who.Resource == nil:
		return "INDIVIDUAL", nil
	case who.Resource.Equipment:
		return "RESOURCE", nil
	}
	return "ROOM", nil
}

// privileges lists aggregate privileges together with their parts (RFC 3744 §5.4). A calendar that
// is read-only lacks write-properties, although its name and color can be changed, because clients
// take any write privilege for permission to edit events.
func privileges(q *request, r *resource) (value dav.XML, _ error) {
	names := []dav.Name{d.Name("read"), d.Name("read-current-user-privilege-set")}
	add := func(ns dav.Namespace, locals ...string) {
		for _, local := range locals {
			names = append(names, ns.Name(local))
		}
	}
	if r.calendar != nil {
		add(cal, "read-free-busy")
	}
	switch {
	case r.is(outboxKind):
		add(cal, "schedule-send", "schedule-send-invite", "schedule-send-reply", "schedule-send-freebusy")
	case r.is(inboxKind):
		add(d, "unbind", "write-properties")
		add(cal, "schedule-deliver", "schedule-deliver-invite", "schedule-deliver-reply", "schedule-query-freebusy")
	case r.isWritable():
		add(d, "write", "write-properties", "write-content", "bind", "unbind")
	}
	for _, name := range names {
		value += d.Name("privilege").With(name.With())
	}
	return value, nil
}

func (r *resource) isWritable() bool {
	if r.calendar != nil {
		return r.calendar.Level >= calstore.ReadWrite && r.calendar.ID != calstore.InboxID && (r.entry == nil || !r.calendar.Masks(r.entry))
	}
	return r.is(homeKinds) || r.book != nil && !r.book.ReadOnly
}

// searchable are the properties in which a search looks. They are searched together, as the webmail
// searches the directory: by the beginnings of words, ignoring case and diacritics.
var searchable = []dav.Name{displayName, cal.Name("calendar-user-address-set"), dav.CalendarServer.Name("email-address-set")}

// listSearchable answers principal-search-property-set (RFC 3744 §9.5).
func (q *request) listSearchable(*resource, *dav.Element) error {
	var list []dav.XML
	for _, name := range searchable {
		description := `<D:description xml:lang="en">` + dav.Text(name.Local) + `</D:description>`
		list = append(list, d.Name("principal-search-property").With(d.Name("prop").With(name.With()), description))
	}
	dav.Send(q.w, http.StatusOK, d.Name("principal-search-property-set").Document(list...))
	return nil
}

// matchPrincipal answers principal-match for DAV:self (RFC 3744 §9.3), by which older clients find
// the user's principal.
func (q *request) matchPrincipal(_ *resource, report *dav.Element) error {
	if report.Child(d.Name("self")) == nil {
		return dav.Forbidden(d.Name("supported-report"), "principal-match is supported only with self")
	}
	return q.listPrincipals(report, []string{q.home.Account.Address})
}

// searchPrincipals answers principal-property-search (RFC 3744 §9.4).
func (q *request) searchPrincipals(_ *resource, report *dav.Element) error {
	terms := report.All(d.Name("property-search"))
	if len(terms) > maxSearchTerms {
		return dav.BadRequest("a search can have at most %d terms", maxSearchTerms)
	} else if len(terms) == 0 {
		return q.listPrincipals(report, []string{q.home.Account.Address})
	}
	var found []string
	matched := map[string]int{}
	for _, term := range terms {
		addresses, err := q.searchTerm(term)
		if err != nil {
			return err
		}
		for _, address := range addresses {
			if matched[address]++; matched[address] == 1 {
				found = append(found, address)
			}
		}
	}
	if report.Attribute("test") != "anyof" { // Apple's extension
		found = slices.DeleteFunc(found, func(address string) bool { return matched[address] < len(terms) })
	}
	return q.listPrincipals(report, found)
}

// searchTerm finds nobody by a property that is not searchable.
func (q *request) searchTerm(term *dav.Element) ([]string, error) {
	wanted, match := term.Child(d.Name("prop")), term.Child(d.Name("match")).Text()
	if len(match) > 320 || !slices.ContainsFunc(searchable, func(name dav.Name) bool { return wanted.Child(name) != nil }) {
		return nil, nil
	}
	return q.Search(q.home.Account.Address, strings.TrimPrefix(match, "mailto:"), maxCandidates)
}

func (q *request) listPrincipals(report *dav.Element, addresses []string) error {
	l, err := q.newListing(report)
	if err != nil {
		return err
	}
	for _, address := range addresses[:min(len(addresses), maxPrincipals)] {
		r, err := q.findPrincipal(principalAt(address))
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return err
		}
		if err := l.add(r); err != nil {
			return err
		}
	}
	if len(addresses) > maxPrincipals {
		l.Truncate(q.at.href())
	}
	return l.Close("")
}
