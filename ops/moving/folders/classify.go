package folders

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/moving/internal/unpack"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/textfile"
)

type fileKind int

const (
	kindUnknown fileKind = iota // may be damaged mail
	kindMessage
	kindMbox
	kindRefused // mail that cannot be read, or a read error
	kindNotMail // a user's document, contact or calendar
	kindIgnored // an empty file, or a program's own file
)

// class is what a file contains.
type class struct {
	kind      fileKind
	reason    string // of kindRefused
	encoded   bool   // compressed, or in UTF-16
	separated bool   // it begins with an mbox separator
	labelled  bool   // an mbox whose first message has Gmail's labels
}

func (c class) isMail() bool { return c.kind == kindMessage || c.kind == kindMbox }

// startBytes is how much of a file is examined to recognize it.
const startBytes = 64 << 10

// readStart returns the first bytes of a file after decompression.
func readStart(e *entry) (start []byte, compressed bool, err error) {
	f, err := e.open()
	if err != nil {
		return nil, false, err
	}
	defer f.close()
	r, format, err := unpack.Reader(bufio.NewReader(f))
	if err != nil {
		return nil, true, err
	}
	start, err = io.ReadAll(io.LimitReader(r, startBytes))
	return start, format != "", err
}

// classify recognizes a file by its contents. The name decides only where the contents do not.
func classify(e *entry) class {
	if strings.HasPrefix(e.name, "._") { // macOS keeps a file's attributes in such a file
		return class{kind: kindIgnored}
	}
	if hasMessageExtension(e.name) { // checked when the folder is listed
		return class{kind: kindMessage}
	}
	start, compressed, err := readStart(e)
	if err != nil && isProgramFile(e.name) || err == nil && len(bytes.TrimSpace(start)) == 0 && len(start) < startBytes {
		return class{kind: kindIgnored}
	}
	if err != nil {
		return class{kind: kindRefused, reason: err.Error()}
	}
	if reason := adviceFor(e.name, start); reason != "" {
		return class{kind: kindRefused, reason: reason}
	}
	text := asText(start)
	c := class{encoded: compressed || isUTF16(start), labelled: bytes.Contains(headerOf(text), []byte("\nX-Gmail-Labels:"))}
	// MH, readpst and MDaemon never put several messages into one file.
	single := isNumber(strings.TrimSuffix(e.name, ".")) && !isYear(e.name) || extension(e.name) == ".msg"
	separators := countSeparators(text)
	c.separated = startsAsMbox(text)
	switch {
	case isCalendarOrContact(text):
		c.kind = kindNotMail
	case c.separated && (!single || separators > 1):
		c.kind = kindMbox
	case isProgramFile(e.name) && !looksLikeMail(text, 3):
		c.kind = kindIgnored
	case separators > 0 && !single && !isDocument(e.name, start):
		c.kind = kindMbox // its beginning is damaged
	case looksLikeMail(text, 2), single && looksLikeMail(text, 1):
		c.kind = kindMessage
	case isDocument(e.name, start):
		c.kind = kindNotMail
	}
	return c
}

// asText converts the start of a file to UTF-8 with LF, without leading blank lines.
func asText(start []byte) []byte {
	text, _ := io.ReadAll(textfile.Message(bytes.NewReader(start))) // invalid characters are replaced
	return bytes.TrimLeft(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), "\r\n\t ")
}

func isUTF16(start []byte) bool {
	if bytes.HasPrefix(start, []byte("\xff\xfe")) || bytes.HasPrefix(start, []byte("\xfe\xff")) {
		return true
	}
	return len(start) >= 4 && (start[0] == 0) != (start[1] == 0) && (start[0] == 0) == (start[2] == 0) && (start[1] == 0) == (start[3] == 0)
}

// headerOf returns the lines before the first blank line.
func headerOf(message []byte) []byte {
	end := 0
	for line := range bytes.Lines(message) {
		if isBlank(line) {
			break
		}
		end += len(line)
	}
	return message[:end]
}

func isBlank(line []byte) bool { return len(bytes.TrimRight(line, "\r\n")) == 0 }

// headerLine matches the beginning of a header field, or the quoted separator that some programs
// write above the header.
var headerLine = lazy.Regexp(`^([!-9;-~]+[ \t]*:|>From )`)

// mailFields are the header fields that distinguish a message from other text with colons.
var mailFields = []string{
	"bcc", "cc", "content-length", "content-type", "date", "delivered-to", "from", "in-reply-to", "message-id",
	"mime-version", "received", "references", "reply-to", "return-path", "sender", "status", "subject", "to",
	"x-gm-thrid", "x-gmail-labels", "x-mozilla-status", "x-mozilla-status2", "x-original-to", "x-unsent",
}

