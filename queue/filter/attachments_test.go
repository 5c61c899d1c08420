package filter

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func attached(name string, data []byte) *Message {
	text := "Subject: a\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nhello\r\n--b\r\nContent-Type: application/octet-stream\r\n" +
		"Content-Disposition: attachment; filename=\"" + name + "\"\r\nContent-Transfer-Encoding: base64\r\n\r\n" + base64.StdEncoding.EncodeToString(data) + "\r\n--b--\r\n"
	return &Message{Direction: In, Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }}
}

func zipped(t *testing.T, name string, data []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	f, err := w.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write(data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestAttachments(t *testing.T) {
	exe := make([]byte, 200)
	copy(exe, "MZ")
	exe[0x3c] = 0x80
	copy(exe[0x80:], "PE\x00\x00")
	noise := make([]byte, 400<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	long := zipped(t, "photo.jpg", noise)
	old := append([]byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"), bytes.Repeat([]byte{0}, 5000)...)
	for name, tt := range map[string]struct {
		file   string
		data   []byte
		macros bool
		found  string // "": it passes
	}{
		"a text":                             {"letter.pdf", []byte("%PDF-1.4"), true, ""},
		"a program":                          {"Invoice.PDF.Exe", []byte("x"), false, "Invoice.PDF.Exe"},
		"one with a dot behind":              {"a.exe. .", []byte("x"), false, "a.exe. ."},
		"one under another name":             {"photo.jpg", exe, false, "photo.jpg is a Windows executable"},
		"a text that begins alike":           {"mz.txt", []byte("MZ is a country code"), false, ""},
		"in an archive":                      {"photos.zip", zipped(t, "album/run.js", nil), false, "album/run.js in photos.zip"},
		"in an archive in an archive":        {"photos.zip", zipped(t, "more.zip", zipped(t, "a.vbs", nil)), false, "a.vbs in photos.zip"},
		"a document with macros":             {"bill.docm", zipped(t, "word/vbaProject.bin", []byte("x")), true, "bill.docm has macros"},
		"the same, where macros are welcome": {"bill.docm", zipped(t, "word/vbaProject.bin", []byte("x")), false, ""},
		"an old document with macros":        {"bill.doc", append(old, "_\x00V\x00B\x00A\x00_\x00P\x00R\x00O\x00J\x00E\x00C\x00T\x00"...), true, "bill.doc has macros"},
		"macros in an archive":               {"a.zip", zipped(t, "bill.docm", nil), true, "bill.docm in a.zip"},
		"a renamed program in an archive":    {"a.zip", zipped(t, "b.jpg", exe), false, "b.jpg in a.zip is a Windows executable"},
		"the same, one deeper":               {"a.zip", zipped(t, "c.zip", zipped(t, "b.jpg", exe)), false, "b.jpg in a.zip is a Windows executable"},
		"the same, in a long archive":        {"a.zip", slices.Concat(long, zipped(t, "b.jpg", exe), long), false, "b.jpg in a.zip is a Windows executable"},
		"a long archive":                     {"a.zip", long, false, ""},
		"a compressed program":               {"b.gz", gzipped(exe), false, "b in b.gz is a Windows executable"},
		"a compressed script":                {"b.js.gz", gzipped(nil), false, "b.js in b.js.gz"},
		"in a saved message":                 {"a.eml", []byte(withScript), false, "run.js"},
		"an old document":                    {"bill.doc", old, true, ""},
	} {
		t.Run(name, func(t *testing.T) {
			a := &Attachments{Endings: func() []string { return []string{"exe", "js", "vbs"} }, Macros: func() bool { return tt.macros }, Found: func() Action { return Reject }}
			v, err := a.Check(t.Context(), attached(tt.file, tt.data))
			want := Accept
			if tt.found != "" {
				want = Reject
			}
			if err != nil || v.Action != want || !strings.HasSuffix(strings.Join(v.Notes, ""), tt.found) {
				t.Errorf("got %+v, %v; want %q", v, err, tt.found)
			}
			m := attached(tt.file, tt.data)
			if m.Account = 7; tt.found != "" {
				if v, err := a.Check(t.Context(), m); err != nil || v.Action != Accept {
					t.Errorf("a user of ours: %v, %v", v, err)
				}
			}
		})
	}
}

func TestWhatIsPackedTooDeeplyDoesNotPass(t *testing.T) {
	data := zipped(t, "a.exe", nil)
	for range 6 {
		data = zipped(t, "a.zip", data)
	}
	a := &Attachments{Endings: func() []string { return []string{"exe"} }, Macros: func() bool { return false }, Found: func() Action { return Reject }}
	if v, err := a.Check(t.Context(), attached("a.zip", data)); err != nil || v.Action < Quarantine {
		t.Errorf("got %v, %v", v, err)
	}
}

func gzipped(data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write(data) // into memory
	_ = w.Close()
	return out.Bytes()
}

const withScript = "Content-Type: text/plain; name=run.js\r\n\r\nx"

func TestNothingHidesAsAnAttachedMessage(t *testing.T) {
	encoded := func(s string) string {
		return "Content-Type: message/rfc822\r\nContent-Transfer-Encoding: base64\r\n\r\n" + base64.StdEncoding.EncodeToString([]byte(s))
	}
	a := &Attachments{Endings: func() []string { return []string{"exe", "js", "com"} }, Macros: func() bool { return false }, Found: func() Action { return Reject }}
	for text, want := range map[string]Action{
		encoded(withScript):                                                         Reject,
		encoded("\x7fELF"):                                                          Reject,
		encoded(encoded("Subject: a\r\n\r\nb")):                                     Accept,
		encoded(encoded(encoded(encoded(encoded(withScript))))):                     Quarantine,
		"Content-Type: message/rfc822; name=run.js\r\n\r\nx":                        Reject,
		"Content-Type: message/rfc822; name=\"Your order at example.com\"\r\n\r\nx": Accept,
	} {
		m := &Message{Direction: In, Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }}
		if v, err := a.Check(t.Context(), m); err != nil || v.Action != want {
			t.Errorf("%q: %v, %v; want %v", text, v, err, want)
		}
	}
}
