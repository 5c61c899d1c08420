package folders

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/mime"
)

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	io.WriteString(w, text)
	w.Close()
	return b.String()
}

func tgz(files map[string]string) string {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w.WriteHeader(&tar.Header{Name: name, Size: int64(len(files[name])), Mode: 0o600})
		io.WriteString(w, files[name])
	}
	w.Close()
	return gzipped(b.String())
}

func zipped(files map[string]string) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, text := range files {
		f, _ := w.Create(name)
		io.WriteString(f, text)
	}
	w.Close()
	return b.String()
}

const contact = "BEGIN:VCARD\nFN:An\nEND:VCARD\n"

func TestLayouts(t *testing.T) {
	seen := func(subject string) string { return "Status: RO\n" + message(subject) }
	box := func(messages ...string) string { return separator + strings.Join(messages, "\n"+separator) }
	outlook := map[string][]string{"INBOX": {"read S", "new"}, "INBOX/Khách": {"unread"}, "Sent Items": {"sent S"}}
	for name, tc := range map[string]struct {
		files map[string]string
		want  map[string][]string
	}{
		"readpst -e and -m": {map[string]string{
			"Dữ liệu/Inbox/1.eml": seen("read"), "Dữ liệu/Inbox/1.msg": oleMagic, "Dữ liệu/Inbox/2.eml": message("new"), "Dữ liệu/Inbox/temp_file_attachment": "\x00",
			"Dữ liệu/Inbox/Khách/1.eml": message("unread"), "Dữ liệu/Sent Items/1.eml": "Status: O\n" + seen("sent"), "Dữ liệu/Contacts/1.vcf": contact}, outlook},
		"readpst -M": {map[string]string{
			"a/Top/Inbox/1": seen("read"), "a/Top/Inbox/2": message("new"), "a/Top/Inbox/Khách/1": message("unread"),
			"a/Top/Sent Items/1": seen("sent"), "a/Top/Contacts/1": contact}, outlook},
		"readpst -r and -u": {map[string]string{
			"Top/.type": "1\n", "Top/Inbox/mbox": box(seen("read"), message("new")), "Top/Inbox/Khách/mbox": box(message("unread")),
			"Top/Sent Items/mbox": box(seen("sent")), "Top/Contacts/contacts": contact}, outlook},
		"readpst -k": {map[string]string{
			".Top.directory/.Inbox.directory/Inbox.mbox":                  box(seen("read"), message("new")),
			".Top.directory/.Inbox.directory/.Khách.directory/Khách.mbox": box(message("unread")),
			".Top.directory/.Sent Items.directory/Sent Items.mbox":        box(seen("sent"))}, outlook},
		"readpst without options": {map[string]string{"Inbox.mbox": box(seen("a")), "Old.mbox": box(seen("b")), "Old.mbox00000001": box(seen("c")), "Contacts.contacts": contact},
			map[string][]string{"INBOX": {"a S"}, "Old": {"b S"}, "Old (1)": {"c S"}}},
		"a user's folder is not a top folder": {map[string]string{"Projects/Drafts/a.eml": message("a"), "Projects/Hue/b.eml": message("b")},
			map[string][]string{"Projects/Drafts": {"a S"}, "Projects/Hue": {"b S"}}},
		"two accounts stay apart": {map[string]string{"an/Inbox/a.eml": message("a"), "binh/Inbox/b.eml": message("b")},
			map[string][]string{"an/Inbox": {"a S"}, "binh/Inbox": {"b S"}}},
		"MH": {map[string]string{"inbox/1": message("a"), "inbox/2": message("b"), "inbox/3": message("c"), "inbox/.mh_sequences": "unseen: 2-3\nflagged: 3\n"},
			map[string][]string{"INBOX": {"a S", "b", "c F"}}},
		"home directory": {map[string]string{"home/an/Maildir/cur/1:2,S": message("a"), "home/an/Maildir/.Work/new/2": message("b"), "home/an/.profile": "x"},
			map[string][]string{"INBOX": {"a S"}, "Work": {"b"}}},
		"INBOX prefix on all folders": {map[string]string{"new/1": message("a"), ".INBOX.Sent/new/1": message("b"), ".INBOX.Work.2024/new/1": message("c")},
			map[string][]string{"INBOX": {"a"}, "Sent": {"b"}, "Work/2024": {"c"}}},
		"INBOX prefix on some folders": {map[string]string{"new/1": message("a"), ".Sent/new/1": message("b"), ".INBOX.spam/new/1": message("c"), ".INBOX.Work/new/1": message("d")},
			map[string][]string{"INBOX": {"a"}, "Sent": {"b"}, "spam": {"c"}, "INBOX/Work": {"d"}}},
		"subfolders of INBOX": {map[string]string{"new/": "", ".Sent/new/1": message("a"), ".INBOX.Sent/new/1": message("b"), ".Mail/new/1": message("c")},
			map[string][]string{"INBOX": {}, "Sent": {"a"}, "INBOX/Sent": {"b"}, "Mail": {"c"}}},
		"Gmail in Thunderbird": {map[string]string{
			"prefs.js": "x", "cache2/entries/0A": "\x00", "SiteSecurityServiceState.bin": "\x00", "ImapMail/g/INBOX.msf": "x", "ImapMail/g/INBOX": box(message("in")),
			"ImapMail/g/[Gmail].sbd/Thư đã gửi": box(message("out")), "ImapMail/g/[Gmail].sbd/Quan trọng": box(message("old")),
			"ImapMail/g/[Gmail].sbd/Tất cả thư": box(message("in"), message("out"), message("old"))},
			map[string][]string{"INBOX": {"in"}, "Thư đã gửi": {"out"}, "Archive": {"old"}}},
		"compressed mbox": {map[string]string{"2019.mbox.gz": gzipped(box(message("a"))), "In.mbx": box(message("b"))},
			map[string][]string{"2019": {"a"}, "INBOX": {"b"}}},
	} {
		t.Run(name, func(t *testing.T) {
			plain := read(t, write(t, tc.files), Options{})
			archives := write(t, map[string]string{"tar/mail.tgz": tgz(tc.files), "download": zipped(tc.files)})
			for _, got := range []taken{plain, read(t, filepath.Join(archives, "tar"), Options{}), read(t, filepath.Join(archives, "download"), Options{})} {
				got.want(t, tc.want)
				got.wantProblems(t)
				if diff := cmp.Diff(plain.keys, got.keys); diff != "" {
					t.Errorf("the keys differ in an archive:\n%s", diff)
				}
			}
		})
	}
}

