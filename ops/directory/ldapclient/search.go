package ldapclient

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

const (
	// maxEntries bounds the entries of one search and the values of one attribute. An answer with more counts as cut.
	maxEntries = 200_000
	// readTimeout bounds reading a whole directory from one server. Each page has pageTimeouts times Config.Timeout.
	readTimeout  = 5 * time.Minute
	pageTimeouts = 5
)

// Listing is what a directory holds, as one server told it.
type Listing struct {
	People   []Person
	Groups   []Group
	Contacts []Person
	Cut      error // why it is not all; nil: it is
}

// Read lists all people, groups and contacts. With an error come the people that it got before.
func (c *Client) Read(ctx context.Context) (all Listing, err error) {
	err = c.askAny(ctx, readTimeout, func(ctx context.Context, l *conn) (err error) {
		all, err = c.list(ctx, l)
		if errors.Is(err, errCut) {
			all.Cut, err = err, nil
		}
		return err
	})
	return all, err
}

func (c *Client) list(ctx context.Context, l *conn) (all Listing, _ error) {
	netBIOS, err := c.netBIOSNames(ctx, l)
	if err != nil {
		return all, err
	}
	all.People, err = c.people(ctx, l, c.cfg.Schema.UserFilter)
	for i, p := range all.People {
		all.People[i].QualifiedLogins = p.qualifiedLogins(netBIOS)
	}
	if err == nil && c.cfg.Schema.GroupFilter != "" {
		all.Groups, err = c.groups(ctx, l)
	}
	if err == nil && c.cfg.Schema.ContactFilter != "" {
		all.Contacts, err = c.contacts(ctx, l, all.People)
	}
	return all, err
}

// contacts searches the bases of both users and groups. It leaves out entries that the user filter
// has selected.
func (c *Client) contacts(ctx context.Context, l *conn, people []Person) (list []Person, _ error) {
	s, seen := c.cfg.Schema, map[string]bool{}
	for _, p := range people {
		seen[p.DN] = true
	}
	bases := []string{s.BaseDN}
	if s.GroupFilter != "" && s.GroupBaseDN != s.BaseDN {
		bases = append(bases, s.GroupBaseDN)
	}
	for _, base := range bases {
		entries, err := c.search(ctx, l, base, s.ContactFilter, slices.Concat(s.Mail, s.Aliases, s.Name, s.Target))
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if !seen[e.DN] {
				seen[e.DN], list = true, append(list, s.contact(e))
			}
		}
	}
	return list, nil
}

// people returns what it got even with an error.
func (c *Client) people(ctx context.Context, l *conn, filter string) (list []Person, err error) {
	s, now := c.cfg.Schema, time.Now()
	attributes := slices.Concat(s.ID, s.Mail, s.Aliases, s.Login, s.Name, s.Quota, s.Disabled, s.PasswordChanged, s.RecipientType, s.Target,
		revisionAttributes(), profileAttributes(), []string{policyFailures, policyChanged, useDefaults})
	if s.ActiveDirectory {
		attributes = append(attributes, objectSID, primaryGroupID)
	}
	entries, err := c.search(ctx, l, s.BaseDN, filter, attributes)
	for _, e := range entries {
		list = append(list, s.person(e, now))
	}
	return list, err
}

func (c *Client) groups(ctx context.Context, l *conn) ([]Group, error) {
	s := c.cfg.Schema
	attributes := slices.Concat(s.ID, s.Mail, s.Aliases, s.Name, s.Members)
	if s.ActiveDirectory {
		attributes = append(attributes, objectSID)
	}
	entries, err := c.search(ctx, l, s.GroupBaseDN, s.GroupFilter, attributes)
	if err != nil {
		return nil, err
	}
	var list []Group
	for _, e := range entries {
		if err := joinRanges(e, l.entry); err != nil {
			return nil, err
		}
		list = append(list, s.group(e))
	}
	return list, nil
}

// search reads page by page (RFC 2696), and returns what it got even with an error. Referrals beside the results are ignored: Active Directory
// sends some with every search from a domain's root.
func (c *Client) search(ctx context.Context, l *conn, base, filter string, attributes []string) (entries []*ldap.Entry, err error) {
	paging := ldap.NewControlPaging(c.cfg.Schema.PageSize)
	request := ldap.NewSearchRequest(base, ldap.ScopeWholeSubtree, ldap.NeverDerefAliases, maxEntries, 0, false, filter, attributes, []ldap.Control{paging})
	request.EnforceSizeLimit = true
	for len(entries) < maxEntries {
		page, err := c.page(ctx, l, request)
		if page != nil {
			entries = append(entries, page.Entries...)
		}
		if err != nil {
			return entries, fmt.Errorf("search under %s: %w", base, err)
		}
		next, _ := ldap.FindControl(page.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if next == nil || len(next.Cookie) == 0 {
			return entries, nil
		}
		paging.SetCookie(next.Cookie)
	}
	return entries, fmt.Errorf("more than %d entries under %s: %w", maxEntries, base, errCut)
}

func (c *Client) page(ctx context.Context, l *conn, request *ldap.SearchRequest) (page *ldap.SearchResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, pageTimeouts*c.cfg.Timeout)
	defer cancel()
	err = l.within(ctx, func() (err error) {
		page, err = l.ldap.Search(request)
		return explain(err)
	})
	return page, err
}

// entry reads one attribute of one entry. It is empty where the service account may search the entry but not read it.
func (l *conn) entry(dn, attribute string) (*ldap.Entry, error) {
	found, err := l.ldap.Search(ldap.NewSearchRequest(dn, ldap.ScopeBaseObject, ldap.NeverDerefAliases, 1, 0, false, "(objectClass=*)", []string{attribute}, nil))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dn, explain(err))
	}
	if len(found.Entries) == 0 {
		return &ldap.Entry{DN: dn}, nil
	}
	return found.Entries[0], nil
}

// joinRanges fetches the rest of attributes of which Active Directory sent only the first values, as "member;range=0-1499". The last range ends in "*".
func joinRanges(e *ldap.Entry, read func(dn, attribute string) (*ldap.Entry, error)) error {
	for _, a := range e.Attributes {
		name, last := splitRange(a.Name)
		for last != "" && last != "*" {
			cut := fmt.Errorf("%s of %s: %w", name, e.DN, errCut)
			if last != strconv.Itoa(len(a.Values)-1) || len(a.Values) > maxEntries {
				return cut
			}
			more, err := read(e.DN, fmt.Sprintf("%s;range=%d-*", name, len(a.Values)))
			if err != nil {
				return err
			}
			i := slices.IndexFunc(more.Attributes, func(a *ldap.EntryAttribute) bool { return len(a.Values) > 0 })
			if i < 0 {
				return cut
			}
			a.Values = append(a.Values, more.Attributes[i].Values...)
			_, last = splitRange(more.Attributes[i].Name)
		}
		a.Name = name
	}
	return nil
}

func splitRange(description string) (name, last string) {
	name, span, _ := strings.Cut(strings.ToLower(description), ";range=")
	_, last, _ = strings.Cut(span, "-")
	return name, last
}
