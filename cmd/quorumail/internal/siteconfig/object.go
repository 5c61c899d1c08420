package siteconfig

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/store"
)

// An object is a domain, an account, a rule and so on, in the file or on the site.
type object struct {
	kind   *kind
	key    string
	values map[string][]string // by field: normalized, sorted, and empty for the default

	keySuffix string  // the end of key that comes from further key fields
	holds     *object // of a holder: its room or mailing list

	// Only in the file:
	line       int
	fieldLines map[string]int
	valueLines map[string]int
	invalid    bool // a problem was reported, and further checks would only repeat it

	// Only on the site:
	owner         string   // what manages it instead of the file, such as "SCIM"
	keep          string   // why it is never removed
	omitted       string   // why it is neither exported nor removed
	usedBytes     int64    // of an account
	onOldServer   bool     // of an account: split delivery relays its mail
	position      uint32   // of a rule
	legacy        bool     // of a rule
	folderMembers []string // of a shared mailbox: grantees whose rights the file cannot express
}

func (o *object) String() string { return o.kind.noun + " " + o.key }

// list returns the values of a field. A nil object has none.
func (o *object) list(name string) []string {
	if o == nil {
		return nil
	}
	return o.values[name]
}

// text returns the value of a scalar field, or "" for the default.
func (o *object) text(name string) string { return strings.Join(o.list(name), ", ") }

func (o *object) is(name string) bool { return o.text(name) == "true" }

// number returns a quota or a limit as the admin API expects it.
func (o *object) number(name string) int64 {
	if o.text(name) == "none" {
		return store.Unlimited
	}
	n, _ := input.Size(o.text(name)) // 0 for the default; other values were validated
	return n
}

// targets returns the recipients of an alias, a group or a catch-all.
func (o *object) targets() []string {
	for _, f := range o.kind.fields {
		if f.reference {
			return o.list(f.name)
		}
	}
	return nil
}

func (f field) trim(value string) string {
	if f.described.Format == resource.Lines {
		return value
	}
	return strings.TrimSpace(value)
}

// put stores normalized values.
func (o *object) put(f field, values []string) {
	values = slices.DeleteFunc(values, func(v string) bool { return v == f.fallback || v == "" })
	slices.Sort(values)
	o.values[f.name] = slices.Compact(values)
}

// with adds values that the site has returned. It keeps values that only another version accepts.
func (o *object) with(name string, values ...string) *object {
	f, _ := o.kind.field(name)
	list := o.list(name)
	for _, v := range values {
		if normalized, err := f.normalize(f.trim(v)); err == nil {
			v = normalized
		}
		list = append(list, v)
	}
	o.put(f, list)
	return o
}

// A collection holds objects in their order, and finds them by key.
type collection struct {
	sections map[*kind][]*object
	index    map[objectID]*object
}

type objectID struct {
	namespace *kind
	key       string
}

func idOf(k *kind, key string) objectID {
	if slices.Contains(addressKinds, k) {
		k = accounts
	}
	return objectID{k, key}
}

func newCollection() collection {
	return collection{map[*kind][]*object{}, map[objectID]*object{}}
}

func (c collection) add(o *object) {
	c.sections[o.kind] = append(c.sections[o.kind], o)
	c.index[idOf(o.kind, o.key)] = o
}

// find returns an object or nil. For an address, the object can be of any of the addressKinds.
func (c collection) find(k *kind, key string) *object { return c.index[idOf(k, key)] }

// has reports whether a section is present, even if it is empty.
func (c collection) has(k *kind) bool {
	_, ok := c.sections[k]
	return ok
}

func (c collection) of(kinds ...*kind) (list []*object) {
	for _, k := range kinds {
		list = append(list, c.sections[k]...)
	}
	return list
}

// without returns the values of a that the sorted list b lacks.
func without(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(v string) bool {
		_, found := slices.BinarySearch(b, v)
		return found
	})
}
