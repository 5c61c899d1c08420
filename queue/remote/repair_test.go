package remote

import (
	"crypto/sha256"
	"fmt"
	"net/mail"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

// sentTo returns what a server gets of a queued message, and checks that it is signed in that form.
func sentTo(t *testing.T, stored string, eightBit, utf8 bool) string {
	t.Helper()
	d := &delivery{msg: Message{Open: opens(stored), Sign: sum, Repair: true, UTF8: utf8}}
	if err := d.prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	tr := &transaction{d: d, s: &session{ext: extensions{eightBit: eightBit}}}
	if bad := tr.chooseBody(t.Context()); bad != nil {
		t.Fatalf("%.300q cannot be sent: %v", stored, bad)
	}
	var out strings.Builder
	if err := tr.body.write(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	signature, below, _ := strings.Cut(out.String(), "\r\n")
	if signature != fmt.Sprintf("X-Sum: %x", sha256.Sum256([]byte(below))) {
		t.Errorf("the signature is not about %.300q", below)
	}
	return below
}

// The seeds put every kind of unfit bytes into every line of a message with every kind of part.
func FuzzEveryMessageCanBeSent(f *testing.F) {
	valid := lines("From: a@b.test", "To: c@d.test", "Subject: s", "References: <a@b>", "Content-Type: multipart/mixed; boundary=a", "", "preamble",
		"--a", "Content-Type: multipart/signed; boundary=b", "", "--b", "X: y", "", "signed", "--b--",
		"--a", "Content-Type: message/rfc822", "", "Subject: inner", "", "text", "--a", "Content-Type: message/partial", "", "text",
		"--a", "Content-Transfer-Encoding: base64", "", "QUJD", "--a", "Content-Transfer-Encoding: x-uuencode", "", "text", "--a--", "epilogue")
	for _, unfit := range []string{"\x00", "\r.\r", "\n.\n", "\xff", ", ò@x.test", strings.Repeat("x", 2000), strings.Repeat(" ", 2000), strings.Repeat("ò", 400)} {
		for i := range valid {
			if valid[i] == '\r' {
				f.Add(valid[:i] + unfit + valid[i:])
			}
		}
	}
	f.Add(strings.Repeat("Content-Type: message/rfc822\r\n\r\n", mime.MaxDepth+1) + strings.Repeat("ò", 600))
	f.Add("X: " + strings.Repeat("x", maxRootHeader) + "\r\n\r\nò\r")
	f.Fuzz(func(t *testing.T, stored string) {
		for _, eightBit := range []bool{false, true} {
			for line := range strings.SplitSeq(sentTo(t, stored, eightBit, true), "\r\n") {
				if len(line) > 998 || strings.ContainsAny(line, "\r\n\x00") || !eightBit && !plaintext.IsASCII(line) {
					t.Fatalf("8BITMIME %t: sent the line %q", eightBit, line)
				}
			}
		}
	})
}

func TestConvertedFieldsKeepTheirMeaning(t *testing.T) {
	const id, n = "<a,b@mail.example>", 150
	subject := strings.Repeat("a,b", 700)
	stored := lines("References: "+strings.Repeat(id+",", n), "In-Reply-To: "+strings.Repeat(id, n), "Subject: "+subject,
		"Cc: "+strings.Repeat(`"Le,An"<an@x.test>,`, n)+"b@x.test", "To: hiếu@x.test, b@x.test",
		"Content-Type: multipart/signed; boundary=b", "", "--b", "", strings.Repeat("ò\r", 600)+".", "--b--")
	sent := sentTo(t, stored, true, true)
	compareParts(t, stored, sent)
	m, err := mail.ReadMessage(strings.NewReader(sent))
	if err != nil {
		t.Fatal(err)
	}
	cc, _ := m.Header.AddressList("Cc")
	to, _ := m.Header.AddressList("To")
	if strings.Count(sent, id) != 2*n || strings.Count(sent, `"Le,An"`) != n || len(cc) != n+1 || len(to) != 1 ||
		!strings.Contains(mime.DecodeHeader(m.Header.Get("To")), "hiếu@x.test") || mime.DecodeHeader(m.Header.Get("Subject")) != subject {
		t.Errorf("sent:\n%s", sent)
	}
}
