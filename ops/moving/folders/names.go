package folders

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// folder is the mail folder that a file or directory stands for. The zero value is the top.
type folder struct {
	name string
	// key is the name in the messages' import keys. It depends only on the path, and must not
	// change between versions: a repeated import would duplicate the messages.
	key      string
	former   string // the key name of earlier versions, if it differs
	original string // the name before Tree.arrange changed it
	imap     bool   // the folder is a copy of one on an IMAP server
}

// wrappers are the directories in which programs put all mail folders.
var wrappers = []string{
	"outlook data file", "outlook-datendatei", "personal folders", "persönliche ordner", "top of outlook data file",
	"top of personal folders", "local folders", "lokale ordner", "thư mục cục bộ", "takeout", "mail", "imapmail",
	"maildir", "profiles",
}

// below joins a name to that of its parent.
func below(parent, name string, isInbox func(string) bool) string {
	switch {
	case parent == "" && slices.Contains(wrappers, strings.ToLower(name)):
		return ""
	case parent == "" && isInbox(name):
		return inbox
	case parent == "" || name == "":
		return parent + name
	}
	return parent + "/" + name
}

func (f folder) join(name, key string) folder {
	return folder{name: below(f.name, name, moving.IsInbox), key: below(f.key, key, isKeyInbox), imap: f.imap}
}

// own is join for a name that a user chose, which may be that of a wrapper.
func (f folder) own(name, key string) folder {
	out := f.join(name, key)
	out.name = cmp.Or(out.name, name)
	return out
}

// child returns the folder for a subdirectory. MDaemon appends ".IMAP" and Eudora ".fol".
func (f folder) child(dir string) folder {
	return f.join(folderName(trimExtension(dir, ".imap .fol")), folderName(dir))
}

// plus returns the folder for a Maildir++ directory: ".Archive.2020" is Archive/2020.
func (f folder) plus(dir string) folder {
	var levels []string
	for level := range strings.SplitSeq(dir, ".") {
		if level = moving.CleanLevel(decodeName(level)); level != "" {
			levels = append(levels, level)
		}
	}
	f.imap = true
	return f.own(strings.Join(levels, "/"), strings.Join(levels, "/"))
}

// readpstDuplicate matches the name that readpst gives the second folder with the same name.
var readpstDuplicate = lazy.Regexp(`^(.+)\.mbox0*([1-9][0-9]*)$`)

var eudoraNames = map[string]string{"in.mbx": inbox, "out.mbx": "Sent"}

// mbox returns the folder for an mbox file in the directory that f stands for.
func (f folder) mbox(e *entry, account string) folder {
	file := trimExtension(e.name, ".gz .bz2 .xz .zst .lz4")
	base := trimExtension(trimExtension(trimExtension(file, ".mbox"), ".mbx"), ".mbs")
	dir := filepath.Dir(e.path)
	local, _, _ := strings.Cut(account, "@")
	name := folderName(base)
	if strings.EqualFold(base, "mbox") || strings.EqualFold(base, local) || strings.EqualFold(base, account) ||
		filepath.Base(dir) == "mail" && filepath.Dir(dir) == "/var" {
		name = inbox
	}
	out := f.own(cmp.Or(eudoraNames[strings.ToLower(file)], name), name)
	if m := readpstDuplicate().FindStringSubmatch(file); m != nil {
		out.name = f.join(fmt.Sprintf("%s (%s)", folderName(m[1]), m[2]), "").name
	}
	// readpst -r and -k put a folder's messages into the folder's own directory.
	if strings.EqualFold(file, "mbox") || file != base && filepath.Base(dir) == "."+base+".directory" {
		out.name = f.name
	}
	return out
}

// trimExtension removes one of the extensions in list, unless nothing would remain.
func trimExtension(name, list string) string {
	if ext := filepath.Ext(name); ext != name && hasExtension(name, list) {
		return strings.TrimSuffix(name, ext)
	}
	return name
}

// folderName converts the name of a file or directory to one level of a folder name.
func folderName(name string) string {
	for _, ext := range []string{".sbd", ".mbox"} {
		name = strings.TrimSuffix(name, ext)
	}
	return moving.CleanLevel(decodeName(name))
}

// decodeName decodes a file name in modified UTF-7, in UTF-8 or in a Windows code page.
func decodeName(name string) string {
	if decoded, err := imap.DecodeMailbox(strings.ReplaceAll(name, escapedDot, ".")); err == nil {
		return decoded
	}
	if utf8.ValidString(name) {
		return name
	}
	if text, err := textfile.Decode([]byte(name)); err == nil {
		return string(text)
	}
	return strings.ToValidUTF8(name, "_")
}

// escapedDot is a dot in a Maildir++ name, where a plain dot separates levels.
const escapedDot = "&AC4-"
