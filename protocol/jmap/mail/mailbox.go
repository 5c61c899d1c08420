package mail

import (
	"context"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

var (
	countProperties   = []string{"totalEmails", "unreadEmails", "totalThreads", "unreadThreads"}
	mailboxProperties = append([]string{"name", "parentId", "role", "sortOrder", "myRights", "isSubscribed"}, countProperties...)
)

const inboxRole = "inbox"

// mailbox is one in the tree that JMAP shows. IMAP lets a mailbox stay when the one above it is deleted: it then hangs on the next one that there is,
// and has the missing levels in its name.
type mailbox struct {
	id         store.MailboxID
	parent     *mailbox
	path, name string // as the store has it, and below the parent
	role       string
	sortOrder  uint32
	subscribed bool
}

// mailboxes are in the order of their ids.
type mailboxes []*mailbox

// The memory of a mailbox with its JMAP object, and the most of a subscription.
const mailboxBytes, subscriptionBytes = 4 << 10, 1 << 10

func (a *account) mailboxes() (mailboxes, error) {
	records, err := a.view.Mailboxes(a.Owner)
	if err != nil {
		return nil, err
	}
	subscriptions, err := a.view.Subscriptions(a.Owner)
	if err == nil {
		err = a.listMemory.Need(mailboxBytes*int64(len(records)) + subscriptionBytes*int64(len(subscriptions)))
	}
	if err != nil {
		return nil, err
	}
	var boxes mailboxes
	byPath, taken := map[string]*mailbox{}, map[string]bool{}
	for _, r := range records {
		_, subscribed := slices.BinarySearch(subscriptions, r.Name)
		m := &mailbox{id: store.MailboxID(r.Id), path: r.Name, name: r.Name, sortOrder: r.SortOrder, subscribed: subscribed || a.guest() != 0}
		if !a.Rights(m.id).Has(store.RightLookup) {
			continue
		}
		if r.Name == "INBOX" {
			m.name, m.role = "Inbox", inboxRole
		} else if !taken[r.SpecialUse] { // RFC 8621 §2: no two have the same role, which IMAP allows
			m.role, taken[r.SpecialUse] = strings.ToLower(strings.TrimPrefix(r.SpecialUse, `\`)), true
		}
		boxes, byPath[m.path] = append(boxes, m), m
	}
	for _, m := range boxes {
		for i := range m.path {
			if m.path[i] == state.Separator[0] && byPath[m.path[:i]] != nil {
				m.parent, m.name = byPath[m.path[:i]], m.path[i+1:]
			}
		}
	}
	return boxes, nil
}

func (all mailboxes) find(f func(*mailbox) bool) *mailbox {
	if i := slices.IndexFunc(all, f); i >= 0 {
		return all[i]
	}
	return nil
}

func (all mailboxes) byID(id uint64) *mailbox {
	return all.find(func(m *mailbox) bool { return m.id == store.MailboxID(id) })
}

func (all mailboxes) ids() []store.MailboxID {
	ids := make([]store.MailboxID, len(all))
	for i, m := range all {
		ids[i] = m.id
	}
	return ids
}

// withRole is 0 for none.
func (all mailboxes) withRole(role string) store.MailboxID {
	if m := all.find(func(m *mailbox) bool { return m.role == role }); m != nil {
		return m.id
	}
	return 0
}

// parentID is "" at the top.
func (m *mailbox) parentID() string {
	if m.parent == nil {
		return ""
	}
	return m.parent.id.String()
}

// line is the mailbox behind all that are above it, from the top; empty for nil.
func (m *mailbox) line() mailboxes {
	if m == nil {
		return nil
	}
	return append(m.parent.line(), m)
}

// getMailboxes is RFC 8621 §2.1.
func (a *account) getMailboxes(_ context.Context, args *jmap.GetArgs) (*jmap.GetResult, error) {
	boxes, err := a.mailboxes()
	if err != nil {
		return nil, err
	}
	objects, trash := make([]jmap.Object, len(boxes)), boxes.withRole("trash")
	for i, m := range boxes {
		objects[i] = a.mailboxObject(m, trash)
	}
	if args.IDs != nil || len(boxes) <= jmap.MaxGet {
		return args.Answer(a.mailboxState(), objects, mailboxProperties)
	}
	// Every client begins by asking for all mailboxes, and could not open an account with more than maxObjectsInGet of them.
	res := &jmap.GetResult{AccountID: args.AccountID, State: a.mailboxState()}
	for some := range slices.Chunk(objects, jmap.MaxGet) {
		part, err := args.Answer(res.State, some, mailboxProperties)
		if err != nil {
			return nil, err
		}
		res.List = append(res.List, part.List...)
	}
	return res, nil
}

// removeRights are needed to take a message out of a mailbox (RFC 8621 §2).
const removeRights = store.RightDeleteMessages | store.RightExpunge

func (a *account) mailboxObject(m *mailbox, trash store.MailboxID) jmap.Object {
	counts, may := a.Counts(m.id, trash), a.Rights(m.id).Has
	movable := may(store.RightDeleteMailbox) && m.role != inboxRole
	return jmap.Object{"id": m.id.String(), "name": m.name, "parentId": orNull(m.parentID()), "role": orNull(m.role), "sortOrder": m.sortOrder,
		"totalEmails": counts.Emails, "unreadEmails": counts.UnreadEmails, "totalThreads": counts.Threads, "unreadThreads": counts.UnreadThreads,
		"isSubscribed": m.subscribed, "myRights": jmap.Object{"mayReadItems": may(store.RightRead), "mayAddItems": may(store.RightInsert),
			"mayRemoveItems": may(removeRights), "maySetSeen": may(store.RightSeen), "maySetKeywords": may(store.RightWrite),
			"mayCreateChild": may(store.RightCreate), "mayRename": movable, "mayDelete": movable, "maySubmit": may(store.RightPost)}}
}

func orNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}