func TestReadpstAttachmentsAreRestored(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"Inbox/1":              "Subject: a\nContent-Type: multipart/mixed;\n\tboundary=\"--b\"\n\n----b\n\ntext\n----b--\n",
		"Inbox/1-báo giá.pdf":  "%PDF-1",
		"Inbox/1-forward.eml":  message("not a message of its own"),
		"Inbox/10":             message("b"),
		"Inbox/10-picture.png": "x",
	}), Options{})
	got.wantProblems(t, "10: imported without the attachments 10-picture.png.*doubtful")
	parts := strings.Split(got.content["a"], "\r\n----b")
	if len(got.content) != 2 || len(parts) != 5 || parts[4] != "--\r\n" || !strings.HasSuffix(parts[2], "\r\n\r\nJVBERi0x\r\n") ||
		!strings.HasSuffix(mime.ParseHeader([]byte(parts[2][2:])).Get("Content-Disposition"), "b%C3%A1o%20gi%C3%A1.pdf") {
		t.Errorf("content is %q", got.content)
	}
}

func TestZimbra(t *testing.T) {
	got := read(t, write(t, map[string]string{"an.tgz": tgz(map[string]string{
		"Inbox.meta":                       `{"type":1}`,
		"Inbox/0000000257-a.eml":           message("a"),
		"Inbox/0000000257-a.eml.meta":      `{"type":5,"unread":0,"flags":44,"date":1600000000,"TagNames":"Việc gấp:a\\:b"}`,
		"Inbox!1/0000000900-b.eml":         message("b"),
		"Inbox!1/0000000900-b.eml.meta":    `{"type":5,"unread":1,"FlagStr":"uf","date":1500000000}`,
		"Inbox/0000000901-lost.eml.meta":   `{"type":5}`,
		"Sale!1/0000000902-c.eml":          message("c"),
		"Sale!1/0000000902-c.eml.meta":     `{"type":`,
		"Calendar/0000000300-x.appt":       "Content-Type: multipart/digest\nMIME-Version: 1.0\n\n",
		"Calendar/0000000300-x.appt.meta":  `{"type":11}`,
		"Contacts/0000000301-Hoa.meta":     `{"type":6}`,
		"Briefcase/plan.bin":               "\x00",
		"Briefcase/plan.bin.meta":          `{"type":8}`,
		"Tags/0000000064-Việc gấp.meta":    `{"type":3}`,
		"Not from Zimbra!1/some other.eml": message("d"),
	})}), Options{})
	got.want(t, map[string][]string{"INBOX": {"b F", "a SAF $Forwarded Việc gấp a:b"}, "Sale": {"c S"}, "Not from Zimbra!1": {"d S"}})
	got.wantProblems(t, "lost.eml.meta: the export has", "c.eml: cannot read .*doubtful")
	for _, note := range []string{"Calendar: .*x.appt", "Contacts: .*Hoa", "Briefcase: .*plan.bin"} {
		got.wantNote(t, note)
	}
	if d := got.items["a"].Date.Unix(); d != 1600000000 {
		t.Errorf("date is %d", d)
	}
}

