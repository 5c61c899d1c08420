package mail

import (
	"context"
	"encoding/json"
	"maps"
	"math"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/jmap/mailquery"
	"github.com/quorumail/quorumail/store"
)

func (a *account) compile(ctx context.Context, search *jmap.Search, collapseThreads bool) (*mailquery.Query, error) {
	return a.service.searcher.Compile(ctx, mailquery.Account{Index: a.Index, View: a.view, Store: a.call.Store, Resolve: a.call.Resolve}, search, collapseThreads)
}

type emailQueryArgs struct {
	jmap.QueryArgs
	CollapseThreads bool
}

// queryEmails is RFC 8621 §4.4.
func (a *account) queryEmails(ctx context.Context, args *emailQueryArgs) (*jmap.QueryResult, error) {
	q, err := a.compile(ctx, &args.Search, args.CollapseThreads)
	if err != nil {
		return nil, err
	}
	enough := a.Len()
	if !args.CalculateTotal && args.Anchor == nil && args.Position >= 0 && args.Limit != nil {
		enough = min(args.Position, enough) + int(min(*args.Limit, jmap.MaxQuery))
	}
	ids, err := q.Run(ctx, enough)
	if err != nil {
		return nil, err
	}
	return args.Answer(a.emailState(), len(ids), func(i int) string { return jmap.FormatID('E', uint64(ids[i])) })
}

type emailQueryChangesArgs struct {
	jmap.QueryChangesArgs
	CollapseThreads bool
}

// emailQueryChanges is RFC 8621 §4.5.
func (a *account) emailQueryChanges(ctx context.Context, args *emailQueryChangesArgs) (*jmap.QueryChangesResult, error) {
	q, err := a.compile(ctx, &args.Search, args.CollapseThreads)
	if err != nil {
		return nil, err
	}
	if q.OnSnoozes {
		return nil, jmap.Fail("cannotCalculateChanges", "changes are not available for this sort order: run the query again")
	}
	h, err := a.history(args.SinceQueryState)
	if err != nil {
		return nil, err
	}
	ids, err := q.Run(ctx, a.Len())
	if err != nil {
		return nil, err
	}
	return a.movedEmails(h, q).answer(&args.QueryChangesArgs, a.emailState(), ids)
}

func (a *account) movedEmails(h *mailindex.History, q *mailquery.Query) movedRecords[store.EmailID] {
	c, moved, threads := h.Emails(math.MaxInt, q.OnKeywords), movedRecords[store.EmailID]{}, map[store.ThreadID]bool{}
	for i, id := range slices.Concat(c.Created, c.Updated, c.Destroyed) {
		if moved[id] = i >= len(c.Created); q.OnThreads {
			threads[h.ThreadOf(id)] = true
		}
	}
	for t := range threads {
		for _, e := range a.Thread(t) {
			moved.also(e.ID())
		}
	}
	return moved
}

// movedRecords may have another place among the results of a query than before; true for those that existed then. Old results are not kept: all of these
// are removed, and added again where they are now (RFC 8620 §5.6).
type movedRecords[ID recordID] map[ID]bool

func (moved movedRecords[ID]) also(id ID) {
	if _, known := moved[id]; !known {
		moved[id] = true
	}
}

func (moved movedRecords[ID]) answer(args *jmap.QueryChangesArgs, state string, results []ID) (*jmap.QueryChangesResult, error) {
	removed := slices.DeleteFunc(slices.Sorted(maps.Keys(moved)), func(id ID) bool { return !moved[id] })
	var added []jmap.AddedItem
	for i, id := range results {
		if _, ok := moved[id]; ok {
			added = append(added, jmap.AddedItem{ID: id.String(), Index: i})
		}
	}
	return args.Answer(state, len(results), formatIDs(removed), added)
}

type snippetArgs struct {
	AccountID string
	Filter    json.RawMessage
	EmailIDs  []string
}

// getSnippets is RFC 8621 §5.1.
func (a *account) getSnippets(ctx context.Context, args *snippetArgs) (jmap.Object, error) {
	if len(args.EmailIDs) > jmap.MaxGet {
		return nil, tooMany(jmap.MaxGet)
	}
	q, err := a.compile(ctx, &jmap.Search{Filter: args.Filter}, false)
	if err != nil {
		return nil, err
	}
	const workBytes, snippetBytes = 4 << 20, 8 << 10 // the text of one message as runes; one result
	if err := a.call.Memory().Grow(workBytes + snippetBytes*int64(len(args.EmailIDs))); err != nil {
		return nil, err
	}
	list, notFound := []jmap.Object{}, []string(nil)
	for _, id := range args.EmailIDs {
		e := a.email(id)
		if e == nil {
			notFound = append(notFound, id)
			continue
		}
		subject, preview, err := q.Snippet(ctx, e.ID())
		if err != nil {
			return nil, err
		}
		list = append(list, jmap.Object{"emailId": e.ID().String(), "subject": orNull(subject), "preview": orNull(preview)})
	}
	return jmap.Object{"accountId": args.AccountID, "list": list, "notFound": notFound}, nil
}
