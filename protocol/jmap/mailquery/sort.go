package mailquery

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
)

// SortOptions are the properties by which emails can be ordered (RFC 8621 §4.4.2).
var SortOptions = []string{"receivedAt", "size", "from", "to", "subject", "sentAt", "hasKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword"}

// maxSortedBytes is how much of a text decides its place.
const maxSortedBytes = 200

type sortKey struct {
	of                 func(mailindex.Email) sortValue
	descending, byDate bool
}

type sortValue struct {
	number int64
	text   string
}

// compileOrder puts the newest first where the client has no wish.
func (q *Query) compileOrder(ctx context.Context, comparators []jmap.Comparator) error {
	if len(comparators) == 0 {
		comparators = []jmap.Comparator{{Property: "receivedAt", IsAscending: new(false)}}
	}
	for _, c := range comparators {
		of, err := q.sortValues(ctx, c)
		if err != nil {
			return err
		}
		q.order = append(q.order, sortKey{of, c.Descending(), c.Property == "receivedAt"})
	}
	return nil
}

func (q *Query) sortValues(ctx context.Context, c jmap.Comparator) (func(mailindex.Email) sortValue, error) {
	field := func(e mailindex.Email, name string) string {
		return read(ctx, q, e.ID(), func(ctx context.Context, m *Message) (string, error) { return m.field(ctx, name) })
	}
	switch c.Property {
	case "receivedAt":
		return func(e mailindex.Email) sortValue { return sortValue{number: e[0].ReceivedUnix} }, nil
	case "size":
		return func(e mailindex.Email) sortValue { return sortValue{number: int64(e[0].SizeBytes)} }, nil
	case "sentAt":
		return func(e mailindex.Email) sortValue {
			if sent, err := mime.ParseDate(field(e, "date")); err == nil {
				return sortValue{number: sent.Unix()}
			}
			return sortValue{number: e[0].ReceivedUnix} // as RFC 5256 §2.2 has it
		}, nil
	case "from", "to", "subject":
		return func(e mailindex.Email) sortValue {
			return sortValue{text: Collate(c.Collation, sortedText(c.Property, field(e, c.Property)))}
		}, nil
	case "hasKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword":
		has, err := q.onKeyword(c.Property, c.Keyword)
		return func(e mailindex.Email) (v sortValue) {
			if has(e) {
				v.number = 1
			}
			return v
		}, err
	}
	return nil, jmap.Fail("unsupportedSort", "emails cannot be sorted by %q", c.Property)
}

// sortedText is the base subject, or the name of the first address, or else that address.
func sortedText(field, value string) string {
	if field == "subject" {
		base, _ := mime.BaseSubject(mime.DecodeHeader(value))
		return base
	}
	switch list := email.Addresses(value); {
	case len(list) == 0:
		return ""
	case list[0].Name != nil && *list[0].Name != "":
		return *list[0].Name
	default:
		return list[0].Email
	}
}

// Collate gives the bytes by which one of jmap.Collations orders a text.
func Collate(collation, text string) string {
	if collation == "" || collation == "i;unicode-casemap" {
		text = mime.CaseMap(text)
	}
	key := []byte(text[:min(len(text), maxSortedBytes)])
	for i, c := range key {
		if 'a' <= c && c <= 'z' && collation == "i;ascii-casemap" {
			key[i] -= 'a' - 'A'
		}
	}
	return string(key)
}

// sorted lists the emails that match. It sorts by one key after the other, from the last, so that only one key's values are in memory. Emails that are
// equal stay in the order of their arrival, in the direction of the last key.
func (q *Query) sorted(lease *membudget.Lease) (emails []mailindex.Email) {
	for e := range q.account.ByDate(!q.order[len(q.order)-1].descending) {
		if q.matches(e) {
			emails = append(emails, e)
		}
	}
	const emailBytes, step = 128, 1 << 20 // the four lists; texts are reserved in steps
	scratch := lease.Scratch()
	defer scratch.Release()
	if q.err = cmp.Or(q.err, scratch.Need(emailBytes*int64(len(emails)))); q.err != nil {
		return nil
	}
	values, places := make([]sortValue, len(emails)), make([]int, len(emails))
	for _, key := range slices.Backward(q.order) {
		need := emailBytes * int64(len(emails))
		for i, e := range emails {
			values[i], places[i] = key.of(e), i
			need += int64(len(values[i].text))
			if q.err = cmp.Or(q.err, scratch.Need(need/step*step)); q.err != nil {
				return nil
			}
		}
		slices.SortFunc(places, func(a, b int) int { return cmp.Or(key.compare(values[a], values[b]), a-b) })
		before := slices.Clone(emails)
		for i, place := range places {
			emails[i] = before[place]
		}
	}
	return emails
}

func (k sortKey) compare(a, b sortValue) int {
	if k.descending {
		a, b = b, a
	}
	return cmp.Or(cmp.Compare(a.number, b.number), strings.Compare(a.text, b.text))
}
