package mail

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// emailChanges is RFC 8621 §4.3.
func (a *account) emailChanges(_ context.Context, args *jmap.ChangesArgs) (*jmap.ChangesResult, error) {
	h, err := a.history(args.SinceState)
	if err != nil {
		return nil, err
	}
	return changesResult(a, args, h.Emails(args.Max(), true)), nil
}

// threadChanges is RFC 8621 §3.2.
func (a *account) threadChanges(_ context.Context, args *jmap.ChangesArgs) (*jmap.ChangesResult, error) {
	h, err := a.history(args.SinceState)
	if err != nil {
		return nil, err
	}
	return changesResult(a, args, h.Threads(args.Max())), nil
}

type recordID interface {
	~uint64
	fmt.Stringer
}

func changesResult[ID recordID](a *account, args *jmap.ChangesArgs, c mailindex.Changes[ID]) *jmap.ChangesResult {
	return &jmap.ChangesResult{AccountID: args.AccountID, OldState: args.SinceState, NewState: a.State(c.UpTo), HasMoreChanges: c.More,
		Created: formatIDs(c.Created), Updated: formatIDs(c.Updated), Destroyed: formatIDs(c.Destroyed)}
}

type mailboxChangesResult struct {
	jmap.ChangesResult
	UpdatedProperties []string `json:"updatedProperties"`
}

// mailboxPage is a place within the changes of mailboxes. One event can change the counts of more mailboxes than a client takes at once, so a state
// between two answers names a span of events, and the last mailbox that was told of it.
type mailboxPage struct {
	since string
	upTo  uint64
	told  store.MailboxID
}

func (p mailboxPage) String() string { return fmt.Sprintf("%s_%d_%d", p.since, p.upTo, uint64(p.told)) }

func (a *account) mailboxPage(state string) (mailboxPage, error) {
	since, rest, within := strings.Cut(state, "_")
	p := mailboxPage{since: since, upTo: a.Journal.Last}
	if !within {
		return p, nil
	}
	first, _ := a.Number(since)
	if _, err := fmt.Sscanf(rest, "%d_%d", &p.upTo, &p.told); err != nil || p.upTo < first || p.upTo > a.Journal.Last {
		return p, unknownState(state)
	}
	return p, nil
}

// mailboxChanges is RFC 8621 §2.2.
func (a *account) mailboxChanges(_ context.Context, args *jmap.ChangesArgs) (*mailboxChangesResult, error) {
	page, err := a.mailboxPage(args.SinceState)
	if err != nil {
		return nil, err
	}
	changes, err := a.changedMailboxes(page.since, page.upTo)
	if err != nil {
		return nil, err
	}
	res := &mailboxChangesResult{jmap.ChangesResult{AccountID: args.AccountID, OldState: args.SinceState, NewState: a.State(page.upTo)}, countProperties}
	if changes = slices.DeleteFunc(changes, func(c mailindex.MailboxChange) bool { return c.ID <= page.told }); len(changes) > args.Max() {
		changes = changes[:args.Max()]
		page.told = changes[len(changes)-1].ID
		res.NewState = page.String()
	}
	res.HasMoreChanges = res.NewState != a.mailboxState()
	for _, c := range changes {
		list := &res.Updated
		if c.Made {
			list = &res.Created
		} else if c.Deleted {
			list = &res.Destroyed
		}
		if *list = append(*list, c.ID.String()); c.Made || c.Deleted || c.Changed {
			res.UpdatedProperties = nil
		}
	}
	return res, nil
}

func (a *account) changedMailboxes(since string, upTo uint64) ([]mailindex.MailboxChange, error) {
	h, err := a.history(since)
	if err != nil {
		return nil, err
	}
	boxes, err := a.mailboxes()
	return h.Mailboxes(upTo, boxes.ids()), err
}