// mailFieldsIn returns the distinct mailFields in the header of a message.
func mailFieldsIn(message []byte) (names []string) {
	for _, f := range mime.ParseHeader(headerOf(message)) {
		if name := strings.ToLower(f.Name); slices.Contains(mailFields, name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// looksLikeMail reports whether a text begins with a header that has enough mailFields. A first
// line that is not a field, such as Outlook's "Microsoft Mail Internet Headers", takes one more.
func looksLikeMail(text []byte, fields int) bool {
	first, _, _ := bytes.Cut(text, []byte("\n"))
	if bytes.ContainsFunc(first, func(r rune) bool { return r < '\t' }) || isCalendarOrContact(text) {
		return false
	}
	if !headerLine().Match(first) && !bytes.HasPrefix(first, fromLine) {
		fields++
	}
	return len(mailFieldsIn(text)) >= fields
}

var errNotMessage = errors.New("not an email message: it does not begin with header fields such as From and Subject")

// whyNotMail explains why the contents of a file are not a message.
func whyNotMail(e *entry) string {
	start, _, _ := readStart(e) // the file was just read
	return cmp.Or(adviceFor("", start), errNotMessage.Error())
}

const calendarLeftOut = "left out a calendar entry or contact"

var calendarOrContact = lazy.Regexp(`(?i)^BEGIN:(VCARD|VCALENDAR|VJOURNAL|VEVENT|VTODO|VNOTE)\b`)

func isCalendarOrContact(text []byte) bool { return calendarOrContact().Match(text) }

func extension(name string) string { return strings.ToLower(filepath.Ext(name)) }

func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// isYear reports whether a number may be the name of a yearly archive.
func isYear(s string) bool { return len(s) == 4 && s >= "1980" && s < "2100" }

func hasExtension(name, list string) bool {
	return slices.Contains(strings.Fields(list), extension(name))
}

func hasMessageExtension(name string) bool { return hasExtension(name, ".eml .emlx .email .rfc822") }

func hasArchiveName(name string) bool {
	return hasExtension(name, ".zip .tar .tgz .tbz .tbz2 .txz .tzst") || extension(strings.TrimSuffix(name, filepath.Ext(name))) == ".tar"
}

// isDocument reports whether a file is a user's file in a format that holds no mail.
func isDocument(name string, start []byte) bool {
	if strings.EqualFold(name, "README") || hasExtension(name, ".txt .md .html .htm .rtf .doc .docx .xls .xlsx .ppt .pptx .odt .ods .odp .csv .ics .vcf .ldif .mab .sieve .siv .mrk") {
		return true
	}
	kind := http.DetectContentType(start)
	return kind == "application/pdf" || slices.Contains([]string{"image", "audio", "video"}, strings.Split(kind, "/")[0]) && extension(name) != ""
}

// isProgramFile reports whether a name is that of an index or a setting, which holds no mail.
func isProgramFile(name string) bool {
	lower := strings.ToLower(name)
	for _, prefix := range []string{".", "dovecot.", "dovecot-", "courierimap", "courierpop3", "cyrus.", "bincimap-"} {
		if strings.HasPrefix(lower, prefix) && !hasArchiveName(name) {
			return true
		}
	}
	names := "subscriptions maildirfolder maildirsize table_of_contents lock imap.mrk message.mrk hiwater.mrk folder.map " +
		"archive_browser.html filterlog.html junklog.html"
	return slices.Contains(strings.Fields(names), lower) ||
		hasExtension(name, ".msf .dat .idx .index .ids .toc .cmeta .ev-summary .lock .lck .log .xml .json .js .sqlite .sqlite-wal "+
			".sqlite-shm .ini .db .plist .css .xpi .mozlz4 .jsonlz4 .wdseml .mozeml .svbin .fld .usr .rc .cpanel")
}

// isProgramDirectory reports whether a directory holds only indexes, or copies made for searching.
func isProgramDirectory(name string) bool {
	return slices.Contains([]string{"__MACOSX", "courierimapkeywords", "courierimaphieracl", ".imap"}, name) || hasExtension(name, ".mozmsgs")
}

// unreadableFormats are formats that may hold mail, by their first bytes or file extensions.
var unreadableFormats = []struct{ magic, extensions, advice string }{
	{"CRYPTED\x03\x07", "", "this message is encrypted by Dovecot's mail_crypt plugin, as mailcow does by default. " +
		"Migrate over IMAP (quorumail import imap), or decrypt a copy of the Maildir with the old server's key (doveadm fs get)"},
	{"!BDN", ".pst .ost", "this is an Outlook data file. Extract it into an empty directory with readpst (Debian package pst-utils): " +
		"readpst -e -o FOLDER FILE.pst; then run: quorumail import eml FOLDER ADDRESS"},
	{"", ".olm", "this is an Outlook for Mac archive, which only Outlook can read. Migrate the mail over IMAP instead: quorumail import imap --help"},
	{"\xcf\xad\x12\xfe", ".dbx", "this is an Outlook Express folder. Extract it with undbx (Debian package undbx), then run: quorumail import eml FOLDER ADDRESS"},
	{"2 M1e C", "", "this file is in Dovecot's dbox format. Migrate over IMAP (quorumail import imap), or convert the mailbox to Maildir with doveadm backup"},
	{"*mbx*", "", "this file is in UW IMAP's mbx format. Migrate over IMAP (quorumail import imap), or convert it to mbox with mailutil"},
	{"BABYL OPTIONS:", "", "this file is in Emacs's Babyl format. Convert it to mbox with M-x unrmail"},
	{"7z\xbc\xaf\x27\x1c", ".7z .rar", "this is a compressed archive: extract it first, then import the extracted files"},
}

// oleMagic begins Outlook's .msg files, and also old Office documents.
const oleMagic = "\xd0\xcf\x11\xe0"

// adviceFor says what to do with a file that may hold mail in an unsupported format. It returns
// "" for other files.
func adviceFor(name string, start []byte) string {
	for _, f := range unreadableFormats {
		if f.magic != "" && bytes.HasPrefix(start, []byte(f.magic)) || hasExtension(name, f.extensions) {
			return f.advice
		}
	}
	switch {
	case bytes.HasPrefix(start, []byte(oleMagic)) && !isDocument(name, nil) && !isProgramFile(name):
		return "this is an Outlook .msg file. Convert it to .eml with msgconvert (Debian package libemail-outlook-message-perl), or export the whole mailbox from Outlook as .pst"
	case (hasArchiveName(name) || unpack.IsArchive(start)) && !isDocument(name, nil) && !isProgramFile(name):
		return "this is an archive among other files: import it separately, or leave it out with --exclude"
	}
	return ""
}
