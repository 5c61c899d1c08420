package mailquery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/textindex"
)

// Searcher makes queries. The zero value is ready.
type Searcher struct {
	Texts    *textindex.Index // nil: a search for a text reads every message
	SortKeys *sortkey.Cache   // nil: sorting by a header field reads every message

	verdicts verdicts
}

// Account is the mail that is searched, at one moment.
type Account struct {
	*mailindex.Index
	View  *state.View
	Store *replica.Replica
	// Resolve gives the id that a creation id stands for.
	Resolve func(string) string
}

// Query is a filter and an order.
type Query struct {
	// OnKeywords and OnThreads say that the place of an email among the results depends on keywords, and on the other emails of its thread.
	OnKeywords, OnThreads bool
	// OnSnoozes says that the order depends on snooze records, which have no history.
	OnSnoozes bool

	searcher *Searcher
	account  Account
	filter   *jmap.Filter
	matches  test
	order    []comparator
	fields   []sortkey.Field // that order needs
	collapse bool
	terms    int // of all conditions on texts

	// Tests only say yes or no. What they share is here: the message that was read last, and the first error, after which they read nothing.
	message   Message
	messageID store.EmailID
	err       error
	localOnly bool // see withLocalBodies

	extractionTime time.Duration // spent in attachmentTexts
	provisional    bool          // the present verdict was reached without the text of a document
}

// maxFilterMemory is what the largest filter that jmap.ParseFilter accepts takes to parse.
const maxFilterMemory = 24 << 20

type test = func(mailindex.Email) bool

// Compile makes a query, which must be used before ctx ends. Its error is a *jmap.MethodError.
func (s *Searcher) Compile(ctx context.Context, a Account, search *jmap.Search, collapseThreads bool) (_ *Query, err error) {
	q := &Query{searcher: s, account: a, collapse: collapseThreads, OnThreads: collapseThreads}
	// Each level of a filter holds a copy of those below it.
	size, scratch := membudget.MeasureJSON(search.Filter), membudget.From(ctx).Scratch()
	if err := scratch.Need(min(2*size.Bytes*size.Objects, maxFilterMemory)); err != nil {
		return nil, err
	}
	if q.filter, err = jmap.ParseFilter(search.Filter); err != nil {
		return nil, err
	}
	cheapestFirst(q.filter)
	q.matches, err = jmap.CompileFilter(q.filter, func(name string, value json.RawMessage) (test, error) { return q.condition(ctx, name, value) })
	if err != nil {
		return nil, err
	}
	if err := scratch.Need(int64(q.terms) * mime.SearcherMemory); err != nil {
		return nil, err
	}
	return q, q.compileOrder(search.Sort)
}

// Run lists the results. It may stop once it has enough of them.
func (q *Query) Run(ctx context.Context, enough int) ([]store.EmailID, error) {
	defer q.leaveMessage()
	if len(q.order) > 1 || !q.order[0].byDate && !q.order[0].byReturn {
		return q.runSorted(ctx, enough)
	}
	var ids []store.EmailID
	shown := q.account.NewThreadSet()
	for e := range q.inDateOrder(q.order[0]) {
		if len(ids) >= enough || q.err != nil {
			break
		}
		if !(q.collapse && shown.Has(e)) && q.matches(e) {
			ids = append(ids, e.ID())
			shown.Add(e)
		}
	}
	return ids, cmp.Or(q.err, ctx.Err())
}

// read asks something about the message of an email.
func read[T any](ctx context.Context, q *Query, id store.EmailID, f func(context.Context, *Message) (T, error)) (answer T) {
	if q.err = cmp.Or(q.err, ctx.Err()); q.err == nil && q.messageID != id {
		q.leaveMessage()
		q.messageID = id
		q.message.Record, q.err = q.account.View.Email(id)
	}
	if q.err == nil {
		q.message.localOnly = q.localOnly
		answer, q.err = f(ctx, &q.message)
	}
	return answer
}

// withLocalBodies calls f, in which read fetches no body from elsewhere. It reports whether that
// was enough; if not, the result of f means nothing.
func (q *Query) withLocalBodies(f func()) (enough bool) {
	before, failedBefore := q.localOnly, q.err
	q.localOnly = true
	f()
	if q.localOnly = before; failedBefore == nil && errors.Is(q.err, bodywait.ErrNotLocal) {
		q.err = nil
		return false
	}
	return true
}

func (q *Query) leaveMessage() {
	q.message.Close()
	q.message, q.messageID = Message{Store: q.account.Store}, 0
}
