package moving

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/specialuse"
)

// Uses of mailboxes (RFC 6154) that every account here has one for.
const (
	UseArchive = `\Archive`
	UseDrafts  = `\Drafts`
	UseJunk    = `\Junk`
	UseSent    = `\Sent`
	UseTrash   = `\Trash`
)

// IsInbox reports whether a name is that of the inbox in some mail client or language.
func IsInbox(name string) bool { return specialuse.IsInbox(name) }

// UseOf returns the use that a folder's name indicates, or "".
func UseOf(name string) string { return specialuse.Of(name) }

// NameOf is the name under which an account here has the mailbox of a use.
func NameOf(use string) string { return strings.TrimPrefix(use, `\`) }

// CleanLevel makes of a text one level of a mailbox's name.
func CleanLevel(name string) string {
	name = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsControl(r):
			return -1
		case r == '/':
			return '-'
		}
		return r
	}, norm.NFC.String(name))
	return strings.TrimSpace(name)
}

var uses = []string{UseArchive, UseDrafts, UseJunk, UseSent, UseTrash}

// assignUses derives the uses that the source does not state from the folders' names. It gives
// these folders their standard names, and moves their subfolders with them.
func assignUses(folders []Folder) []Folder {
	stated, atTop := map[string]bool{}, map[string]bool{}
	for _, f := range folders {
		stated[f.Use] = true
		if use := cmp.Or(f.Use, UseOf(f.Name)); use != "" && !strings.Contains(f.Name, "/") {
			atTop[use] = true
		}
	}
	out := slices.Clone(folders)
	renamed := map[string]string{}
	for i, f := range folders {
		if f.Exact {
			continue
		}
		if use := cmp.Or(UseOf(f.Name), useBelowInbox(f, atTop)); f.Use == "" && !stated[use] {
			out[i].Use = use
		}
		if slices.Contains(uses, out[i].Use) {
			renamed[f.Name] = NameOf(out[i].Use)
		}
	}
	for i, f := range out {
		for parent := f.Name; !f.Exact && parent != ""; parent = parent[:max(0, strings.LastIndex(parent, "/"))] {
			if name := renamed[parent]; name != "" {
				out[i].Name = name + f.Name[len(parent):]
				break
			}
		}
	}
	return out
}

// useBelowInbox returns the use of a folder such as INBOX/Sent, where servers with an "INBOX."
// prefix keep it. If the special folders are at the top level, it is a user's own subfolder.
func useBelowInbox(f Folder, atTop map[string]bool) string {
	top, name, _ := strings.Cut(f.Name, "/")
	use := UseOf(name)
	prefixed := strings.HasPrefix(strings.ToUpper(f.SourceName), inbox+".")
	if !strings.EqualFold(top, inbox) || atTop[use] || !prefixed && (len(atTop) > 0 || use == UseArchive) {
		return ""
	}
	return use
}
