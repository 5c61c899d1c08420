package folders

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/store"
)

// write makes a folder of files. A name that ends in "/" is a folder.
func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if strings.HasSuffix(name, "/") {
			if err := os.MkdirAll(path, 0o700); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// message is a small one with a subject.
func message(subject string) string {
	return "Received: from a by b; Tue, 2 Jan 2024 10:00:00 +0700\nDate: Mon, 1 Jan 2024 10:00:00 +0000\nSubject: " + subject + "\n\nText.\n"
}

// taken is what came out of a source: for each folder its messages, as "subject flags keywords".
type taken struct {
	folders  map[string][]string
	items    map[string]*moving.Item // by subject
	content  map[string]string       // by subject
	problems []string
	notes    []string
	keys     map[moving.Key]string
}

func read(t *testing.T, path string, o Options) taken {
	t.Helper()
	tree, err := Open(path, o)
	if err != nil {
		t.Fatal(err)
	}
	defer tree.Close()
	return readSource(t, tree)
}

func readSource(t *testing.T, src moving.Source) taken {
	t.Helper()
	out := taken{map[string][]string{}, map[string]*moving.Item{}, map[string]string{}, nil, nil, map[moving.Key]string{}}
	folders, problems, err := src.Folders(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		out.problem(p)
	}
	for _, f := range folders {
		name := f.Name
		if !f.Subscribed {
			name += " (not subscribed)"
		}
		keys := map[moving.Key]bool{}
		var items []*moving.Item
		if err := src.Items(context.Background(), f, func(part []*moving.Item) error { items = append(items, part...); return nil }); err != nil {
			t.Fatal(err)
		}
		if out.folders[name] == nil && !f.Labelled {
			out.folders[name] = []string{}
		}
		good := slices.DeleteFunc(slices.Clone(items), func(it *moving.Item) bool { return it.Problem != "" })
		for _, it := range items {
			if it.Problem != "" {
				out.problem(moving.Problem{Where: it.Where, Reason: it.Problem, Note: it.Note})
			} else if it.Doubt != "" {
				out.problem(moving.Problem{Where: it.Where, Reason: it.Doubt, Doubtful: true})
			}
		}
		if err := src.Contents(context.Background(), f, good, func(it *moving.Item, r io.Reader) error {
			raw, err := io.ReadAll(r)
			if err != nil {
				return err
			}
			_, subject, _ := strings.Cut(string(raw), "Subject: ")
			subject, _, _ = strings.Cut(subject, "\r\n")
			folder := name
			if it.Folder != "" {
				folder = it.Folder
			}
			out.folders[folder] = append(out.folders[folder], strings.TrimSpace(subject+" "+flagLetters(it.Flags)+" "+strings.Join(it.Keywords, " ")))
			if keys[it.Key] {
				t.Errorf("%q has the key of another one", subject)
			}
			keys[it.Key] = true
			out.keys[it.Key], out.items[subject], out.content[subject] = subject, it, string(raw)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range src.(moving.Reviewer).Review() {
		out.problem(p)
	}
	return out
}

func (got *taken) problem(p moving.Problem) {
	switch text := p.Where + ": " + p.Reason; {
	case p.Note:
		got.notes = append(got.notes, text)
	case p.Doubtful:
		got.problems = append(got.problems, text+" (doubtful)")
	default:
		got.problems = append(got.problems, text)
	}
}

// wantProblems checks that the problems match regular expressions, in order.
func (got taken) wantProblems(t *testing.T, want ...string) {
	t.Helper()
	if !slices.EqualFunc(got.problems, want, func(p, w string) bool { return regexp.MustCompile(w).MatchString(p) }) {
		t.Errorf("problems are %q, want %q", got.problems, want)
	}
}

func (got taken) wantNote(t *testing.T, want string) {
	t.Helper()
	if !slices.ContainsFunc(got.notes, regexp.MustCompile(want).MatchString) {
		t.Errorf("notes are %q, want %q", got.notes, want)
	}
}

func flagLetters(f store.Flags) (s string) {
	for i, letter := range "SAFTD" {
		if f&(1<<i) != 0 {
			s += string(letter)
		}
	}
	return s
}

func (got taken) want(t *testing.T, want map[string][]string) {
	t.Helper()
	if diff := cmp.Diff(want, got.folders); diff != "" {
		t.Errorf("folders (-want +got):\n%s", diff)
	}
}

func TestDovecotMaildir(t *testing.T) {
	dir := write(t, map[string]string{
		"cur/1700000003.M1P1.host,S=10,W=12:2,Sab": message("third"),
		"cur/1700000001.M1P1.host:2,RFT":           message("second"),
		"new/1700000002.M1P1.host":                 message("new"),
		"cur/1700000000.M1P1.host:2,DP":            message("not in the list"),
		"tmp/1700000009.M1P1.host":                 message("half"),
		"dovecot-uidlist":                          "3 V1 N9 Gabc\n1 W5 :1700000001.M1P1.host\n2 :1700000003.M1P1.host,S=10,W=12:2,S\n4 :1700000002.M1P1.host\n",
		"dovecot-keywords":                         "0 $Label1\n1 Công\n",
		"dovecot.index.log":                        "x",
		"subscriptions":                            "V\t2\n\nArchive\t2020\nG&APw-nter\n",
		".Archive.2020/cur/1:2,S":                  message("archived"),
		".Archive.2020/new/":                       "",
		".G&APw-nter/cur/":                         "",
		".Thư riêng/cur/2:2,":                      message("UTF-8"),
		".Thư riêng/new/":                          "",
		"courierimapkeywords/":                     "",
	})
	changed := time.Unix(1700000003, 0)
	if err := os.Chtimes(filepath.Join(dir, "cur/1700000003.M1P1.host,S=10,W=12:2,Sab"), changed, changed); err != nil {
		t.Fatal(err)
	}
	got := read(t, dir, Options{})
	got.want(t, map[string][]string{
		"INBOX":                      {"second AFT", "third S $Label1 Công", "new", "not in the list D $Forwarded"},
		"Archive/2020":               {"archived S"},
		"Günter":                     {},
		"Thư riêng (not subscribed)": {"UTF-8"},
	})
	if d := got.items["third"].Date; !d.Equal(changed) {
		t.Errorf("the file's time is no date: %v", d)
	}
	if d := got.items["second"].Date; d.Unix() != 1700000001 {
		t.Errorf("a copy without times has the date %v", d)
	}
	if c := got.content["new"]; c != strings.ReplaceAll(message("new"), "\n", "\r\n") {
		t.Errorf("content %q", c)
	}
	if len(got.problems) > 0 {
		t.Errorf("problems %q", got.problems)
	}
}

func TestMaildirWithNestedFolders(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"cur/": "", "new/": "", "tmp/": "",
		"Archive/cur/1.x:2,S":      message("a"),
		"Archive/2020/cur/1.x:2,S": message("b"),
		"Sent/new/1.x":             message("c"),
	}), Options{})
	got.want(t, map[string][]string{"INBOX": {}, "Archive": {"a S"}, "Archive/2020": {"b S"}, "Sent": {"c"}})
}

// An administrator brings in what belongs to users: what they point to elsewhere is not theirs, and a pipe has no end.
func TestLinksAndPipesInAMaildir(t *testing.T) {
	others := write(t, map[string]string{"cur/1.x:2,S": message("secret"), "new/": "", "letters": "From a Mon Jan  1 10:00:00 2024\n" + message("secret")})
	dir := write(t, map[string]string{"cur/1.a:2,S": message("own"), "new/": "", "Work/new/": ""})
	for name, to := range map[string]string{"cur/2.a:2,S": "cur/1.x:2,S", ".Sent": "", "Work/cur": "cur", "Letters": "letters"} {
		if err := os.Symlink(filepath.Join(others, to), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"cur/3.a:2,S", "subscriptions", "dovecot-uidlist", "dovecot-keywords", manifestFile} {
		if err := syscall.Mkfifo(filepath.Join(dir, name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Open(dir, Options{}); err == nil || !strings.Contains(err.Error(), "not a regular file") {
		t.Errorf("a list of folders that is a pipe: %v", err)
	}
	if err := os.Remove(filepath.Join(dir, manifestFile)); err != nil {
		t.Fatal(err)
	}
	got := read(t, dir, Options{})
	got.want(t, map[string][]string{"INBOX": {"own S"}, "Work": {}})
	got.wantProblems(t, ".Sent: not a regular", "Letters: not a regular", "Work/cur: not a regular", "2.a:2,S: not a regular", "3.a:2,S: not a regular",
		"dovecot-uidlist: .*doubtful", "dovecot-keywords: .*doubtful")
}

func TestCourierMaildir(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"Maildir/cur/1.a:2,S":               message("one"),
		"Maildir/cur/2.a:2,":                message("two"),
		"Maildir/new/":                      "",
		"Maildir/courierimapuiddb":          "1 123 4\n1 2.a\n3 1.a\n",
		"Maildir/courierimapkeywords/:list": "Work\n$Label1\n\n1.a:0 1\n",
		"Maildir/courierimapsubscribed":     "INBOX\nINBOX.Sent\n",
		"Maildir/.Sent/cur/1.a:2,S":         message("sent"),
		"Maildir/.Sent/maildirfolder":       "",
		"Maildir/.Trash/cur/1.a:2,S":        message("deleted"),
	}), Options{})
	got.want(t, map[string][]string{"INBOX": {"two", "one S Work $Label1"}, "Sent": {"sent S"}, "Trash (not subscribed)": {"deleted S"}})
}

func TestThunderbirdProfile(t *testing.T) {
	in := func(status, keys, subject string) string {
		return "From - Mon Jan 01 10:00:00 2024\nX-Mozilla-Status: " + status + "\nX-Mozilla-Status2: 00000000\nX-Mozilla-Keys: " + keys + "      \n" + message(subject)
	}
	got := read(t, write(t, map[string]string{
		"prefs.js":                                     "user_pref",
		"Mail/Local Folders/Inbox":                     in("0001", "$label1 NonJunk", "read") + "\n" + in("0009", "", "expunged") + in("1006", "", "without an empty line before"),
		"Mail/Local Folders/Inbox.msf":                 "// <!-- <mdb:mork:z",
		"Mail/Local Folders/Inbox.sbd/Ng&AOA-y":        in("0000", "", "below"),
		"Mail/Local Folders/Archives.sbd/2023":         in("0000", "", "2023"),
		"Mail/Local Folders/Archives":                  "",
		"Mail/pop.example.org/Inbox":                   in("0001", "", "other account"),
		"Mail/pop.example.org/popstate.dat":            "x",
		"Mail/Maildirs/Inbox/cur/1700000000000.eml":    strings.TrimPrefix(in("0001", "", "of a Maildir"), "From - Mon Jan 01 10:00:00 2024\n"),
		"Mail/Maildirs/Inbox/tmp/":                     "",
		"Mail/Maildirs/Inbox.msf":                      "x",
		"Mail/Maildirs/Inbox.sbd/Work/cur/1700000.eml": in("0000", "", "nested"),
	}), Options{})
	slices.Sort(got.folders["INBOX"])
	got.want(t, map[string][]string{
		"INBOX":         {"of a Maildir S", "other account S", "read S $label1 NonJunk", "without an empty line before AF $Forwarded"},
		"INBOX/Ngày":    {"below"},
		"INBOX/Work":    {"nested"},
		"Archives/2023": {"2023"},
	})
	if c := got.content["read"]; c != strings.ReplaceAll(message("read"), "\n", "\r\n") {
		t.Errorf("Thunderbird's fields are in the message: %q", c)
	}
}

// The forms in which mbox files come, all of the same two messages.
func TestMboxVariants(t *testing.T) {
	first := "Subject: first\n\nHello,\n\nFrom here on it is quoted.\nFrom now on\n\nBye\n"
	second := "Subject: second\n\nText\n"
	quoted := strings.ReplaceAll(first, "\nFrom ", "\n>From ")
	from := "From an@example.org Mon Jan  1 10:00:00 2024\n"
	counted := func(m string) string {
		head, body, _ := strings.Cut(m, "\n\n")
		return fmt.Sprintf("%s\nContent-Length: %d\n\n%s", head, len(body), body)
	}
	hard := strings.ReplaceAll(first, "Bye", "\nFrom an@example.org Mon Jan  1 10:00:00 2024\nSubject: not another\n\nBye")
	for name, tc := range map[string]struct{ mbox, first string }{
		"mboxrd":                   {from + quoted + "\n" + from + second + "\n", first},
		"not quoted":               {from + first + "\n" + from + second + "\n", first},
		"with lengths, mboxcl2":    {from + counted(hard) + "\n" + from + counted(second) + "\n", hard},
		"wrong lengths":            {from + "Content-Length: 7\n" + quoted + "\n" + from + "Content-Length: 99999\n" + second + "\n", first},
		"Windows":                  {strings.ReplaceAll(from+quoted+"\n"+from+second+"\n", "\n", "\r\n"), first},
		"a mark in front":          {mark + from + quoted + "\n" + from + second, first},
		"no dates":                 {"From an\n" + quoted + "\nFrom an\n" + second, first},
		"Google's dates":           {"From 123@xxx Mon Jan 01 10:00:00 +0000 2024\n" + quoted + "\nFrom 123@xxx Mon Jan 01 10:00:00 +0000 2024\n" + second, first},
		"no empty line at the end": {from + quoted + "\n" + from + second, first},
	} {
		got := read(t, filepath.Join(write(t, map[string]string{"old.mbox": tc.mbox}), "old.mbox"), Options{})
		if diff := cmp.Diff(map[string][]string{"old": {"first", "second"}}, got.folders); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
			continue
		}
		for subject, want := range map[string]string{"first": tc.first, "second": second} {
			if diff := cmp.Diff(strings.ReplaceAll(want, "\n", "\r\n"), got.content[subject]); diff != "" {
				t.Errorf("%s: %s (-want +got):\n%s", name, subject, diff)
			}
			if d := got.items[subject].Date; name != "no dates" && !d.Equal(time.Date(2024, 1, 1, 10, 0, 0, 0, time.UTC)) {
				t.Errorf("%s: %s is of %v", name, subject, d)
			}
		}
	}
}

func TestMboxFlags(t *testing.T) {
	from := "From an@example.org Mon Jan  1 10:00:00 2024\n"
	got := read(t, write(t, map[string]string{
		"mbox":    from + "Status: RO\nX-Status: AF\nX-Keywords: Work  $Label1   \nX-UID: 7\n" + message("a") + "\n" + from + message("b"),
		"Sent":    from + "Status: O\nStatus: of the case\n" + message("c"),
		"an":      from + message("spool"),
		"notes":   "Dear diary",
		"x/y.pst": "!BDN",
	}), Options{Account: "an@example.org"})
	slices.Sort(got.folders["INBOX"])
	got.want(t, map[string][]string{"INBOX": {"a SAF Work $Label1", "b", "spool"}, "Sent": {"c"}})
	if c := got.content["c"]; !strings.HasPrefix(c, "Status: of the case\r\nReceived:") {
		t.Errorf("more was taken out than the mark: %q", c)
	}
	if len(got.problems) != 2 || !strings.Contains(got.problems[0], "readpst -e") || !strings.Contains(got.problems[1], "notes: skipped: not a mail file") {
		t.Errorf("problems %q", got.problems)
	}
}

func TestGoogleTakeout(t *testing.T) {
	m := func(labels, subject string) string {
		return "From 123@xxx Mon Jan 01 10:00:00 +0000 2024\r\nX-GM-THRID: 1\r\nX-Gmail-Labels: " + labels + "\r\n" + strings.ReplaceAll(message(subject), "\n", "\r\n") + "\r\n"
	}
	all := m("Inbox,Opened,Important", "in") + m("Sent,Opened", "out") + m("Archived,Unread,Category Personal", "archived") +
		m("=?UTF-8?Q?C=C3=B4ng_vi=E1=BB=87c/2024,Starred,M=E1=BB=9F?=", "label") + m("Posteingang,Ungelesen", "German")
	path := filepath.Join("Takeout", "Mail", "All mail Including Spam and Trash.mbox")
	dir := write(t, map[string]string{path: all, "Takeout/archive_browser.html": "<html>"})
	got := read(t, dir, Options{})
	got.want(t, map[string][]string{"INBOX": {"in S", "German"}, "Sent": {"out S"}, "Archive": {"archived"}, "Công việc/2024": {"label SF"}, "Mở": {"label SF"}})
	for _, p := range got.problems {
		t.Error(p)
	}
}

func TestFoldersOfFiles(t *testing.T) {
	utf16 := "\xff\xfe"
	for _, c := range message("UTF-16") {
		utf16 += string([]byte{byte(c), 0})
	}
	got := read(t, write(t, map[string]string{
		"Outlook Data File/Inbox/2.eml":        message("b"),
		"Outlook Data File/Inbox/1.eml":        strings.ReplaceAll(message("a"), "2 Jan 2024", "1 Jan 2024"),
		"Outlook Data File/Inbox/Kunden/1.eml": strings.ReplaceAll(message("Windows"), "\n", "\r\n"),
		"Outlook Data File/Sent Items/1.eml":   utf16,
		"Outlook Data File/Sent Items/2.eml":   strings.ReplaceAll(message("old Mac"), "\n", "\r"),
		"Outlook Data File/Drafts/1.eml":       "X-Unsent: 1\n" + message("draft"),
		"Outlook Data File/Drafts/2.eml":       "\x00\x01 no message",
		"Outlook Data File/Drafts/3.eml":       "",
		"Outlook Data File/Drafts/desktop.ini": "x",
		"Outlook Data File/Inbox/letter.msg":   "\xd0\xcf\x11\xe0",
	}), Options{})
	got.want(t, map[string][]string{"INBOX": {"a S", "b S"}, "INBOX/Kunden": {"Windows S"}, "Sent Items": {"UTF-16 S", "old Mac S"}, "Drafts": {"draft SD"}})
	for subject, c := range got.content {
		if subject != "draft" && subject != "a" && c != strings.ReplaceAll(message(subject), "\n", "\r\n") {
			t.Errorf("%s: %q", subject, c)
		}
	}
	if len(got.problems) != 3 || !strings.Contains(got.problems[0], "msgconvert") {
		t.Errorf("problems %q", got.problems)
	}
}

func TestAppleMail(t *testing.T) {
	emlx := func(flags int, subject string) string {
		m := message(subject)
		return fmt.Sprintf("%d        \n%s<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<plist version=\"1.0\">\n<dict>\n<key>date-received</key>\n<integer>1700000000</integer>\n<key>flags</key>\n<integer>%d</integer>\n</dict>\n</plist>\n", len(m), m, flags)
	}
	got := read(t, write(t, map[string]string{
		"INBOX.mbox/AB-12/Data/Messages/1.emlx":         emlx(1|4|1<<4, "read"),
		"INBOX.mbox/AB-12/Data/3/Messages/3001.emlx":    emlx(0, "deeper"),
		"INBOX.mbox/AB-12/Data/Messages/2.emlx":         emlx(2, "deleted"),
		"INBOX.mbox/AB-12/Data/Messages/4.partial.emlx": emlx(1, "partial"),
		"INBOX.mbox/Info.plist":                         "x",
		"Sent Messages.mbox/mbox":                       "From an Mon Jan  1 10:00:00 2024\nStatus: RO\n" + message("exported"),
		"Sent Messages.mbox/table_of_contents":          "x",
		"Archive.mbox/Old.mbox/X/Data/Messages/1.emlx":  emlx(1, "below"),
	}), Options{})
	slices.Sort(got.folders["INBOX"])
	got.want(t, map[string][]string{"INBOX": {"deeper", "read SAF"}, "Sent Messages": {"exported S"}, "Archive/Old": {"below S"}})
	if d := got.items["read"].Date; d.Unix() != 1700000000 {
		t.Errorf("date %v", d)
	}
	if len(got.problems) != 1 || !strings.Contains(got.problems[0], "Export Mailbox") {
		t.Errorf("problems %q", got.problems)
	}
}

// Files may be renamed and copied, flags may change, and more messages come: a message keeps its key.
func TestKeysStay(t *testing.T) {
	before := read(t, write(t, map[string]string{"cur/1.a:2,": message("one"), "cur/2.a:2,S": message("two"), "new/": ""}), Options{})
	after := read(t, write(t, map[string]string{"Maildir/cur/0.b:2,": message("zero"), "Maildir/cur/1.b:2,S": message("one"), "Maildir/new/2.b": message("two")}), Options{})
	if len(after.keys) != 3 || len(before.keys) != 2 {
		t.Fatalf("%d and %d messages", len(before.keys), len(after.keys))
	}
	for key, subject := range before.keys {
		if after.keys[key] != subject {
			t.Errorf("%s has another key in a copy", subject)
		}
	}
	// Two that are the same are two messages.
	twice := read(t, write(t, map[string]string{"cur/1.a:2,": message("one"), "cur/2.a:2,": message("one"), "new/": ""}), Options{})
	if len(twice.keys) != 2 {
		t.Errorf("%d keys", len(twice.keys))
	}
}

func TestNothingToRead(t *testing.T) {
	for name, files := range map[string]map[string]string{"empty": {}, "no mail": {"a.txt": "x", "b/c.doc": "x"}} {
		if _, err := Open(write(t, files), Options{}); err == nil || !strings.Contains(err.Error(), "no mail found in") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Open(filepath.Join(t.TempDir(), "nothing"), Options{}); !os.IsNotExist(err) {
		t.Errorf("a path that is not there: %v", err)
	}
}
