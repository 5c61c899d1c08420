package collections

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
)

const (
	startProperties      = `<current-user-principal/>` + collectionProperties
	principalProperties  = `<C:calendar-home-set/><A:addressbook-home-set/><C:schedule-inbox-URL/>`
	collectionProperties = `<resourcetype/><displayname/><owner/><I:calendar-color/><I:calendar-order/><C:calendar-description/><A:addressbook-description/>` +
		`<C:calendar-timezone/><C:schedule-calendar-transp/><C:supported-calendar-component-set/>`
	// maxHomes bounds the homes of a principal. Servers have one of each kind.
	maxHomes = 20
)

// collection is a calendar or address book on the source server.
type collection struct {
	resource
	isDefault bool // the calendar that receives invitations
	isForeign bool // somebody else shares it with the user
}

func (r resource) isCalendar() bool { return r.Type.Calendar != nil }

func (r resource) isCollection() bool { return r.isCalendar() || r.Type.AddressBook != nil }

// self returns the properties of one resource.
func (c *client) self(ctx context.Context, u *url.URL, properties string) (resource, error) {
	list, err := c.query(ctx, "PROPFIND", u, "0", propfind(properties))
	if len(list) == 0 {
		return resource{}, cmp.Or(err, fmt.Errorf("PROPFIND %s: %w: it is empty", u.Redacted(), errNotDAV))
	}
	return list[0], nil
}

// discover returns the collection that the source's URL names, or else all of the user's (RFC 6764
// §6). Calendars and contacts can be separate services, so it follows both well-known URLs.
func (c *client) discover(ctx context.Context) (found []collection, err error) {
	var firstFailure error
	var principals []string
	for i, start := range []*url.URL{c.URL, resolve(c.URL, "/.well-known/caldav"), resolve(c.URL, "/.well-known/carddav")} {
		r, err := c.self(ctx, start, startProperties)
		if err != nil && !isLocalFailure(err) {
			return nil, err
		} else if err != nil {
			firstFailure = cmp.Or(firstFailure, err)
			continue
		}
		if i == 0 && r.isCollection() {
			return []collection{{resource: r}}, nil
		}
		principal := cmp.Or(append(r.urls(r.Principal), r.url)...)
		if slices.Contains(principals, principal.String()) {
			continue
		}
		principals = append(principals, principal.String())
		if found, err = c.addCollections(ctx, found, principal); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(found, collection.isCalendar) && slices.ContainsFunc(found, func(c collection) bool { return !c.isCalendar() }) {
			break
		}
	}
	if principals == nil {
		return nil, errors.Join(errors.New("no CalDAV or CardDAV service was found: give the full URL that the users' calendar apps use"), firstFailure)
	}
	return found, nil
}

// addCollections appends the collections in the homes of a principal, unless they are listed.
func (c *client) addCollections(ctx context.Context, found []collection, principal *url.URL) ([]collection, error) {
	p, err := c.self(ctx, principal, principalProperties)
	if err != nil {
		return nil, err
	}
	homes := append(p.urls(p.CalendarHome), p.urls(p.BookHome)...)
	if homes == nil { // the URL may be that of a home
		homes = []*url.URL{c.URL}
	}
	defaultPath := c.defaultCalendar(ctx, p)
	for _, home := range homes[:min(len(homes), maxHomes)] {
		members, err := c.query(ctx, "PROPFIND", home, "1", propfind(collectionProperties))
		if err != nil && (home != c.URL || !isLocalFailure(err)) {
			return nil, err
		}
		for _, r := range members {
			if !r.isCollection() || slices.ContainsFunc(found, func(other collection) bool { return pathOf(other.url) == pathOf(r.url) }) {
				continue
			}
			isOthers := slices.ContainsFunc(r.urls(r.Owner), func(owner *url.URL) bool { return pathOf(owner) != pathOf(p.url) && pathOf(owner) != pathOf(principal) })
			found = append(found, collection{r, pathOf(r.url) == defaultPath, isOthers || r.Type.Shared != nil})
		}
	}
	return found, nil
}

// defaultCalendar returns the path of the calendar that receives invitations (RFC 6638 §9.2), or "".
// A server that does not tell only causes that calendar to be imported under its own name.
func (c *client) defaultCalendar(ctx context.Context, principal resource) string {
	if inbox := principal.urls(principal.Inbox); inbox != nil {
		if r, err := c.self(ctx, inbox[0], `<C:schedule-default-calendar-URL/>`); err == nil && r.urls(r.Default) != nil {
			return pathOf(r.urls(r.Default)[0])
		}
	}
	return ""
}
