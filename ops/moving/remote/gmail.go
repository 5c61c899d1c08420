package remote

import (
	"context"
	"slices"
	"strings"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
	"github.com/quorumail/quorumail/ops/moving/internal/takeout"
)

// attrImportedView replaces the attribute of a partial view that has to be imported.
const attrImportedView imap.MailboxAttr = "imported view"

// xlistAttrs maps the attributes of Gmail's older XLIST, which other servers have copied.
var xlistAttrs = map[string]imap.MailboxAttr{`\allmail`: imap.MailboxAttrAll, `\starred`: imap.MailboxAttrFlagged, `\spam`: imap.MailboxAttrJunk}

func isGmailParent(name string) bool {
	return strings.EqualFold(name, "[Gmail]") || strings.EqualFold(name, "[Google Mail]")
}

// isPartialView reports whether a folder is a view such as "Starred" or "Important".
func isPartialView(x *imap.ListData) bool {
	return hasAttr(x.Attrs, imap.MailboxAttrFlagged, imap.MailboxAttrImportant)
}

// resolveViews normalises the attributes of views. A partial view can be left out only if "All
// Mail" is there. Otherwise it may be the only folder that shows a message.
func (s *Source) resolveViews(l *listing) (notes []moving.Problem) {
	hasAll := false
	for _, x := range l.folders {
		for i, a := range x.Attrs {
			if standard, ok := xlistAttrs[strings.ToLower(string(a))]; ok {
				x.Attrs[i] = standard
			}
		}
		parent, child, _ := strings.Cut(x.Mailbox, string(x.Delim))
		switch { // another server may hold a copy of Gmail's views, without their attributes
		case !isGmailParent(parent):
		case strings.EqualFold(child, "All Mail"):
			x.Attrs = append(x.Attrs, imap.MailboxAttrAll)
		case takeout.IsView(child):
			x.Attrs = append(x.Attrs, imap.MailboxAttrFlagged)
		}
		hasAll = hasAll || selectable(x) && hasAttr(x.Attrs, imap.MailboxAttrAll)
	}
	if hasAll {
		return nil
	}
	for _, x := range l.folders {
		for i := range x.Attrs {
			if hasAttr(x.Attrs[i:i+1], imap.MailboxAttrFlagged, imap.MailboxAttrImportant) {
				x.Attrs[i] = attrImportedView
			}
		}
	}
	if s.gmail {
		notes = append(notes, moving.Problem{Where: "All Mail", Note: true,
			Reason: `Gmail does not show this folder, so archived messages without a label are not imported; select "Show in IMAP" in Gmail's label settings`})
	}
	return notes
}

// gmailLabel returns a folder's name in X-GM-LABELS.
func gmailLabel(name, use string) string {
	switch {
	case name == inboxName:
		return `\Inbox`
	case use == moving.UseSent:
		return `\Sent`
	case use == moving.UseDrafts:
		return `\Draft`
	}
	return name
}

// onlyInView returns the messages of a view that no other folder has.
func (s *Source) onlyInView(ctx context.Context, view string, r *reader, uids []uint32) ([]uint32, error) {
	if len(uids) == 0 {
		return nil, nil
	}
	elsewhere := map[moving.Key]bool{}
	for _, name := range slices.Concat(s.lists, s.views[:max(0, slices.Index(s.views, view))]) {
		other := s.reader(name)
		listed, _, err := other.uids(ctx)
		if err == nil {
			err = other.identities(ctx, listed, "", func(_ imapclient.Message, id moving.Key) { elsewhere[id] = true })
		}
		if isFatal(err) { // an unreadable folder is reported by itself, and the view provides its mail
			return nil, err
		}
	}
	extra := ""
	if s.gmail && len(s.excludedLabels) > 0 { // excluded folders are never opened
		extra = "X-GM-LABELS "
	}
	excluded := func(label string) bool { return slices.Contains(s.excludedLabels, decodeName(label)) }
	skip := map[uint32]bool{}
	err := r.identities(ctx, uids, extra, func(m imapclient.Message, id moving.Key) {
		skip[m.UID] = elsewhere[id] || slices.ContainsFunc(m.Labels, excluded)
	})
	return slices.DeleteFunc(uids, func(uid uint32) bool { return skip[uid] }), err
}

// identities calls take with what a message has in every folder: its size, date and Message-ID.
func (r *reader) identities(ctx context.Context, uids []uint32, extraItems string, take func(imapclient.Message, moving.Key)) error {
	f := fetch{items: extraItems + "INTERNALDATE RFC822.SIZE BODY.PEEK[HEADER.FIELDS (Message-ID)]"}
	f.take = func(m imapclient.Message) (bool, error) {
		if m.Body != nil {
			take(m, moving.NewKey(m.Size, m.Date.Unix(), strings.TrimSpace(headerOf(m).Get("Message-ID"))))
		}
		return m.Body != nil, nil
	}
	for page := range slices.Chunk(uids, moving.BatchItems) {
		if err := r.each(ctx, page, f); err != nil {
			return err
		}
	}
	return nil
}
