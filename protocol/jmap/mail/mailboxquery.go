package mail

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailquery"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

type treeArgs struct{ SortAsTree, FilterAsTree bool }

type mailboxQueryArgs struct {
	jmap.QueryArgs
	treeArgs
}

// queryMailboxes is RFC 8621 §2.3.
func (a *account) queryMailboxes(_ context.Context, args *mailboxQueryArgs) (*jmap.QueryResult, error) {
	_, found, err := a.searchMailboxes(&args.Search, args.treeArgs)
	if err != nil {
		return nil, err
	}
	return args.Answer(a.mailboxState(), len(found), func(i int) string { return found[i].id.String() })
}

type mailboxQueryChangesArgs struct {
	jmap.QueryChangesArgs
	treeArgs
}

// mailboxQueryChanges is RFC 8621 §2.4.
func (a *account) mailboxQueryChanges(_ context.Context, args *mailboxQueryChangesArgs) (*jmap.QueryChangesResult, error) {
	all, found, err := a.searchMailboxes(&args.Search, args.treeArgs)
	if err != nil {
		return nil, err
	}
	changes, err := a.changedMailboxes(args.SinceQueryState, a.Journal.Last)
	if err != nil {
		return nil, err
	}
	moved := movedRecords[store.MailboxID]{}
	for _, c := range changes {
		if c.Made || c.Deleted || c.Changed {
			moved[c.ID] = !c.Made
		}
	}
	for _, m := range all {
		if args.treeArgs != (treeArgs{}) && slices.ContainsFunc(m.line(), func(above *mailbox) bool { return moved[above.id] }) {
			moved.also(m.id)
		}
	}
	return moved.answer(&args.QueryChangesArgs, a.mailboxState(), found.ids())
}

func (a *account) searchMailboxes(search *jmap.Search, tree treeArgs) (all, found mailboxes, err error) {
	filter, err := jmap.ParseFilter(search.Filter)
	if err != nil {
		return nil, nil, err
	}
	matches, err := jmap.CompileFilter(filter, a.mailboxCondition)
	if err != nil {
		return nil, nil, err
	}
	if all, err = a.mailboxes(); err != nil {
		return nil, nil, err
	}
	for _, m := range all {
		if matches(m) && !(tree.FilterAsTree && slices.ContainsFunc(m.line(), func(above *mailbox) bool { return !matches(above) })) {
			found = append(found, m)
		}
	}
	return all, found, found.sort(search.Sort, tree.SortAsTree)
}

func (a *account) mailboxCondition(name string, raw json.RawMessage) (func(*mailbox) bool, error) {
	text, noText := mailquery.Value[string](name, raw) // "" for null
	want, noBool := mailquery.Value[bool](name, raw)
	switch name {
	case "parentId":
		return func(m *mailbox) bool { return m.parentID() == a.call.Resolve(text) }, noText
	case "name":
		p := mime.NewPattern(text)
		return func(m *mailbox) bool { return p.In(m.name) }, noText
	case "role":
		return func(m *mailbox) bool { return m.role == text }, noText
	case "hasAnyRole":
		return func(m *mailbox) bool { return m.role != "" == want }, noBool
	case "isSubscribed":
		return func(m *mailbox) bool { return m.subscribed == want }, noBool
	}
	return nil, nil
}

func (all mailboxes) sort(by []jmap.Comparator, asTree bool) error {
	for _, c := range by {
		if c.Property != "name" && c.Property != "sortOrder" {
			return jmap.Fail("unsupportedSort", "mailboxes cannot be sorted by %q", c.Property)
		}
	}
	compare := func(a, b *mailbox) int { return compareMailboxes(by, a, b) }
	if asTree {
		slices.SortFunc(all, func(a, b *mailbox) int { return slices.CompareFunc(a.line(), b.line(), compare) })
	} else {
		slices.SortFunc(all, compare)
	}
	return nil
}

func compareMailboxes(by []jmap.Comparator, a, b *mailbox) int {
	for _, c := range by {
		order := cmp.Compare(a.sortOrder, b.sortOrder)
		if c.Property == "name" {
			order = cmp.Compare(mailquery.Collate(c.Collation, a.name), mailquery.Collate(c.Collation, b.name))
		}
		if c.Descending() {
			order = -order
		}
		if order != 0 {
			return order
		}
	}
	return cmp.Compare(a.id, b.id)
}
