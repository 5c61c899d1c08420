package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/emersion/go-imap/v2"

	"github.com/quorumail/quorumail/ops/moving"
	imapwire "github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
)

const inboxName = "INBOX"

// listing is the result of LIST and NAMESPACE, with names in UTF-8.
type listing struct {
	folders  []*imap.ListData
	spaces   *imap.NamespaceData
	extended bool // subscriptions are known
	unparsed []error
}

// Folders implements moving.Source.
func (s *Source) Folders(ctx context.Context) (folders []moving.Folder, problems []moving.Problem, err error) {
	l, err := s.list(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("list the folders: %w", err)
	}
	for _, err := range l.unparsed {
		problems = append(problems, moving.Problem{Where: "folder list", Reason: "a folder was skipped: " + err.Error()})
	}
	problems = append(problems, s.resolveViews(l)...)
	names := exchangeNamesIn(l.folders)
	s.lists, s.views, s.excludedLabels = nil, nil, nil
	own, notes := l.ownFolders()
	problems = append(problems, notes...)
	for i, destination := range moving.Destinations(own) {
		f := own[i]
		if s.excluded(f) || s.excluded(destination) { // the import reports it
			folders, s.excludedLabels = append(folders, f), append(s.excludedLabels, gmailLabel(f.SourceName, f.Use))
			continue
		}
		kind, err := s.inspect(ctx, &f, names)
		switch {
		case err != nil:
			return nil, nil, err
		case kind != "":
			problems = append(problems, moving.Problem{Where: f.SourceName, Folder: f.Name, Note: true,
				Reason: fmt.Sprintf("left out: an Exchange %s folder, not mail (items: %d)", kind, f.Work)})
		case f.At.(mailbox).all:
			folders, s.views = append(folders, f), append(s.views, f.SourceName)
		default:
			folders, s.lists = append(folders, f), append(s.lists, f.SourceName)
		}
	}
	return folders, problems, nil
}

// ownFolders returns the account's own folders, and a note for each folder that is left out.
func (l *listing) ownFolders() (folders []moving.Folder, notes []moving.Problem) {
	for _, x := range l.folders {
		if f, ok := folderOf(x, l.spaces, l.extended); ok {
			folders = append(folders, f)
		} else if reason := whyLeftOut(x, l.spaces); reason != "" {
			notes = append(notes, moving.Problem{Where: x.Mailbox, Reason: reason, Note: true})
		}
	}
	return folders, notes
}

// inspect counts the messages of a folder. It returns the folder's kind if it does not hold mail.
func (s *Source) inspect(ctx context.Context, f *moving.Folder, names map[string]string) (kind string, err error) {
	r := s.reader(f.At.(mailbox).name)
	err = s.pool.do(ctx, r.name, func(conn *connection) error {
		count, err := conn.Count(r.name)
		f.Work = int64(count)
		return err
	})
	if isFatal(err) { // after any other error, EXAMINE shows whether the folder is readable
		return "", err
	}
	return s.nonMailKind(ctx, r, *f, names)
}

func (s *Source) list(ctx context.Context) (*listing, error) {
	l := &listing{spaces: &imap.NamespaceData{}}
	send := func(extended bool) error {
		return s.pool.do(ctx, "", func(conn *connection) (err error) {
			options := ""
			if l.extended = extended && conn.Has("LIST-EXTENDED"); l.extended {
				if options = "SUBSCRIBED"; conn.Has("SPECIAL-USE") {
					options += " SPECIAL-USE"
				}
			}
			if l.folders, l.unparsed, err = conn.List(options); err == nil && len(l.folders) == 0 && classify(conn.LastStatus(), "") == throttled {
				return conn.LastStatus()
			}
			return err
		})
	}
	err := send(true)
	if err != nil && !isFatal(err) && l.extended {
		err = send(false)
	}
	if err != nil {
		return nil, err
	}
	err = s.pool.do(ctx, "", func(conn *connection) (err error) {
		if conn.Has("NAMESPACE") {
			l.spaces, err = conn.Namespace()
		}
		return err
	})
	if err != nil && (isFatal(err) || classify(err, "") != refused) {
		return nil, err
	}
	s.wireNames = l.decodeNames()
	l.addPrefixes()
	return l, nil
}

// decodeNames converts the names to UTF-8 and returns their original spellings. It removes
// repeated folders, and adds INBOX if the server did not list it.
func (l *listing) decodeNames() map[string]string {
	wire, seen := map[string]string{}, map[string]bool{}
	l.folders = slices.DeleteFunc(l.folders, func(x *imap.ListData) bool {
		raw := x.Mailbox
		if strings.EqualFold(raw, inboxName) {
			raw = inboxName
		}
		if seen[raw] {
			return true
		}
		for x.Mailbox = decodeName(raw); wire[x.Mailbox] != ""; { // such as "R&D" and "R&-D"
			x.Mailbox += "_"
		}
		wire[x.Mailbox], seen[raw] = raw, true
		return false
	})
	if !seen[inboxName] {
		l.folders = slices.Insert(l.folders, 0, &imap.ListData{Mailbox: inboxName})
	}
	for _, class := range [][]imap.NamespaceDescriptor{l.spaces.Personal, l.spaces.Other, l.spaces.Shared} {
		for i := range class {
			class[i].Prefix = decodeName(class[i].Prefix)
		}
	}
	return wire
}

