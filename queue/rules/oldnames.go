package rules

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/specialuse"
	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// A script that was written for Courier, Cyrus or Dovecot names folders as that server did:
// "INBOX.Lists.Go", "Lists.Go", "INBOX/Lists/Go", or in modified UTF-7. An import stores that
// folder as "Lists/Go", and "INBOX.Spam" as the account's junk folder.

// findMailbox returns the folder with this name, or else the folder that an import has created for
// a folder of this name. It returns nil if there is neither.
func (r *run) findMailbox(name string) (*storepb.Mailbox, error) {
	mb, err := r.mailboxNamed(name)
	if mb != nil || err != nil {
		return mb, err
	}
	paths := importedPaths(name)
	if mb, err := r.firstNamed(paths); mb != nil || err != nil {
		return mb, err
	}
	for _, path := range paths {
		top, below, nested := strings.Cut(path, state.Separator)
		mb, err := r.mailboxWithUse(specialuse.Of(top))
		if mb != nil && nested {
			mb, err = r.mailboxNamed(mb.Name + state.Separator + below)
		}
		if mb != nil || err != nil {
			return mb, err
		}
	}
	return nil, nil
}

func (r *run) firstNamed(names []string) (*storepb.Mailbox, error) {
	for _, name := range names {
		if mb, err := r.mailboxNamed(name); mb != nil || err != nil {
			return mb, err
		}
	}
	return nil, nil
}

// importedPaths returns the paths that an import may have given a folder, the likeliest first.
func importedPaths(name string) []string {
	name = decodeUTF7(name)
	separator, rest := cutInbox(name)
	switch separator {
	case ".":
		// Without a namespace prefix, "INBOX.Sub" was a subfolder of INBOX, and "Sub" another folder.
		return slices.Compact([]string{"INBOX/" + dotsToLevels(rest), dotsToLevels(rest), rest})
	case "/":
		return []string{name, rest}
	}
	if parent, child, _ := strings.Cut(name, "/"); parent == "[Gmail]" || parent == "[Google Mail]" {
		return []string{child}
	}
	return slices.Compact([]string{name, dotsToLevels(name)})
}

// cutInbox removes the prefix "INBOX." or "INBOX/". separator is "" if there is no such prefix.
func cutInbox(name string) (separator, rest string) {
	const n = len("INBOX")
	if len(name) > n+1 && strings.EqualFold(name[:n], "INBOX") && (name[n] == '.' || name[n] == '/') {
		return name[n : n+1], name[n+1:]
	}
	return "", name
}

// dotsToLevels converts a path whose separator is a dot. As in an import, "/" in a level becomes "-".
func dotsToLevels(path string) string { return strings.NewReplacer("/", "-", ".", "/").Replace(path) }

func decodeUTF7(name string) string {
	if decoded, err := imap.DecodeMailbox(name); err == nil {
		return norm.NFC.String(decoded)
	}
	return name
}

// mailboxToCreate resolves the name in "fileinto :create". It returns the existing folder, or else
// the name of the new one.
func (r *run) mailboxToCreate(name string) (*storepb.Mailbox, string, error) {
	separator, rest := cutInbox(decodeUTF7(name))
	if separator != "." {
		// Nothing shows that the script is old, so "Spam" is not taken for the junk folder, and a
		// path with our own separator means exactly that path.
		names := []string{name, decodeUTF7(name)}
		if !strings.Contains(name, state.Separator) {
			names = append(names, importedPaths(name)...)
		}
		mb, err := r.firstNamed(names)
		return mb, name, err
	}
	if mb, err := r.findMailbox(name); mb != nil || err != nil {
		return mb, name, err
	}
	// A new subfolder goes below its imported parent.
	if i := strings.LastIndex(rest, "."); i > 0 {
		parent, err := r.findMailbox("INBOX." + rest[:i])
		if parent != nil || err != nil {
			return nil, parent.GetName() + state.Separator + dotsToLevels(rest[i+1:]), err
		}
	}
	return nil, dotsToLevels(rest), nil
}
