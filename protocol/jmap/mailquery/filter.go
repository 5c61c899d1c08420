package mailquery

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// costs rank the conditions for which a message may have to be read.
var costs = map[string]int{"from": 1, "to": 1, "cc": 1, "bcc": 1, "subject": 1, "hasAttachment": 2, "attachmentName": 2, "header": 3, "body": 4, "text": 4}

// cheapestFirst orders the conditions of each operator, and returns the cost of the dearest.
func cheapestFirst(f *jmap.Filter) int {
	dearest, of := costs[f.Name], map[*jmap.Filter]int{}
	for _, c := range f.Conditions {
		of[c] = cheapestFirst(c)
		dearest = max(dearest, of[c])
	}
	slices.SortStableFunc(f.Conditions, func(a, b *jmap.Filter) int { return of[a] - of[b] })
	return dearest
}

// Value reads that of a condition.
func Value[T any](name string, raw json.RawMessage) (value T, err error) {
	if json.Unmarshal(raw, &value) != nil {
		err = jmap.InvalidArguments("the condition %q cannot be %.100s", name, raw)
	}
	return value, err
}

// condition makes the test for one of RFC 8621 §4.4.1; nil for another name.
func (q *Query) condition(ctx context.Context, name string, raw json.RawMessage) (test, error) {
	switch name {
	case "inMailbox":
		id, err := Value[string](name, raw)
		m := q.mailbox(id)
		return func(e mailindex.Email) bool { return e.In(m) }, err
	case "inMailboxOtherThan":
		ids, err := Value[[]string](name, raw)
		return q.elsewhere(ids), err
	case "before", "after":
		t, err := Value[time.Time](name, raw)
		limit, before := t.Add(time.Second-1).Unix(), name == "before"
		return func(e mailindex.Email) bool { return e[0].ReceivedUnix < limit == before }, err
	case "minSize", "maxSize":
		limit, err := Value[uint64](name, raw)
		below := name == "maxSize"
		return func(e mailindex.Email) bool { return uint64(e[0].SizeBytes) < limit == below }, err
	case "hasKeyword", "notKeyword", "allInThreadHaveKeyword", "someInThreadHaveKeyword", "noneInThreadHaveKeyword":
		keyword, err := Value[string](name, raw)
		if err != nil {
			return nil, err
		}
		return q.onKeyword(name, keyword)
	}
	t, err := q.onContent(ctx, name, raw)
	if t == nil || err != nil {
		return nil, err
	}
	return q.remembered(name+string(raw), t), nil
}

// mailbox is 0, in which nothing is, for what is no id.
func (q *Query) mailbox(id string) store.MailboxID {
	if n, ok := jmap.ParseID('M', q.account.Resolve(id)); ok {
		return store.MailboxID(n)
	}
	return 0
}

func (q *Query) elsewhere(ids []string) test {
	named := make([]store.MailboxID, len(ids))
	for i, id := range ids {
		named[i] = q.mailbox(id)
	}
	slices.Sort(named)
	return func(e mailindex.Email) bool {
		return slices.ContainsFunc(e, func(c mailindex.Copy) bool {
			_, found := slices.BinarySearch(named, c.Mailbox)
			return !found
		})
	}
}

func (q *Query) onKeyword(name, keyword string) (test, error) {
	if !mailindex.ValidKeyword(keyword) {
		return nil, jmap.InvalidArguments("%s: invalid keyword %.100q", name, keyword)
	}
	q.OnKeywords = true
	has := q.account.HasKeyword(keyword)
	switch name {
	case "notKeyword":
		return not(has), nil
	case "someInThreadHaveKeyword":
		return q.someInThread(has), nil
	case "noneInThreadHaveKeyword":
		return not(q.someInThread(has)), nil
	case "allInThreadHaveKeyword":
		return not(q.someInThread(not(has))), nil
	}
	return has, nil
}

func (q *Query) someInThread(t test) test {
	q.OnThreads = true
	threads := q.account.NewThreadSet()
	for e := range q.account.ByDate(true) {
		if t(e) {
			threads.Add(e)
		}
	}
	return threads.Has
}

func not(t test) test { return func(e mailindex.Email) bool { return !t(e) } }

func all(tests ...test) test {
	return func(e mailindex.Email) bool { return !slices.ContainsFunc(tests, func(t test) bool { return !t(e) }) }
}

func some(tests ...test) test {
	return func(e mailindex.Email) bool { return slices.ContainsFunc(tests, func(t test) bool { return t(e) }) }
}
