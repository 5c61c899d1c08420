package folders

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/store"
)

// awkward are messages whose bytes must survive the way through files.
var awkward = []string{
	"Subject: plain\r\n\r\nText\r\n",
	"Subject: no end\r\n\r\nText without a line end",
	"Subject: no body\r\n\r\n",
	"Subject: header only\r\n",
	"Subject: empty lines\r\n\r\n\r\n\r\n\r\n",
	"Subject: from\r\n\r\nFrom an@example.org Mon Jan  1 10:00:00 2024\r\nSubject: inner\r\n\r\n>From\r\n>>From x\r\nFrom \r\n From y\r\nFromage\r\n>",
	"Subject: returns\r\n\r\na\r\r\nb\rc\r\n\r",
	"Subject: marks\r\nStatus: RO\r\nX-Status: F\r\nX-Keywords: a\r\nX-Mozilla-Status: 0009\r\nContent-Length: 3\r\nX-Gmail-Labels: Inbox\r\n\r\nText\r\n",
	"Subject: zero\r\n\r\n\x00\xff\r\n",
	"no header at all",
	"\r\nno header, but a body\r\n",
	"Subject: long\r\n\r\n" + strings.Repeat("x", 200_000) + "\r\n" + strings.Repeat(">", 100_000) + "From x\r\n",
}

var exportedFolders = []admin.MovedFolder{
	{Name: "INBOX", Subscribed: true, UIDValidity: 7, UIDNext: 100},
	{Name: "Sent", Use: `\Sent`, Subscribed: true, UIDValidity: 8, UIDNext: 100},
	{Name: "Spam", UIDValidity: 9, UIDNext: 100},
	{Name: "Thư riêng/v1.0 & more", Subscribed: true, UIDValidity: 10, UIDNext: 100},
	{Name: "Mail/cur", Subscribed: true, UIDValidity: 11, UIDNext: 100},
	{Name: "mail/cur", Subscribed: true, UIDValidity: 12, UIDNext: 100},
	{Name: "a.mbox/new/b:*?", Subscribed: true, UIDValidity: 13, UIDNext: 100},
	{Name: strings.Repeat("dài ", 80), Subscribed: true, UIDValidity: 14, UIDNext: 100},
	{Name: strings.Repeat("dài ", 80) + "2", Subscribed: true, UIDValidity: 15, UIDNext: 100},
	{Name: ".hidden", Subscribed: true, UIDValidity: 16, UIDNext: 100},
}

// TestExportsReadBackTheSame writes both formats, and reads them as an import does.
func TestExportsReadBackTheSame(t *testing.T) {
	for format, open := range map[string]func(dir string) (moving.Sink, error){
		"maildir": func(dir string) (moving.Sink, error) { return NewMaildir(dir, "an@example.org") },
		"mbox":    func(dir string) (moving.Sink, error) { return NewMbox(dir, "an@example.org") },
	} {
		t.Run(format, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "out")
			sink, err := open(dir)
			if err != nil {
				t.Fatal(err)
			}
			want := map[string][]string{}
			for n, f := range exportedFolders {
				want[f.Name] = writeFolder(t, sink, f, n)
			}
			if problems, err := sink.Close(); err != nil || len(problems) > 0 {
				t.Fatalf("%v, %v", problems, err)
			}
			tree, err := Open(dir, Options{Account: "an@example.org"})
			if err != nil {
				t.Fatal(err)
			}
			got := map[string][]string{}
			list, problems, err := tree.Folders(t.Context())
			if err != nil || len(problems) > 0 {
				t.Fatalf("%v, %v", problems, err)
			}
			uses := map[string]admin.MovedFolder{}
			for _, f := range exportedFolders {
				uses[f.Name] = f
			}
			for _, f := range list {
				if w := uses[f.Name]; w.Use != f.Use || w.Subscribed != f.Subscribed || !f.Exact {
					t.Errorf("folder %+v, want %+v", f, w)
				}
				got[f.Name] = readFolder(t, tree, f)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%.3000s", diff)
			}
			if _, err := open(dir); err == nil || !strings.Contains(err.Error(), "not empty") {
				t.Errorf("a second export into the same folder: %v", err)
			}
		})
	}
}

