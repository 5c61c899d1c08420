package ldapclient

import (
	"strings"

	"github.com/go-ldap/ldap/v3"
)

// Membership answers who is in the groups of a listing.
type Membership struct {
	people  map[string]*Person   // by DN and by login name
	groups  map[string]*Group    // by DN
	primary map[string][]*Person // by the SID of their primary group
}

// Membership indexes a listing.
func (l Listing) Membership() Membership {
	m := Membership{map[string]*Person{}, map[string]*Group{}, map[string][]*Person{}}
	for i, c := range l.Contacts {
		m.people[memberKey(c.DN)] = &l.Contacts[i]
	}
	for i, p := range l.People {
		for _, login := range p.Logins {
			if !strings.Contains(login, "=") { // or it could pass for another's DN
				m.people[memberKey(login)] = &l.People[i]
			}
		}
		m.people[memberKey(p.DN)] = &l.People[i]
		if p.primaryGroup != "" {
			m.primary[p.primaryGroup] = append(m.primary[p.primaryGroup], &l.People[i])
		}
	}
	for i, g := range l.Groups {
		m.groups[memberKey(g.DN)] = &l.Groups[i]
	}
	return m
}

// Of lists the people of a group and of the groups in it, each once. Groups may contain each other.
func (m Membership) Of(g Group) (people []*Person) {
	seenGroups, seenPeople := map[*Group]bool{}, map[*Person]bool{}
	add := func(p *Person) {
		if p != nil && !seenPeople[p] {
			seenPeople[p], people = true, append(people, p)
		}
	}
	for todo := []*Group{&g}; len(todo) > 0; todo = todo[1:] {
		for _, p := range m.primary[todo[0].sid] {
			add(p)
		}
		for _, member := range todo[0].Members {
			key := memberKey(member)
			add(m.people[key])
			if inner := m.groups[key]; inner != nil && !seenGroups[inner] {
				seenGroups[inner], todo = true, append(todo, inner)
			}
		}
	}
	return people
}

// memberKey is the same for all spellings of a DN.
func memberKey(member string) string {
	member, _, _ = strings.Cut(member, "#'") // RFC 4517 §3.3.21: uniqueMember may end in a number
	if dn, err := ldap.ParseDN(strings.ToLower(member)); err == nil {
		member = dn.String()
	}
	return strings.ToLower(member)
}
