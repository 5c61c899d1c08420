package ldap

import "golang.org/x/crypto/cryptobyte"

// Control changes what a request or a response means (RFC 4511 §4.1.11).
type Control struct {
	OID      string
	Critical bool
	Value    []byte
}

// Names of controls.
const (
	OIDPaging      = "1.2.840.113556.1.4.319"  // RFC 2696
	OIDSort        = "1.2.840.113556.1.4.473"  // RFC 2891
	OIDListView    = "2.16.840.1.113730.3.4.9" // draft-ietf-ldapext-ldapv3-vlv-09
	OIDManageDsaIT = "2.16.840.1.113730.3.4.2" // RFC 3296; it changes nothing where there are no referrals

	oidSortResponse     = "1.2.840.113556.1.4.474"
	oidListViewResponse = "2.16.840.1.113730.3.4.10"
)

const (
	tagControls = contextual | constructed
	maxSortKeys = 4
)

// SearchControls say in which order a client wants its results, and which part of them. What it does not ask for is nil.
type SearchControls struct {
	Page         *Page
	View         *ListView
	Sort         []SortKey
	SortCritical bool
}

// Page asks for so many entries behind those that the cookie stands for (RFC 2696 §2).
type Page struct {
	Size   int
	Cookie string
}

// SortKey is an attribute to sort by (RFC 2891 §1.1). Its ordering rule is not kept.
type SortKey struct {
	Attribute string
	Reverse   bool
}

// ListView asks for the entries around a target in a sorted list: the first that is not before Value, or else number Offset of Count.
type ListView struct {
	Before, After int
	ByValue       bool
	Value         string
	Offset, Count int // from 1; Count is how many the client believes there are, or 0
}

// ParseSearchControls reads the controls of a search and skips those that it does not know. Errors wrap ErrMalformed.
func ParseSearchControls(controls []Control) (out SearchControls, _ error) {
	for _, c := range controls {
		f := decode(c.Value)
		switch c.OID {
		case OIDPaging:
			out.Page = &Page{Size: f.number(tagInteger), Cookie: f.text(tagString)}
		case OIDSort:
			out.Sort, out.SortCritical = f.sortKeys(), c.Critical
		case OIDListView:
			out.View = f.listView()
		default:
			continue
		}
		if *f.err != nil {
			return out, *f.err
		}
	}
	return out, nil
}

func (f *fields) sortKeys() (keys []SortKey) {
	for f.more() {
		key := f.open(tagSequence)
		attribute := key.text(tagString)
		key.optionalText(contextual) // orderingRule
		keys = append(keys, SortKey{attribute, key.flag(contextual | 1)})
	}
	if len(keys) == 0 || len(keys) > maxSortKeys {
		f.fail("the sort control needs 1 to %d attributes", maxSortKeys)
	}
	return keys
}

func (f *fields) listView() *ListView {
	v := &ListView{Before: f.number(tagInteger), After: f.number(tagInteger), ByValue: f.peek() == contextual|1}
	if v.ByValue {
		v.Value = f.text(contextual | 1)
		return v
	}
	target := f.open(contextual | constructed)
	v.Offset, v.Count = target.number(tagInteger), target.number(tagInteger)
	return v
}

// PageResponse ends a page of total entries. The last one has no cookie.
func PageResponse(total int, cookie string) Control {
	return responseControl(OIDPaging, func(b *cryptobyte.Builder) {
		b.AddASN1Int64(int64(total))
		addText(b, tagString, cookie)
	})
}

// SortResponse says whether the entries were sorted.
func SortResponse(code Code) Control {
	return responseControl(oidSortResponse, func(b *cryptobyte.Builder) { b.AddASN1Enum(int64(code)) })
}

// ListViewResponse says which of total entries the target is, from 1.
func ListViewResponse(position, total int) Control {
	return responseControl(oidListViewResponse, func(b *cryptobyte.Builder) {
		b.AddASN1Int64(int64(position))
		b.AddASN1Int64(int64(total))
		b.AddASN1Enum(int64(Success))
	})
}

func responseControl(oid string, content cryptobyte.BuilderContinuation) Control {
	var b cryptobyte.Builder
	b.AddASN1(tagSequence, content)
	return Control{OID: oid, Value: b.BytesOrPanic()}
}