func TestMDaemon(t *testing.T) {
	index := make([]byte, 72)
	copy(index[36:], "MD50000000001.MSG")
	index[36+23] = 32 | 8
	binary.LittleEndian.PutUint32(index[68:], 1600000000)
	got := read(t, write(t, map[string]string{
		"an/md50000000001.msg": wire(message("a")), "an/md50000000002.msg": message("b"), "an/IMAP.MRK": string(index), "an/HIWATER.MRK": "[Settings]\n",
		"an/WC/User.ini": "x", "an/WC/autocomplete.bin": "\x00", "an/Contacts.IMAP/AddrBook.mrk": "<addressBook/>",
		"an/Work.IMAP/2024.imap/md5001.msg": message("c"), "an/Work.IMAP/2024.imap/imap.mrk": "short",
	}), Options{})
	got.want(t, map[string][]string{"INBOX": {"a SF", "b"}, "Work/2024": {"c S"}})
	got.wantProblems(t, "imap.mrk: cannot read this index.*doubtful")
	got.wantNote(t, "AddrBook.mrk")
	if d := got.items["a"].Date.Unix(); d != 1600000000 {
		t.Errorf("date is %d", d)
	}
}

func TestKerio(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"INBOX/#msgs/0000000a.eml": message("a"), "INBOX/#msgs/0000000b.eml": message("b"), "INBOX/#assoc/00000001.eml": message("settings"), "INBOX/status.fld": "T0\n",
		"INBOX/index.fld":               "U0000000a F80000001 S10 D5f5e1000 CIPM.Note\r\nU0000000b F80000000 S10 D5f5e1001\r\n",
		"INBOX/Work/#msgs/00000001.eml": message("c"), "Contacts/#msgs/00000001.eml": "Subject: An\n\nBEGIN:VCARD\n", "settings.usr": "x",
		"Lịch/#msgs/00000001.eml": message("meeting"), "Lịch/index.fld": "U00000001 F80000001 CIPM.Appointment\n",
	}), Options{})
	got.want(t, map[string][]string{"INBOX": {"a S", "b"}, "INBOX/Work": {"c S"}})
	got.wantProblems(t)
	got.wantNote(t, "Lịch/#msgs: ")
}

func TestMaildirStoresOnlyMessages(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"cur/1:2,": gzipped(message("gzip")), "cur/2:2,": inUTF16(message("UTF-16")), "cur/3:2,": mark + message("mark"),
		"cur/4:2,": strings.ReplaceAll(message("CR"), "\n", "\r"), "cur/5,S=9999:2,": message("short"),
		"new/a": "CRYPTED\x03\x07\x02\x00", "new/b": gzipped(message("cut"))[:40], "new/c": oleMagic + "\x00", "new/d": "!BDN\x00",
		"new/e": "Note: buy tea\n", "new/f": "", "new/g": gzipped("\x00\x01binary"),
	}), Options{})
	got.wantWhole(t, "INBOX", "gzip", "UTF-16", "mark", "CR", "short")
	got.wantProblems(t, "may be truncated.*doubtful", "a: .*mail_crypt", "b: the gzip data is damaged", "c: .*msgconvert", "d: .*readpst",
		"e: not an email", "f: the message is empty", "g: not an email")
}