// decodeName decodes modified UTF-7. Servers also send the names of directories unconverted.
func decodeName(raw string) string {
	if !utf8.ValidString(raw) {
		return mime.DecodeCharset("windows-1252", []byte(raw))
	}
	if name, err := imapwire.DecodeMailbox(raw); err == nil {
		return name
	}
	return raw
}

// addPrefixes adds the prefixes that NAMESPACE does not announce: Courier's "INBOX." if there is no
// NAMESPACE, and the bracketed parent of Gmail's special folders.
func (l *listing) addPrefixes() {
	const courier = inboxName + "."
	outside := func(x *imap.ListData) bool {
		return x.Mailbox != inboxName && (x.Delim != '.' || !strings.HasPrefix(x.Mailbox, courier))
	}
	if len(l.spaces.Personal) == 0 && !slices.ContainsFunc(l.folders, outside) {
		l.spaces.Personal = []imap.NamespaceDescriptor{{Prefix: courier}}
	}
	// An empty prefix would match first.
	l.spaces.Personal = slices.DeleteFunc(l.spaces.Personal, func(d imap.NamespaceDescriptor) bool { return d.Prefix == "" })
	for _, x := range l.folders {
		parent, _, nested := strings.Cut(x.Mailbox, "]/")
		prefix := imap.NamespaceDescriptor{Prefix: parent + "]/"}
		if nested && strings.HasPrefix(parent, "[") && useOf(x) != "" && !slices.Contains(l.spaces.Personal, prefix) {
			l.spaces.Personal = append(l.spaces.Personal, prefix)
		}
	}
}

func selectable(x *imap.ListData) bool {
	return !hasAttr(x.Attrs, imap.MailboxAttrNoSelect, imap.MailboxAttrNonExistent)
}

// whyLeftOut returns the reason why a selectable folder is not imported, or "".
func whyLeftOut(x *imap.ListData, spaces *imap.NamespaceData) string {
	foreign := func(d imap.NamespaceDescriptor) bool {
		return d.Prefix != "" && strings.HasPrefix(x.Mailbox+string(x.Delim), d.Prefix)
	}
	switch {
	case !selectable(x):
		return ""
	case slices.ContainsFunc(spaces.Other, foreign) || slices.ContainsFunc(spaces.Shared, foreign):
		return "left out: a shared folder or another user's folder"
	case isPartialView(x):
		return "left out: a view of messages that are in other folders"
	}
	return ""
}

// folderOf converts one response of LIST. It returns false if the folder is not imported.
func folderOf(x *imap.ListData, spaces *imap.NamespaceData, extended bool) (f moving.Folder, ok bool) {
	if !selectable(x) || whyLeftOut(x, spaces) != "" {
		return f, false
	}
	name := x.Mailbox
	for _, own := range spaces.Personal { // such as "INBOX."
		if rest, ok := strings.CutPrefix(name, own.Prefix); ok && rest != "" {
			name = rest
			break
		}
	}
	return moving.Folder{
		Name:       cmp.Or(levels(name, x.Delim), moving.CleanLevel(name), "Unnamed"),
		SourceName: x.Mailbox,
		Use:        useOf(x),
		Subscribed: !extended || hasAttr(x.Attrs, imap.MailboxAttrSubscribed) || x.Mailbox == inboxName,
		At:         mailbox{name: x.Mailbox, all: hasAttr(x.Attrs, imap.MailboxAttrAll, attrImportedView)},
	}, true
}

func useOf(x *imap.ListData) string {
	if hasAttr(x.Attrs, imap.MailboxAttrAll) {
		return moving.UseArchive
	}
	for _, use := range []string{moving.UseTrash, moving.UseSent, moving.UseJunk, moving.UseDrafts, moving.UseArchive} {
		if hasAttr(x.Attrs, imap.MailboxAttr(use)) {
			return use
		}
	}
	return ""
}

// hasAttr reports whether attrs contains one of the wanted attributes.
func hasAttr(attrs []imap.MailboxAttr, wanted ...imap.MailboxAttr) bool {
	return slices.ContainsFunc(attrs, func(a imap.MailboxAttr) bool {
		return slices.ContainsFunc(wanted, func(w imap.MailboxAttr) bool { return strings.EqualFold(string(a), string(w)) })
	})
}

// levels returns a name with "/" between its levels, and without Gmail's prefix.
func levels(name string, delim rune) string {
	parts := []string{name}
	if delim != 0 {
		parts = strings.Split(name, string(delim))
	}
	var out []string
	for i, p := range parts {
		if p = moving.CleanLevel(p); p != "" && (i > 0 || !isGmailParent(p)) {
			out = append(out, p)
		}
	}
	return strings.Join(out, "/")
}
