package dit

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"sort"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/protocol/ldap"
)

// Arrange sorts what a search found and cuts out the part that the client wants. The result is to be sent behind those entries.
func Arrange(found []*Entry, s ldap.Search, c ldap.SearchControls) (_ []*Entry, done ldap.Result, _ error) {
	by := order(c.Sort)
	if i := slices.IndexFunc(by, func(k ldap.SortKey) bool { return typeOf(k.Attribute) == nil }); i >= 0 {
		by, done.Controls = nil, []ldap.Control{ldap.SortResponse(ldap.NoSuchAttribute)}
		if c.SortCritical { // RFC 2891 §2
			done.Code, done.Text = ldap.UnavailableCriticalExtension, fmt.Sprintf("Unknown sort attribute %.100q", c.Sort[i].Attribute)
			return nil, done, nil
		}
	} else if by != nil {
		by.sort(found)
		done.Controls = []ldap.Control{ldap.SortResponse(ldap.Success)}
	}
	if c.View != nil {
		if by == nil {
			return nil, done, ldap.Refuse(ldap.SortControlMissing, "A virtual list view requires a sort control")
		}
		target := by.target(found, *c.View)
		done.Controls = append(done.Controls, ldap.ListViewResponse(target+1, len(found)))
		found = found[max(0, target-c.View.Before):min(len(found), target+c.View.After+1)]
	}
	cut := s.SizeLimit > 0 && len(found) > s.SizeLimit
	if cut {
		found = found[:s.SizeLimit]
	}
	if c.Page != nil {
		page, next, err := by.page(found, s, *c.Page)
		if err != nil {
			return nil, done, err
		}
		done.Controls = append(done.Controls, ldap.PageResponse(len(found), next))
		found, cut = page, cut && next == "" && c.Page.Size > 0
	}
	if cut {
		done.Code = ldap.SizeLimitExceeded
	}
	return found, done, nil
}

// order is by its keys, and then by path.
type order []ldap.SortKey

// rank is an entry's value for each key of an order, and its path.
type rank []string

func (o order) rank(e *Entry) rank {
	r := make(rank, 0, len(o)+1)
	for _, key := range o {
		value := string(unicode.MaxRune) // RFC 2891 §2.2: what is missing comes last.
		if a := e.get(typeOf(key.Attribute)); a != nil {
			value = slices.Min(a.keys)
		}
		r = append(r, value)
	}
	return append(r, e.path)
}

// compare looks at as many values as b has.
func (o order) compare(a, b rank) int {
	for i := range b {
		if c := strings.Compare(a[i], b[i]); c != 0 {
			if i < len(o) && o[i].Reverse {
				return -c
			}
			return c
		}
	}
	return 0
}

func (o order) sort(entries []*Entry) {
	ranks := make(map[*Entry]rank, len(entries))
	for _, e := range entries {
		ranks[e] = o.rank(e)
	}
	slices.SortFunc(entries, func(a, b *Entry) int { return o.compare(ranks[a], ranks[b]) })
}

// target is the index that a list view is about; len(sorted) where that is behind the end.
func (o order) target(sorted []*Entry, v ldap.ListView) int {
	if v.ByValue {
		want := rank{typeOf(o[0].Attribute).normalize(v.Value)}
		return sort.Search(len(sorted), func(i int) bool { return o.compare(o.rank(sorted[i]), want) >= 0 })
	}
	position := v.Offset
	if v.Count > 0 && position > 1 {
		position = position * len(sorted) / v.Count
	}
	return min(max(position-1, 0), len(sorted))
}

// cookie names the last entry of a page, not its number. So the server keeps nothing, any node can go on, and an account that comes or goes between two
// pages neither hides nor doubles another. A forged one only moves within what its sender may see.
type cookie struct {
	Search uint32
	Last   rank
}

// page follows RFC 2696 §3. A size of 0 ends the search.
func (o order) page(sorted []*Entry, s ldap.Search, p ldap.Page) (_ []*Entry, next string, _ error) {
	search := crc32.ChecksumIEEE(fmt.Append(nil, s.Base, s.Scope, s.Filter, o))
	if p.Cookie != "" {
		var c cookie
		if json.Unmarshal([]byte(p.Cookie), &c) != nil || c.Search != search || len(c.Last) != len(o)+1 {
			return nil, "", ldap.Refuse(ldap.UnwillingToPerform, "The paging cookie belongs to another search")
		}
		sorted = sorted[sort.Search(len(sorted), func(i int) bool { return o.compare(o.rank(sorted[i]), c.Last) > 0 }):]
	}
	if p.Size == 0 || p.Size >= len(sorted) {
		return sorted[:min(p.Size, len(sorted))], "", nil
	}
	raw, err := json.Marshal(cookie{search, o.rank(sorted[p.Size-1])})
	return sorted[:p.Size], string(raw), err
}