func TestNothingIsSkippedSilently(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"Inbox": separator + message("a"), "Broken": "\x00\x01\x02", "old.zip": zipped(map[string]string{"a.eml": message("b")}),
		".old/Inbox": separator + message("c"), ".cache/x": "\x00", "photo.png": "\x89PNG\r\n\x1a\n", "u.1": "2 M1e C5f\n",
	}), Options{})
	got.wantProblems(t, "old.zip: this is an archive", "u.1: .*dbox", `\.old: this hidden directory contains mail`, "Broken: skipped")
	got.wantNote(t, "photo.png")

	whole := tgz(map[string]string{"a.eml": message("a")})
	read(t, write(t, map[string]string{"cut.tgz": whole[:len(whole)-6]}), Options{}).wantProblems(t, "cut.tgz: .*damaged or truncated")
}

func TestMaildirKeepsPOP3UIDLs(t *testing.T) {
	got := read(t, write(t, map[string]string{
		"cur/1.a:2,": message("a"), "dovecot-uidlist": "3 V1 N2\n1 Psaved :1.a\n", ".Sent/cur/1.a:2,": "X-UIDL: other\n" + message("b"),
	}), Options{})
	if a, b := got.items["a"].UIDL, got.items["b"].UIDL; a != "saved" || b != "" {
		t.Errorf("UIDLs are %q and %q", a, b)
	}
}

// The first release knew a message by its folder and content, even where it misread them.
func TestImportsOfTheFirstReleaseAreRecognized(t *testing.T) {
	labelled := func(labels, subject string) string {
		return separator + "X-Gmail-Labels: " + labels + "\n" + message(subject) + "\n"
	}
	glued := message("first") + "\nFrom \n" + message("hidden")
	got := read(t, write(t, map[string]string{
		"Old": separator + glued, "Top/Inbox/mbox": separator + message("readpst"), "Inkorg": separator + message("Swedish"),
		"Inbox!1/0000000300-a.eml": message("Zimbra"), "Work/#msgs/1.eml": message("Kerio"), "M/cur/1:2,": mark + message("mark"),
		"All.mbox": labelled("Category Managers,Opened", "category") + labelled(`"a,b",Opened`, "comma") + labelled("IMAP_Junk", "keyword") + labelled("Sent Items", "role"),
	}), Options{})
	for subject, was := range map[string][2]string{
		"first": {"Old", glued}, "readpst": {"Top/Inbox/INBOX"}, "Swedish": {"Inkorg"}, "Zimbra": {"Inbox!1"}, "Kerio": {"Work/#msgs"},
		"mark": {"M", mark + message("mark")}, "category": {"label Archive"}, "comma": {"label a"}, "keyword": {"label IMAP_Junk"}, "role": {"label Sent"},
	} {
		if was[1] == "" {
			was[1] = message(subject)
		}
		sum := sha256.Sum256([]byte(wire(was[1])))
		if it := got.items[subject]; !slices.Contains(append(it.FormerKeys, it.Key), moving.NewKey("file", was[0], string(sum[:]), 0)) {
			t.Errorf("%q would be imported again", subject)
		}
	}
	if it := got.items["hidden"]; it == nil || len(it.FormerKeys) > 0 {
		t.Errorf("the hidden message would not be imported: %+v", it)
	}
}

// FuzzIndexes feeds the same bytes to the parsers of all index files, and to file recognition.
func FuzzIndexes(f *testing.F) {
	for _, seed := range []string{`{"type":5,"flags":4,"TagNames":"a\\"}`, "U1 F1 D5 CIPM.Note\n", strings.Repeat("\x00", 72), "unseen: 1-2\n", separator + message("a")} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		files := map[string]string{"z/1.eml": message("a"), "k/#msgs/1.eml": message("b"), "m/1.msg": message("c"), "h/1": message("d")}
		for _, name := range []string{"z/1.eml.meta", "k/index.fld", "m/IMAP.MRK", "h/.mh_sequences", "h/1-a", "unknown"} {
			files[name] = raw
		}
		read(t, write(t, files), Options{})
	})
}
