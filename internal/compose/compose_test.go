package compose

import (
	"io"
	"net/mail"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/compose/composetest"
)

var required = Addresses("From", "a@b.test") + Date("Date", time.Unix(1e9, 0))

func message(t *testing.T, header string, body Part) string {
	t.Helper()
	var b strings.Builder
	if err := Write(&b, required+header, body); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestTextsSurvive(t *testing.T) {
	var all []string
	for _, s := range composetest.Texts() {
		all = append(all, message(t, Text("Subject", s)+Text("X-A-Field-With-A-Long-Name", s)+Field("Resent-Sender", Mailbox(s, "a@bücher.example")),
			Multipart("mixed", File("image/png", s, []byte(s)), Multipart("alternative", PlainText(s), Part{Type: "text/x", Open: Lines(s)}))))
	}
	for i, m := range composetest.Check(t, all...) {
		s := composetest.Texts()[i]
		if m.Header["subject"] != oneLine(s) || m.Header["x-a-field-with-a-long-name"] != oneLine(s) ||
			m.Parts[0].Filename != strings.TrimSpace(oneLine(s)) || string(m.Parts[0].Content) != s || len(m.Parts[1].Parts) != 2 {
			t.Errorf("%q became %q", s, m)
		}
	}
}

func TestMessageEndsWithoutChangingItsText(t *testing.T) {
	texts := []string{"", "a", "a ", "a\r\n", strings.Repeat("x", 75), strings.Repeat("x", 76), strings.Repeat("x", 74) + " "}
	var all []string
	for _, s := range texts {
		all = append(all, message(t, "", Part{Type: "text/plain", Open: Lines(s)}))
	}
	for i, m := range composetest.Check(t, all...) {
		if string(m.Content) != texts[i] {
			t.Errorf("%q became %q", texts[i], m.Content)
		}
	}
}

func TestAttachedMessagesKeepTheirBytes(t *testing.T) {
	attach := func(s string) string {
		return message(t, "", Multipart("mixed", Multipart("mixed", Part{Type: "message/rfc822", Encoding: Base64, Open: String(s)})))
	}
	originals := append([]string{attach("")}, composetest.Originals()...) // the first has our own boundaries
	var all []string
	for _, s := range originals {
		all = append(all, attach(s))
	}
	for i, m := range composetest.Check(t, all...) {
		p, binary := m.Parts[0].Parts[0], len(originals[i]) > MaxLineBytes || strings.Contains(originals[i], "\x00")
		if string(p.Content) != originals[i] || (p.Type != "message/rfc822") != binary || (p.Filename == "message.eml") != binary {
			t.Errorf("%q became %q", originals[i], p)
		}
	}
}

func TestContentThatChangesIsAnError(t *testing.T) {
	r := io.NopCloser(strings.NewReader("Subject: read once\r\n"))
	if Write(io.Discard, "", Part{Type: "message/rfc822", Open: func() (io.ReadCloser, error) { return r, nil }}) == nil {
		t.Error("the attached message was silently lost")
	}
}

func TestLists(t *testing.T) {
	ids, to := strings.Split(composetest.References(), ","), composetest.Addresses()
	h := composetest.Check(t, message(t, Addresses("To", to...)+InReplyTo("<p@b> (comment)", composetest.References()+" <a b@c> <d>"), PlainText("")))[0].Header
	if want := ids[0] + " " + strings.Join(ids[len(ids)-maxReferences+1:], " ") + " <p@b>"; h["references"] != want || h["in-reply-to"] != "<p@b>" {
		t.Errorf("thread: %q, %q", h["references"], h["in-reply-to"])
	}
	if h["to"] != "an@xn--bcher-kva.example, "+strings.Join(to[1:], ", ") {
		t.Errorf("To: %s", h["to"])
	}
}

func TestCheckerFindsDefects(t *testing.T) {
	all := []string{
		"Subject: chào\r\n\r\n", "To: <a@bücher.example>\r\n\r\n", "To: a, b <c@d>\r\n\r\n", "From: <c@d>\r\n\r\n", "no field\r\n\r\n",
		"References: <a@b>,<c@d>\r\n\r\n", "\r\na\nb\r\n", "\r\n" + strings.Repeat("x", 999) + "\r\n",
		Content("text/plain; charset=utf-8", "") + "\r\nchào\r\n",
		Content("message/rfc822", Base64) + "\r\nYTpi\r\n",
		Content("image/png", Base64) + "\r\nYT!pi\r\n",
		Content("multipart/mixed; boundary=b", "") + "\r\n--b\r\n\r\n",
		Content("multipart/mixed; boundary=b", "") + "\r\n--b\r\n" + Content("", eightBit) + "\r\n\r\n--b--\r\n",
	}
	for i := range all {
		all[i] = required + Version + all[i]
	}
	for i, m := range composetest.Parse(t, all...) {
		if len(m.Defects) == 0 {
			t.Errorf("no defect in %q", all[i])
		}
	}
}

func FuzzFields(f *testing.F) {
	for _, s := range append(composetest.Texts(), composetest.References(), `"`+strings.Repeat(" ", 3000)+"a", "a"+strings.Repeat(" ", 3000)+"b") {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for _, field := range []string{Field("X", s), Line("X", s), Text("X", s), Addresses("X", s), Field("X", Phrase(s)), Field("X", "a"+Param("b", s))} {
			start := "X:"
			for line := range strings.Lines(field) {
				text := strings.TrimSuffix(line, crlf)
				if !strings.HasPrefix(text, start) || len(text) > MaxLineBytes || strings.Trim(text, " ") == "" || strings.ContainsAny(text, "\r\n\x00") {
					t.Fatalf("invalid line %q", line)
				}
				start = " "
			}
		}
		if a, err := mail.ParseAddress(Mailbox(s, "a@b")); err != nil || a.Name != strings.TrimSpace(oneLine(s)) {
			t.Errorf("the name became %v, %v", a, err)
		}
	})
}