// writeFolder writes the awkward messages, and returns them as readFolder does.
func writeFolder(t *testing.T, sink moving.Sink, f admin.MovedFolder, n int) (want []string) {
	t.Helper()
	out, err := sink.Folder(f)
	if err != nil {
		t.Fatal(err)
	}
	for i, raw := range awkward {
		if n > 0 && i > 1 {
			break // once is enough
		}
		m := moving.Message{MovedMessage: admin.MovedMessage{UID: uint32(i + 1), Flags: uint32(i) & uint32(store.AllFlags), DateUnix: 1_700_000_000 + int64(i), ZoneMinutes: 420},
			Content: strings.NewReader(raw), Open: !strings.HasSuffix(raw, "\n")}
		if i%2 == 1 {
			m.Keywords = []string{"$Forwarded", "$Label1"}
		}
		if err := out.Message(m); err != nil {
			t.Fatal(err)
		}
		want = append(want, shown(store.Flags(m.Flags), m.Keywords, time.Unix(m.DateUnix, 0), raw))
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	return want
}

func shown(f store.Flags, keywords []string, date time.Time, raw string) string {
	return fmt.Sprint(flagLetters(f), " ", len(keywords), " ", date.Unix(), " ", raw)
}

func readFolder(t *testing.T, tree *Tree, f moving.Folder) (out []string) {
	t.Helper()
	var items []*moving.Item
	if err := tree.Items(t.Context(), f, func(part []*moving.Item) error { items = append(items, part...); return nil }); err != nil {
		t.Fatal(err)
	}
	if err := tree.Contents(t.Context(), f, items, func(it *moving.Item, r io.Reader) error {
		if it.Problem != "" {
			t.Errorf("%s: %s", it.Where, it.Problem)
			return nil
		}
		raw, err := io.ReadAll(r)
		out = append(out, shown(it.Flags, it.Keywords, it.Date, string(raw)))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return out
}

// More keywords than a Maildir has letters for are named.
func TestMaildirKeywordsBeyondItsLetters(t *testing.T) {
	m, err := NewMaildir(filepath.Join(t.TempDir(), "out"), "an@example.org")
	if err != nil {
		t.Fatal(err)
	}
	f, err := m.Folder(admin.MovedFolder{Name: "INBOX"})
	if err != nil {
		t.Fatal(err)
	}
	var keywords []string
	for i := range 27 {
		keywords = append(keywords, fmt.Sprintf("k%d", i))
	}
	if err := f.Message(moving.Message{MovedMessage: admin.MovedMessage{UID: 1, Keywords: keywords}, Content: strings.NewReader("x")}); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	problems, err := m.Close()
	if err != nil || len(problems) != 1 || !strings.Contains(problems[0].Reason, "omitted: k26 ") {
		t.Errorf("%v, %v", problems, err)
	}
}

// FuzzMbox: whatever a file holds, it is read to its end, and what was read once reads the same when it is written and read again.
func FuzzMbox(f *testing.F) {
	from := "From an@example.org Mon Jan  1 10:00:00 2024\n"
	for _, s := range []string{from + "Subject: a\n\nText\n\n" + from + "Subject: b\n\n>From x\n", from + "Content-Length: 3\n\nabc\n\n" + from + "A: b\n", "From x\n\n", from + "Status: RO\nX-Quorumail-Moved: 2024-01-01T00:00:00Z open\nx\n\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if len(raw) > 1<<16 {
			return
		}
		spans, err := splitMbox(t.Context(), bytes.NewReader(raw), int64(len(raw)))
		if err != nil {
			t.Fatal(err)
		}
		at := int64(0)
		for _, s := range spans {
			if s.from < at || s.to < s.from || s.to > int64(len(raw)) {
				t.Fatalf("a message from %d to %d, behind %d, of %d bytes", s.from, s.to, at, len(raw))
			}
			at = s.to
			_, r, err := openSpan(bytes.NewReader(raw), s)
			if err != nil {
				t.Fatal(err)
			}
			content, err := io.ReadAll(r)
			if err != nil {
				t.Fatal(err)
			}
			roundTrip(t, content)
		}
	})
}

// roundTrip writes a message into an mbox, and reads it.
func roundTrip(t *testing.T, content []byte) {
	t.Helper()
	if len(content) == 0 {
		return
	}
	path := filepath.Join(t.TempDir(), "out")
	m, err := NewMbox(path, "")
	if err != nil {
		t.Fatal(err)
	}
	f, err := m.Folder(admin.MovedFolder{Name: "INBOX"})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := f.Message(moving.Message{Content: bytes.NewReader(content), Open: content[len(content)-1] != '\n'}); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(filepath.Join(path, "INBOX.mbox"))
	if err != nil {
		t.Fatal(err)
	}
	spans, err := splitMbox(t.Context(), bytes.NewReader(raw), int64(len(raw)))
	if err != nil || len(spans) != 2 {
		t.Fatalf("%d messages of two, %v, in %q", len(spans), err, raw)
	}
	for _, s := range spans {
		_, r, err := openSpan(bytes.NewReader(raw), s)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, content) {
			t.Fatalf("%q became %q, %v", content, got, err)
		}
	}
}

// FuzzFiles: a file with a message may hold anything.
func FuzzFiles(f *testing.F) {
	f.Add([]byte(message("a")), "a.eml")
	f.Add([]byte("5\nA: b\n<plist><key>flags</key><integer>3</integer></plist>"), "a.emlx")
	f.Add([]byte("X-Mozilla-Status: 0001\nA: b\n\nc"), "a")
	f.Fuzz(func(t *testing.T, raw []byte, name string) {
		dir := t.TempDir()
		for _, file := range []string{"a.eml", "b.emlx", "Inbox/cur/1.a", "Inbox/cur/2.a:2,S", "Inbox/dovecot-uidlist", "Inbox/dovecot-keywords"} {
			path := filepath.Join(dir, file)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, raw, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		tree, err := Open(dir, Options{Account: name})
		if err != nil {
			t.Fatal(err)
		}
		readSource(t, tree)
	})
}
