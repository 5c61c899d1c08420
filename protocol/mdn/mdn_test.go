package mdn

import (
	"fmt"
	"io"
	"net/mail"
	"reflect"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

func TestParseRequest(t *testing.T) {
	const path, asks = "Return-Path: <an@x.vn>\r\n", "Disposition-Notification-To: "
	for header, want := range map[string]string{
		path + asks + "An <an@X.VN>, an@x.vn": "[an@x.vn] false",
		path + asks + "An@x.vn":               "[An@x.vn] true",
		path + asks + "an@x.vn, b@y.vn":       "[an@x.vn b@y.vn] true",
		asks + "an@x.vn":                      "[an@x.vn] true",

		path + asks + "an@x.vn\r\nDisposition-Notification-Options: a=optional,b":   "[an@x.vn] false",
		path + asks + "an@x.vn\r\nDisposition-Notification-Options: a = Required,b": "",
		path + asks + "an@x.vn\r\nContent-Type: Multipart/Report; boundary=b":       "",
		path + asks + "an@x.vn\r\n" + asks + "b@y.vn":                               "",
		path + asks + "a@y.vn, b@y.vn, c@y.vn, d@y.vn":                              "",
		path + asks + "nobody": "",
	} {
		got := ""
		if r, found := ParseRequest(mime.ParseHeader([]byte(header + "\r\n\r\n"))); found {
			got = fmt.Sprint(r.To, r.NeedsConsent)
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

func composed(n *Notification, original io.Reader) []byte {
	raw, _ := io.ReadAll(n.Compose(mail.Address{Name: "Bình", Address: "binh@x.vn"}, []smtp.Address{{Local: "an", Domain: "x.vn"}}, original))
	return raw
}

var displayed = Disposition{"manual-action", "mdn-sent-manually", "displayed"}

func TestComposeAndParse(t *testing.T) {
	for _, recipient := range []string{"rfc822; binh@x.vn", "utf-8; bình@x.vn"} {
		want := &Notification{Subject: "Đã đọc: Báo giá", Text: "Đã mở.\n", IncludesOriginal: true,
			Report: Report{FinalRecipient: recipient, OriginalMessageID: "<1@x.vn>", Disposition: displayed, Extensions: map[string]string{"X-Id": "7"}}}
		got, err := Parse(composed(want, strings.NewReader("Subject: a\r\n\r\nb\r\n")))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}

func TestValuesCannotAddFields(t *testing.T) {
	const attack = "a\r\nBcc: x@y.vn"
	raw := composed(&Notification{Subject: attack, Report: Report{ReportingUA: attack, OriginalMessageID: attack, Disposition: displayed,
		Extensions: map[string]string{attack: "b", "X": attack, "disposition": "b"}}}, nil)
	if text := string(raw); strings.Contains(text, "\nBcc") || strings.Contains(text, "\ndisposition") {
		t.Errorf("a field was added:\n%s", raw)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(composed(&Notification{Report: Report{Disposition: displayed}}, nil))
	f.Add([]byte("Content-Type: multipart/report; boundary=b\r\n\r\n--b\r\n\r\n--b\r\nContent-Type: message/delivery-status\r\n\r\n--b--"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if n, err := Parse(raw); err == nil && n.Disposition.Type == "" {
			t.Errorf("a notification has no disposition: %+v", n)
		}
	})
}

func TestNotificationsAreValid(t *testing.T) {
	var all []string
	originals := composetest.Originals()
	for i, text := range composetest.Texts() {
		n := Notification{Subject: text, Text: text, Report: Report{ReportingUA: text, OriginalMessageID: text, Disposition: displayed}}
		raw, _ := io.ReadAll(n.Compose(mail.Address{Name: text, Address: composetest.Addresses()[i]},
			[]smtp.Address{{Local: "a b", Domain: "bücher.example"}}, strings.NewReader(originals[i%len(originals)])))
		all = append(all, "Date: Sat, 05 Dec 2026 10:00:00 +0700\r\n"+string(raw))
	}
	composetest.Check(t, all...)
}
