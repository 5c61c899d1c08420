package records

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
)

// Query is RFC 8620 §5.5.
func (t *Type) Query(ctx context.Context, c *jmapd.Call, args *jmap.QueryArgs) (*jmap.QueryResult, error) {
	s, ids, err := t.search(ctx, c, &args.Search)
	if err != nil {
		return nil, err
	}
	return args.Answer(s.now.String(), len(ids), func(i int) string { return ids[i] })
}

// QueryChanges is RFC 8620 §5.6: whatever has changed is removed, and added where it stands now.
func (t *Type) QueryChanges(ctx context.Context, c *jmapd.Call, args *jmap.QueryChangesArgs) (*jmap.QueryChangesResult, error) {
	s, ids, err := t.search(ctx, c, &args.Search)
	if err != nil {
		return nil, err
	}
	changes, err := s.changesSince(args.SinceQueryState)
	if err != nil {
		return nil, err
	}
	var removed []string
	var added []jmap.AddedItem
	changed := map[string]bool{}
	for _, c := range changes {
		if changed[c.id] = true; !c.created {
			removed = append(removed, c.id)
		}
	}
	for i, id := range ids {
		if changed[id] {
			added = append(added, jmap.AddedItem{ID: id, Index: i})
		}
	}
	return args.Answer(s.now.String(), len(ids), removed, added)
}

func (t *Type) search(ctx context.Context, c *jmapd.Call, q *jmap.Search) (*snapshot, []string, error) {
	s, err := t.open(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	ids, err := t.selectEach(c.Memory(), q, func(f func(jmap.Object) error) error { return s.each(ctx, f) })
	return s, ids, err
}

// Select filters and sorts records, wherever they are from, by Condition and SortKeys.
func (t *Type) Select(all []jmap.Object, q *jmap.Search) (ids []string, err error) {
	return t.selectEach(nil, q, func(f func(jmap.Object) error) error {
		for _, record := range all {
			if err := f(record); err != nil {
				return err
			}
		}
		return nil
	})
}

// selectEach is Select for the records that each walks. It keeps only their ids and sort keys.
func (t *Type) selectEach(lease *membudget.Lease, q *jmap.Search, each func(func(jmap.Object) error) error) (ids []string, err error) {
	filter, err := jmap.ParseFilter(q.Filter)
	if err != nil {
		return nil, err
	}
	matches, err := jmap.CompileFilter(filter, t.condition)
	if err != nil {
		return nil, err
	}
	for _, by := range q.Sort {
		if t.SortKeys[by.Property] == nil {
			return nil, jmap.Fail("unsupportedSort", "these records cannot be sorted by %q", by.Property)
		}
	}
	keys := map[string][]string{}
	err = each(func(record jmap.Object) error {
		if !matches(record) {
			return nil
		}
		id := record["id"].(string)
		ids = append(ids, id)
		sizeBytes := 128
		for _, by := range q.Sort {
			key := collate(by.Collation, t.SortKeys[by.Property](record))
			keys[id], sizeBytes = append(keys[id], key), sizeBytes+32+len(key)
		}
		return lease.Grow(int64(sizeBytes))
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(ids, func(a, b string) int { return cmp.Or(compare(q.Sort, keys[a], keys[b]), cmp.Compare(a, b)) })
	return ids, nil
}

func (t *Type) condition(name string, value json.RawMessage) (func(jmap.Object) bool, error) {
	if t.Condition == nil {
		return nil, nil
	}
	return t.Condition(name, value)
}

func compare(order []jmap.Comparator, a, b []string) int {
	for i, by := range order {
		if c := cmp.Compare(a[i], b[i]); c != 0 && by.Descending() {
			return -c
		} else if c != 0 {
			return c
		}
	}
	return 0
}

// collate makes a text whose bytes compare as a collation says. Without one, marks count last: "Đức" stands with the D, and not behind the Z.
func collate(collation, text string) string {
	switch collation {
	case "i;octet":
		return text
	case "i;unicode-casemap":
		return mime.CaseMap(text)
	case "i;ascii-casemap":
		return strings.Map(func(r rune) rune {
			if 'a' <= r && r <= 'z' {
				return r - 'a' + 'A'
			}
			return r
		}, text)
	}
	return mime.FoldText(text) + "\x00" + mime.CaseMap(text)
}
