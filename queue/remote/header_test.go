package remote

import (
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

func TestHeaderInASCII(t *testing.T) {
	for _, c := range []struct{ name, in, out string }{
		{"a subject", "Subject: Hoá đơn\r\n", "Subject: =?utf-8?q?Ho=C3=A1_=C4=91=C6=A1n?=\r\n"},
		{"a subject that is encoded in part", "Subject: =?utf-8?q?Ho=C3=A1?= đơn\r\n", "Subject: =?utf-8?q?Ho=C3=A1_=C4=91=C6=A1n?=\r\n"},
		{"what is ASCII stays", "SUBJECT : x\r\n y\r\nFrom: \"a\" <b@c>\r\n", "SUBJECT : x\r\n y\r\nFrom: \"a\" <b@c>\r\n"},
		{"names", "To: Hiếu <h@example.test>, \"An\" <an@example.test>,\r\n b@example.test\r\n",
			"To: =?utf-8?q?Hi=E1=BA=BFu?= <h@example.test>, \"An\" <an@example.test>,\r\n <b@example.test>\r\n"},
		{"a name that looks like more", "From: \"Lê, An <x@y>\" <an@example.test>\r\n", "From: =?utf-8?b?TMOqLCBBbiA8eEB5Pg==?= <an@example.test>\r\n"},
		{"a group", "To: Nhóm: a@example.test, b@example.test;, c@example.test\r\n",
			"To: =?utf-8?q?Nh=C3=B3m?= : <a@example.test>, <b@example.test>;,\r\n <c@example.test>\r\n"},
		{"a name without an address", "From: Nguyễn\r\n", "From: =?utf-8?q?Nguy=E1=BB=85n?=\r\n"},
		{"a domain", "Cc: an@bücher.example\r\n", "Cc: <an@xn--bcher-kva.example>\r\n"},
		{"the name of a file", "Content-Type: application/pdf; name=\"đơn.pdf\"\r\nContent-Disposition: attachment; size=5; filename=\"Hoá đơn tháng mười hai.pdf\"\r\n",
			"Content-Type: application/pdf; name*=UTF-8''%C4%91%C6%A1n.pdf\r\nContent-Disposition: attachment; size=\"5\";\r\n filename*0*=UTF-8''Ho%C3%A1%20%C4%91%C6%A1n%20th%C3%A1ng%20m%C6%B0;\r\n filename*1*=%E1%BB%9Di%20hai.pdf\r\n"},
		{"what programs read", "Message-ID: <1@máy>\r\nReferences: <0@x> <1@máy>\r\n", "Message-ID: <1@m=C3=A1y>\r\nReferences: <0@x> <1@m=C3=A1y>\r\n"},
		{"where it was delivered before", "Delivered-To: hiếu@here.test\r\n", "Delivered-To: =?utf-8?b?aGnhur91QGhlcmUudGVzdA==?=\r\n"},
		{"a line that is no field", "chào\r\nSubject: s\r\n", "ch=C3=A0o\r\nSubject: s\r\n"},
		{"line ends that were encoded begin no field", "From: =?utf-8?q?a=0D=0AX:_y?= <a@b.test>, é <b@b.test>\r\n", "From: \"a  X: y\" <a@b.test>, =?utf-8?q?=C3=A9?= <b@b.test>\r\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, err := headerInASCII([]byte(c.in)); err != nil || string(got) != c.out {
				t.Errorf("%v\n got %q\nwant %q", err, got, c.out)
			}
		})
	}
	for _, field := range []string{"From: hiếu@example.test\r\n", "To: a@b.test, Hiếu <\"hiếu x\"@example.test>\r\n", "Resent-Sender: é@x\r\n"} {
		var utf8 *utf8Error
		if got, err := headerInASCII([]byte(field)); !errors.As(err, &utf8) {
			t.Errorf("%q became %q, %v", field, got, err)
		}
	}
}

