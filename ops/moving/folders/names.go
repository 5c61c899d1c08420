package folders

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// wrappers are folders in which programs put all others: they are no mail folders.
var wrappers = []string{"outlook data file", "outlook-datendatei", "personal folders", "persönliche ordner", "top of outlook data file", "top of personal folders", "local folders",
	"lokale ordner", "thư mục cục bộ", "takeout", "mail", "imapmail", "maildir", "profiles"}

// isAccount tells whether a folder of the disk is that of an account in Thunderbird, which stands above its mail folders and is none.
func isAccount(dir string) bool {
	if strings.HasSuffix(dir, ".sbd") {
		return false
	}
	for _, pattern := range []string{"*.msf", "popstate.dat", "msgFilterRules.dat"} {
		if found, err := filepath.Glob(filepath.Join(escapeGlob.Replace(dir), pattern)); err == nil && len(found) > 0 {
			return true
		}
	}
	return false
}

var escapeGlob = strings.NewReplacer("*", `\*`, "?", `\?`, "[", `\[`, `\`, `\\`)

// below puts a name under that of its parent.
func below(parent, name string) string {
	switch {
	case parent == "" && slices.Contains(wrappers, strings.ToLower(name)):
		return ""
	case parent == "" && moving.IsInbox(name):
		return inbox
	case parent == "" || name == "":
		return parent + name
	}
	return parent + "/" + name
}

// folderName is the name of a mail folder that a file or a folder of the disk stands for: without what programs add, and in UTF-8.
func folderName(name string) string {
	for _, ext := range []string{".sbd", ".mbox"} {
		name = strings.TrimSuffix(name, ext)
	}
	return moving.CleanLevel(decodeName(name))
}

// decodeName reads a name of the disk: modified UTF-7 as IMAP servers write it, UTF-8, or what an old machine left.
func decodeName(name string) string {
	if decoded, ok := decodeUTF7(name); ok {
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

// decodeUTF7 also takes printable letters in shifted form, as escaped writes them.
func decodeUTF7(name string) (string, bool) {
	name = strings.ReplaceAll(name, escapedDot, ".")
	decoded, err := imap.DecodeMailbox(name)
	return decoded, err == nil
}

// escapedDot is a dot in a name of Maildir++, where a dot separates levels.
const escapedDot = "&AC4-"

// ignoredFolder: what programs keep beside mail.
func ignoredFolder(name string) bool {
	return strings.HasPrefix(name, ".") || slices.Contains([]string{"__MACOSX", "courierimapkeywords", "courierimaphieracl"}, name)
}

// ignoredFile: the same, as files.
func ignoredFile(name string) bool {
	lower := strings.ToLower(name)
	for _, ext := range []string{".msf", ".dat", ".idx", ".lock", ".log", ".html", ".json", ".js", ".sqlite", ".ini", ".db", ".plist", ".mab", ".txt", ".css", ".xpi", ".mozlz4", ".wdseml"} {
		if strings.HasSuffix(lower, ext) {
			return true
		}
	}
	return strings.HasPrefix(lower, ".") || strings.HasPrefix(lower, "dovecot") || strings.HasPrefix(lower, "courierimap") || lower == "subscriptions" || lower == "maildirfolder" ||
		lower == "maildirsize" || lower == "table_of_contents"
}

// adviceFor says of a file that holds mail in a form that is not read here what to do with it; "" for others.
func adviceFor(path string) string {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".pst", ".ost":
		return "this is an Outlook data file. Extract it into an empty directory with readpst (Debian package pst-utils): readpst -e -o FOLDER FILE.pst; then run: quorumail import eml FOLDER ADDRESS"
	case ".msg":
		return "this is an Outlook .msg file. Convert it to .eml with msgconvert (Debian package libemail-outlook-message-perl), or export the whole mailbox from Outlook as .pst"
	case ".olm":
		return "this is an Outlook for Mac archive, which only Outlook can read. Migrate the mail over IMAP instead: quorumail import imap --help"
	case ".dbx":
		return "this is an Outlook Express folder. Extract it with undbx (Debian package undbx), then run: quorumail import eml FOLDER ADDRESS"
	case ".zip", ".tgz", ".gz", ".7z", ".rar", ".xz", ".bz2", ".zst", ".tar":
		return "this is a compressed archive: extract it first, then import the extracted files"
	}
	return ""
}
