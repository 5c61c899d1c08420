package dit

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/ldap"
)

// Tree is what one kind of reader sees.
type Tree struct {
	root    *Entry
	entries []*Entry // by path
}

// maxWork bounds the comparisons of one search: enough for a filter of some hundred terms over 10,000 entries.
const maxWork = 20_000_000

// Search lists the entries that match, parents first. Below the empty base are all domains, so a program that is given no base finds everybody.
func (t *Tree) Search(s ldap.Search) ([]*Entry, error) {
	base, err := t.find(s.Base)
	if err != nil {
		return nil, err
	}
	candidates := []*Entry{base}
	if s.Scope != ldap.BaseObject && base != subschema {
		candidates = t.entries[t.position(base.path):t.position(base.path+"\xff")]
	}
	var m matcher
	matches := m.compile(s.Filter)
	var found []*Entry
	for _, e := range candidates {
		if inScope(e, base, s.Scope) && matches(e) == yes {
			found = append(found, e)
		}
		if m.work > maxWork {
			return nil, ldap.Refuse(ldap.AdminLimitExceeded, "Search is too expensive: use a filter with fewer terms")
		}
	}
	return found, nil
}

// inScope is asked of the entries in base's subtree.
func inScope(e, base *Entry, scope ldap.Scope) bool {
	switch {
	case scope == ldap.SingleLevel && len(base.name) == 0:
		return e.name[0].Type == "dc"
	case scope == ldap.SingleLevel:
		return len(e.name) == len(base.name)+1
	case scope == ldap.Subordinates:
		return e != base
	}
	return true
}

// Compare tells whether an entry has a value (RFC 4511 §4.10).
func (t *Tree) Compare(c ldap.Compare) (bool, error) {
	e, err := t.find(c.Entry)
	of := typeOf(c.Attribute)
	switch {
	case err != nil:
		return false, err
	case of == nil:
		return false, ldap.Refuse(ldap.UndefinedAttributeType, "Unknown attribute %.100q", c.Attribute)
	case of.name == "userPassword":
		return false, ldap.Refuse(ldap.UnwillingToPerform, "Passwords cannot be compared: bind as the user")
	case e.get(of) == nil:
		return false, ldap.Refuse(ldap.NoSuchAttribute, "The entry has no %s", of.name)
	case of.normalize(c.Value) == "":
		return false, ldap.Refuse(ldap.InvalidAttributeSyntax, "Invalid value for %s", of.name)
	}
	return slices.Contains(e.get(of).keys, of.normalize(c.Value)), nil
}

func (t *Tree) find(name string) (*Entry, error) {
	dn, err := ldap.ParseDN(name)
	if err != nil {
		return nil, err
	}
	path := pathOf(dn)
	if e := t.at(path); e != nil {
		return e, nil
	}
	for t.at(path) == nil {
		path = path[:strings.LastIndexByte(path[:len(path)-1], 0)+1]
	}
	return nil, &ldap.Result{Code: ldap.NoSuchObject, MatchedDN: t.at(path).DN, Text: "No such entry; use an empty base DN to search all entries that you can access"}
}

// at is nil where no entry has the path.
func (t *Tree) at(path string) *Entry {
	switch i := t.position(path); {
	case path == "":
		return t.root
	case path == subschema.path:
		return subschema
	case i < len(t.entries) && t.entries[i].path == path:
		return t.entries[i]
	}
	return nil
}

// position is that of the first entry that does not sort before path.
func (t *Tree) position(path string) int {
	i, _ := slices.BinarySearchFunc(t.entries, path, func(e *Entry, path string) int { return strings.Compare(e.path, path) })
	return i
}
