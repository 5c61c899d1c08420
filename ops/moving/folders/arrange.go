package folders

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/moving"
)

// arrange removes what programs put above the user's folders, so that the special folders are at
// the top level.
func (t *Tree) arrange() {
	boxes := slices.DeleteFunc(slices.Clone(t.boxes), func(b *box) bool { return b.exact || b.labelled })
	if root := accountRoot(boxes); root != "" {
		for _, b := range boxes {
			if rest, ok := cutFolder(b.name, root); ok {
				b.rename(rest)
			}
		}
		for i, p := range t.problems {
			t.problems[i].Folder, _ = cutFolder(p.Folder, root)
		}
	}
	removeInboxPrefix(boxes)
	removeGmailPrefix(boxes)
}

// cutFolder returns the part of a name below a parent. For the parent itself that is "".
func cutFolder(name, parent string) (rest string, ok bool) {
	if name == parent {
		return "", true
	}
	return strings.CutPrefix(name, parent+"/")
}

func (b *box) rename(name string) {
	if b.original == "" {
		b.original = b.name
	}
	top, _, _ := strings.Cut(name, "/")
	if b.name = name; name == "" || moving.IsInbox(top) {
		b.name = inbox + name[len(top):]
	}
}

// accountRoot returns the folder that stands for the whole account, such as the top folder of a
// PST file, or "" if there is none. It contains everything else and has the special folders.
func accountRoot(boxes []*box) string {
	if len(boxes) == 0 {
		return ""
	}
	levels := strings.Split(boxes[0].name, "/")
	for n := 1; n <= len(levels); n++ {
		root := strings.Join(levels[:n], "/")
		if levels[n-1] == inbox || moving.UseOf(levels[n-1]) != "" || gmailPrefix(levels[n-1]+"/") != "" {
			return ""
		}
		uses, certain := map[string]bool{}, false
		for _, b := range boxes {
			rest, ok := cutFolder(b.name, root)
			if !ok {
				return ""
			}
			child, _, _ := strings.Cut(rest, "/")
			certain = certain || rest == "" && b.top || moving.IsInbox(child)
			if use := moving.UseOf(child); use != "" {
				uses[use] = true
			}
		}
		if certain || len(uses) > 1 || len(uses) == 1 && (strings.Contains(root, "@") || uses[moving.UseSent]) {
			return root
		}
	}
	return ""
}

// removeInboxPrefix handles servers such as Courier, which keep all folders below INBOX. If some
// folders are not below INBOX, the others are real subfolders and only the special ones move,
// unless the top level has a folder with that use and with mail.
func removeInboxPrefix(boxes []*box) {
	below, special := map[*box]string{}, map[*box]bool{}
	others, inUse := false, map[string]bool{}
	for _, b := range boxes {
		if use := moving.UseOf(b.name); use != "" && b.bytes > 0 {
			inUse[use] = true
		}
	}
	for _, b := range boxes {
		rest, ok := strings.CutPrefix(b.name, inbox+"/")
		if dotted, isDotted := strings.CutPrefix(b.name, inbox+"."); isDotted {
			rest, ok, b.imap = strings.ReplaceAll(dotted, ".", "/"), true, true
		}
		if !ok || !b.imap {
			others = others || b.name != inbox
			continue
		}
		top, _, _ := strings.Cut(rest, "/")
		if below[b] = rest; moving.UseOf(top) != "" && !inUse[moving.UseOf(top)] {
			special[b] = true
		}
	}
	for b, rest := range below {
		if special[b] || len(special) > 0 && !others {
			b.rename(rest)
			b.original = inbox + "." + strings.ReplaceAll(rest, "/", ".")
		}
	}
}

func gmailPrefix(name string) string {
	for _, prefix := range []string{"[Gmail]/", "[Gmail].", "[Google Mail]/", "[Google Mail]."} {
		if len(name) >= len(prefix) && strings.EqualFold(name[:len(prefix)], prefix) {
			return name[:len(prefix)]
		}
	}
	return ""
}

// removeGmailPrefix handles copies of Gmail's IMAP folders. Below "[Gmail]" are the special
// folders, and views such as All Mail, Important and Starred in the account's language.
func removeGmailPrefix(boxes []*box) {
	var views, others []*box
	for _, b := range boxes {
		prefix := gmailPrefix(b.name)
		name := strings.TrimPrefix(b.name, prefix)
		if prefix == "" || name == "" {
			others = append(others, b)
			continue
		}
		if b.rename(name); strings.EqualFold(name, "Bin") {
			b.use = moving.UseTrash
		}
		if b.use == "" && moving.UseOf(name) == "" && isGmailView(name) {
			b.name, b.use = moving.NameOf(moving.UseArchive), moving.UseArchive
			views = append(views, b)
		} else {
			others = append(others, b)
		}
	}
	slices.SortStableFunc(views, func(a, b *box) int { return cmp.Compare(b.bytes, a.bytes) }) // All Mail first
	for _, view := range views {
		unfiltered := *view
		view.list = withoutCopies(view.list, others)
		others = append(slices.Clip(others), &unfiltered)
	}
}

// withoutCopies lists only the messages of a view that none of the other boxes has.
func withoutCopies(list func(context.Context, *box) ([]*found, error), others []*box) func(context.Context, *box) ([]*found, error) {
	return func(ctx context.Context, view *box) ([]*found, error) {
		elsewhere := map[digest]bool{}
		for _, b := range others {
			messages, _ := b.list(ctx, b) // an error is reported when that box is imported
			for _, m := range messages {
				elsewhere[m.digest] = true
			}
		}
		messages, err := list(ctx, view)
		all := len(messages)
		messages = slices.DeleteFunc(messages, func(m *found) bool { return m.Problem == "" && elsewhere[m.digest] })
		if copies := all - len(messages); copies > 0 {
			messages = append(messages, &found{Item: moving.Item{Where: view.original, Note: true,
				Problem: fmt.Sprintf("left out %d copies of messages that are in other folders", copies)}})
		}
		return messages, err
	}
}
