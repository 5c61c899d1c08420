package mailquery

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// SortOptions are the properties by which emails can be ordered (RFC 8621 §4.4.2).
var SortOptions = []string{"receivedAt", "size", "from", "to", "subject", "sentAt", "hasKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword"}

// maxSortedBytes is how much of a text decides its place.
const maxSortedBytes = 200

// comparator is one criterion of an order.
type comparator struct {
	// field is the index in Query.fields of the header field that has the value, or -1.
	field int
	// of returns the value if there is no field, or if the field has no number.
	of                 func(mailindex.Email) int64
	descending, byDate bool
	// byReturn says that of is the date, or the time in returned if the email has one there.
	byReturn bool
	returned map[store.EmailID]int64
}

// compileOrder puts the newest first where the client has no wish.
func (q *Query) compileOrder(comparators []jmap.Comparator) error {
	if len(comparators) == 0 {
		comparators = []jmap.Comparator{{Property: "receivedAt", IsAscending: new(false)}}
	}
	for _, c := range comparators {
		compiled, err := q.compileComparator(c)
		if err != nil {
			return err
		}
		q.order = append(q.order, compiled)
	}
	return nil
}

func (q *Query) compileComparator(c jmap.Comparator) (comparator, error) {
	compiled := comparator{field: -1, descending: c.Descending()}
	switch c.Property {
	case "receivedAt":
		compiled.of, compiled.byDate = receivedAt, true
	case byReturn:
		return q.compileByReturn(compiled)
	case "size":
		compiled.of = func(e mailindex.Email) int64 { return int64(e[0].SizeBytes) }
	case "sentAt": // without a date, the time of arrival counts, as in RFC 5256 §2.2
		compiled.of, compiled.field = receivedAt, q.needField(sortkey.Field{Name: "jmap sentAt", Header: "date", Number: sentAt})
	case "from", "to", "subject":
		name := "jmap " + c.Property + " " + c.Collation
		compiled.field = q.needField(sortkey.Field{Name: name, Header: c.Property, Text: func(value string) string {
			return Collate(c.Collation, sortedText(c.Property, value))
		}})
	case "hasKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword":
		has, err := q.onKeyword(c.Property, c.Keyword)
		if err != nil {
			return compiled, err
		}
		compiled.of = func(e mailindex.Email) int64 {
			if has(e) {
				return 1
			}
			return 0
		}
	default:
		return compiled, jmap.Fail("unsupportedSort", "emails cannot be sorted by %q", c.Property)
	}
	return compiled, nil
}

// needField returns the index of a field in q.fields, and adds the field if it is new.
func (q *Query) needField(field sortkey.Field) int {
	if i := slices.IndexFunc(q.fields, func(f sortkey.Field) bool { return f.Name == field.Name }); i >= 0 {
		return i
	}
	q.fields = append(q.fields, field)
	return len(q.fields) - 1
}

func receivedAt(e mailindex.Email) int64 { return e[0].ReceivedUnix }

func sentAt(date string) (int64, bool) {
	t, err := mime.ParseDate(date)
	return t.Unix(), err == nil
}

// sortedText is the base subject, or the name of the first address, or else that address.
func sortedText(field, value string) string {
	if field == "subject" {
		base, _ := mime.BaseSubject(mime.DecodeHeader(value))
		return base
	}
	first, _ := email.FirstAddress(value)
	if first.Name != nil {
		return *first.Name
	}
	return first.Email
}

// Collate gives the bytes by which one of jmap.Collations orders a text. Without a collation,
// diacritics are ignored, so that "Đức" is among the Ds and not after Z.
func Collate(collation, text string) string {
	if collation == "" {
		text = mime.FoldText(text)
	}
	if collation == "" || collation == "i;unicode-casemap" {
		text = mime.CaseMap(text)
	}
	text = text[:min(len(text), maxSortedBytes)]
	if collation != "i;ascii-casemap" {
		return text
	}
	key := []byte(text)
	for i, c := range key {
		if 'a' <= c && c <= 'z' {
			key[i] -= 'a' - 'A'
		}
	}
	return string(key)
}