// FuzzHeaderInASCII: it is ASCII, no field comes or goes, and a subject reads as before, in lines that are not too long.
func FuzzHeaderInASCII(f *testing.F) {
	f.Add("Subject", strings.Repeat("Hoá đơn ", 40))
	f.Add("Subject", "\xff =?utf-8?b?w6k=?= =?x?q?=0D=0A?=")
	f.Add("From", "Lê \"An\" (ò) <a@b>, é: c@d;")
	f.Add("Content-Disposition", "x; filename*=utf-8''%0D%0A; a=é; é=b")
	f.Add("Message-ID", "<é>")
	f.Fuzz(func(t *testing.T, name, value string) {
		in := name + ": " + value + "\r\n"
		if fields := mime.ParseHeader([]byte(in)); len(fields) != 1 || fields[0].Name != name || len(fields[0].Raw) != len(in) || len(name) > 40 {
			return
		}
		raw, err := headerInASCII([]byte(in))
		if err != nil {
			return
		}
		out := string(raw)
		fields := mime.ParseHeader([]byte(out))
		if !plaintext.IsASCII([]byte(out)) || len(fields) != 1 || len(fields[0].Raw) != len(out) {
			t.Fatalf("%q became %q", in, out)
		}
		if out == in {
			return
		}
		if strings.EqualFold(name, "subject") {
			for line := range strings.Lines(out) {
				if len(line) > 76+2 {
					t.Errorf("a line of %d bytes: %q", len(line), line)
				}
			}
			before, after := mime.DecodeHeader(mime.ParseHeader([]byte(in))[0].Value()), mime.DecodeHeader(fields[0].Value())
			if regexp.MustCompile(`\p{Cc}`).ReplaceAllString(before, " ") != after {
				t.Errorf("%q, now %q", before, after)
			}
		}
	})
}

// What goes to a server without SMTPUTF8 is signed in the form that it gets; the parts of the message that may stay do.
func TestMessageWithEncodedHeaderIsSignedAnew(t *testing.T) {
	const inner = "Subject: thư cũ\r\n\r\nchào\r\n"
	stored := lines("From: Lê An <an@b.test>", "Subject: Hoá đơn", "MIME-Version: 1.0", "Content-Type: multipart/mixed; boundary=b", "", "--b",
		"Content-Type: text/plain; charset=utf-8; name=đơn", "", "chào", "--b", "Content-Type: message/rfc822", "") + inner + "--b--\r\n"
	c, err := newContent(t.Context(), Message{Open: opens(stored), Sign: sum})
	if err != nil {
		t.Fatal(err)
	}
	done := convert(t.Context(), c, carriage{eightBit: true, ascii: true})
	if done.bad != nil {
		t.Fatal(done.bad)
	}
	var out bytes.Buffer
	if err := done.body.write(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	said, below, _ := strings.Cut(out.String(), "\r\n")
	again, err := sum(context.Background(), func() (io.ReadCloser, error) { return opens(below)(t.Context()) })
	if err != nil || said+"\r\n" != string(again) {
		t.Errorf("%s stands above what has %s, %v", said, again, err)
	}
	want := lines("From: =?utf-8?q?L=C3=AA_An?= <an@b.test>", "Subject: =?utf-8?q?Ho=C3=A1_=C4=91=C6=A1n?=", "MIME-Version: 1.0", "Content-Type: multipart/mixed; boundary=b", "", "--b",
		"Content-Type: text/plain; charset=\"utf-8\"; name*=UTF-8''%C4%91%C6%A1n", "", "chào", "--b", "Content-Type: message/rfc822", "") + inner + "--b--\r\n"
	if below != want {
		t.Errorf("got %q\nwant %q", below, want)
	}
}

func TestConvertedHeadersAreValid(t *testing.T) {
	var all [][]byte
	for _, text := range composetest.Texts() {
		name := plaintext.Quote("é" + plaintext.ReplaceControls(text, ' '))
		raw, err := headerInASCII([]byte(lines("Date: Sat, 05 Dec 2026 10:00:00 +0700", "From: "+name+" <a@bücher.example>", "To: "+name+": b@c.test;",
			"Subject: "+name, "Content-Disposition: attachment; filename="+name, "")))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, raw)
	}
	composetest.Check(t, all...)
}
