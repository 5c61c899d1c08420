package imap

import (
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
)

const (
	testToken = "0123456789abcdef0123456789ABCDEF"
	testRump  = "IMAP://an%40a.test;AUTH=*@[::1]:143/inbox/;uid=7;expire=2030-01-02T03:04:05Z;urlauth=Submit+an%2Bx@a.test"
)

var validURLs = map[string]URL{
	"/INBOX/;UID=20": {Mailbox: "INBOX", UID: 20},
	";UID=20":        {UID: 20},
	"H%C3%B3a%20%C4%91%C6%A1n/a%3Bb;UIDVALIDITY=9/;UID=1": {Mailbox: "Hóa đơn/a;b", UIDValidity: 9, UID: 1},
	"/a/;uid=1/;section=1.2.mime/;partial=5.10":           {Mailbox: "a", UID: 1, Section: Section{Path: []int{1, 2}, Spec: mime.SpecMIME, HasPartial: true, Offset: 5, Count: 10}},
	"/a/;UID=1/;PARTIAL=5":                                {Mailbox: "a", UID: 1, Section: Section{HasPartial: true, Offset: 5, Count: math.MaxInt64}},
	"/a/;UID=1/;SECTION=HEADER.FIELDS%20(To%20Cc)":        {Mailbox: "a", UID: 1, Section: Section{Spec: mime.SpecHeaderFields, Fields: []string{"To", "Cc"}}},
	"imap://an@a.test@h/a/;UID=1;URLAUTH=authuser":        {User: "an@a.test", Host: "h", Mailbox: "a", UID: 1, Access: AccessAuthUser, Rump: "imap://an@a.test@h/a/;UID=1;URLAUTH=authuser"},
	testRump + ":internal:" + testToken: {User: "an@a.test", Host: "[::1]:143", Mailbox: "INBOX", UID: 7, Access: AccessSubmit, AccessUser: "an+x@a.test",
		Expire: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC), Rump: testRump, Mechanism: "INTERNAL", Token: testToken},
}

var invalidURLs = []string{
	"", "/INBOX", "imap://h/", "imap://h/;UID=1", "imap:///a/;UID=1", "http://h/a/;UID=1", "/a?SUBJECT%20x", "/a/;UID=0", "/a/;UID=4294967296", "/a/;UID=1:5",
	"/a/;UID=1/;UID=2", "/a/;UID=1;UIDVALIDITY=2", "/a%zz/;UID=1", "/a%FF/;UID=1", "/a%0D%0A/;UID=1", "/a/;UID=1/;SECTION=", "/a/;UID=1/;SECTION=MIME",
	"/a/;UID=1/;SECTION=1]<0.1>[", "/a/;UID=1/;PARTIAL=1.0", "/a/;UID=1/;PARTIAL=-1", "/a/;UID=1;URLAUTH=authuser", "imap://h/a/;UID=1;URLAUTH=authuser",
	"imap://u@h/a/;UID=1;EXPIRE=2030-01-02T03:04:05Z", "imap://u@h/a/;UID=1;EXPIRE=soon;URLAUTH=authuser", "imap://u@h/a/;UID=1;URLAUTH=user+",
	"imap://u@h/a/;UID=1;URLAUTH=authuser+x", "imap://u@h/a/;UID=1;URLAUTH=authuser:internal:12", "/" + strings.Repeat("a", 3000) + "/;UID=1",
	"imap://u@h/a/;UID=1;URLAUTH=authuser:internal:" + testToken + "/;SECTION=2", // nothing may follow the signed part
}

func TestParseURL(t *testing.T) {
	for in, want := range validURLs {
		want.Section.Peek = true
		if got, err := ParseURL(in); err != nil || !reflect.DeepEqual(*got, want) {
			t.Errorf("%s:\ngot  %+v, %v\nwant %+v", in, got, err, want)
		}
	}
	for _, in := range invalidURLs {
		if got, err := ParseURL(in); err == nil {
			t.Errorf("%.80s: got %+v", in, got)
		}
	}
}

// FuzzParseURL checks that the rump, which is what gets signed, determines all that a URL refers to.
func FuzzParseURL(f *testing.F) {
	for in := range validURLs {
		f.Add(in)
	}
	f.Fuzz(func(t *testing.T, in string) {
		if code := string(CodeBadURL(in)); strings.ContainsAny(code, "]\r\n\x00") {
			t.Fatalf("response code %q", code)
		}
		u, err := ParseURL(in)
		if err != nil || u.Access == "" {
			return
		}
		u.Mechanism, u.Token = "", ""
		if rump, err := ParseURL(u.Rump); err != nil || !reflect.DeepEqual(rump, u) {
			t.Fatalf("%q is %+v, but its rump is %+v, %v", in, u, rump, err)
		}
	})
}