// candidates are the emails that match, by date. They are in separate small arrays, because
// visiting the index in sorted order would miss the CPU's cache for each email.
type candidates struct {
	positions []int32 // for NthByDate
	threads   []uint32
	ids       []store.EmailID
}

// runSorted is Run for any order. Emails that are equal stay in the order of their arrival, in the
// direction of the last comparator.
func (q *Query) runSorted(ctx context.Context, enough int) ([]store.EmailID, error) {
	const emailBytes = 40 // a candidate, its value, two places in orders, and its id in the result
	memory := membudget.From(ctx).Scratch()
	defer memory.Release()
	if err := memory.Need(emailBytes * int64(q.account.Len())); err != nil {
		return nil, err
	}
	found := q.matching(q.order[len(q.order)-1].descending)
	if err := cmp.Or(q.err, ctx.Err()); err != nil {
		return nil, err
	}
	order, err := q.sort(ctx, found.positions, found.ids)
	if err != nil {
		return nil, err
	}
	ids := make([]store.EmailID, 0, max(0, min(enough, len(order))))
	shown := make([]bool, q.account.Len()+1)
	for _, i := range order {
		if len(ids) >= enough {
			break
		}
		if thread := found.threads[i]; !shown[thread] {
			ids, shown[thread] = append(ids, found.ids[i]), q.collapse
		}
	}
	return ids, nil
}

func (q *Query) matching(descending bool) candidates {
	total := q.account.Len()
	c := candidates{make([]int32, 0, total), make([]uint32, 0, total), make([]store.EmailID, 0, total)}
	for n := range total {
		if descending {
			n = total - 1 - n
		}
		if e := q.account.NthByDate(n); q.matches(e) {
			c.positions, c.threads, c.ids = append(c.positions, int32(n)), append(c.threads, e.ThreadNumber()), append(c.ids, e.ID())
		}
	}
	return c
}

// sort returns the indexes of candidates, in the query's order.
func (q *Query) sort(ctx context.Context, positions []int32, ids []store.EmailID) ([]uint32, error) {
	memory := membudget.From(ctx).Scratch()
	defer memory.Release()
	cache := q.searcher.SortKeys
	if cache == nil {
		cache = sortkey.New(nil)
	}
	keys, err := cache.Keys(ctx, &memory, &sortkey.Request{Scope: sortkey.Scope{Owner: q.account.Owner, Reader: q.account.Reader},
		Total: q.account.Len(), IDs: ids, Fields: q.fields, Read: q.readHeaders})
	if err != nil {
		return nil, err
	}
	order, values := sortkey.Identity(len(ids)), make([]int64, len(ids))
	for k, c := range slices.Backward(q.order) {
		if c.byDate && k == len(q.order)-1 {
			continue // they are in this order already
		}
		for i, n := range positions {
			value := int64(sortkey.NoNumber)
			if c.field >= 0 {
				value = keys[c.field].Values[i]
			}
			switch value {
			case sortkey.NoNumber:
				value = c.of(q.account.NthByDate(int(n)))
			case sortkey.Missing: // the index and the view are of the same moment
				return nil, fmt.Errorf("read the email %s: %w", ids[i], store.ErrNotFound)
			}
			values[i] = value
		}
		sortkey.Sort(order, values, c.descending)
	}
	return order, nil
}

// readHeaders implements sortkey.Request.Read.
func (q *Query) readHeaders(ctx context.Context, ids []store.EmailID, visit func(store.EmailID, sortkey.Header) error) error {
	var m Message
	header := func(name string) (string, error) { return m.field(ctx, name) }
	var failed error
	err := q.account.View.Emails(ids, func(i int, record *storepb.Email) bool {
		m = Message{Store: q.account.Store, Record: record}
		defer m.Close()
		failed = visit(ids[i], header)
		return failed == nil
	})
	return cmp.Or(failed, err)
}
