package email

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/protocol/mime"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// stored is a message as the store has it.
func stored(raw string) Message {
	s := mime.NewSummarizer()
	must(io.WriteString(s, raw))
	return Message{Summary: must(mime.UnmarshalSummary(s.Summary().Marshal())), Open: func() (io.ReaderAt, error) { return strings.NewReader(raw), nil },
		BlobID: func(path []int) string { return string(must(json.Marshal(path))) }}
}

func get(t testing.TB, m Message, args Args, properties ...string) object {
	t.Helper()
	into := map[string]any{}
	if err := must(Select(properties, args)).Read(m, into); err != nil {
		t.Fatal(err)
	}
	return parse[object](must(json.Marshal(into)))
}

func parse[T any](text []byte) T { return must(decode[T](text, string(text))) }

func sameJSON(t testing.TB, what string, got json.RawMessage, want string) {
	t.Helper()
	if diff := cmp.Diff(parse[any]([]byte(want)), parse[any](got)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func TestHeaderForms(t *testing.T) {
	m := stored("Subject: first\r\nSubject: =?utf-8?q?Ho=CC=81a=00?=\r\n =?utf-8?q?_=C4=91=C6=A1n?=\r\n" +
		"To: \" An \" <an@x.vn>, Team: b@x.vn (Binh), \"c d\"@x.vn;, e@x.vn\r\nCc:\r\nDate: 3 Feb 2026 09:30 +0700\r\nResent-Date: soon\r\n" +
		"References: <a@b> (c)\r\n <d@e>\r\nIn-Reply-To: your letter\r\nList-Help: (see <no>) <https://x.vn/a(b)>,\r\n <mailto:h@ x.vn>\r\nList-Post: NO\r\n" +
		"X-Bytes:a\xff\x00\r\n\tb\r\n\r\n")
	for property, want := range map[string]string{
		"subject":                   `"Hóa đơn"`,
		"header:SUBJECT:asText:all": `["first","Hóa đơn"]`,
		"header:to:asGroupedAddresses": `[{"name":null,"addresses":[{"name":"An","email":"an@x.vn"}]},
			{"name":"Team","addresses":[{"name":"Binh","email":"b@x.vn"},{"name":null,"email":"\"c d\"@x.vn"}]},
			{"name":null,"addresses":[{"name":null,"email":"e@x.vn"}]}]`,
		"cc":                        `[]`,
		"bcc":                       `null`,
		"header:bcc:all":            `[]`,
		"sentAt":                    `"2026-02-03T09:30:00+07:00"`,
		"header:Resent-Date:asDate": `null`,
		"references":                `["a@b","d@e"]`,
		"inReplyTo":                 `null`,
		"header:List-Help:asURLs":   `["https://x.vn/a(b)","mailto:h@x.vn"]`,
		"header:List-Post:asURLs":   `null`,
		"header:x-bytes":            `"a\ufffd\r\n\tb"`,
	} {
		sameJSON(t, property, get(t, m, Args{}, property)[property], want)
	}
	for _, name := range []string{"Subject", "header:", "header:a b", "header:From:asColour", "header:x:all:asText", "header:x:", "partId"} {
		if IsProperty(name) {
			t.Errorf("%q counts as a property", name)
		}
	}
}

func multipart(subtype string, parts ...string) string {
	boundary := fmt.Sprintf("b%d.", len(strings.Join(parts, "")))
	return "Content-Type: multipart/" + subtype + "; boundary=" + boundary + "\r\n\r\n--" + boundary + "\r\n" +
		strings.Join(parts, "\r\n--"+boundary+"\r\n") + "\r\n--" + boundary + "--\r\n"
}

func leaf(cid, mediaType, disposition string) string {
	return "Content-Type: " + mediaType + "\r\nContent-Disposition: " + disposition + "\r\nContent-ID: <" + cid + ">\r\n\r\n" + cid
}

func TestPartsAreSortedIntoTextHTMLAndAttachments(t *testing.T) {
	text := func(id string) string { return leaf(id, "text/plain", "inline") }
	html := func(id string) string { return leaf(id, "text/html", "") }
	image := func(id string) string { return leaf(id, "image/jpeg", "") }
	for _, c := range []struct{ name, raw, want string }{
		{"the example of RFC 8621 §4.1.4", multipart("mixed", text("A"), multipart("mixed",
			multipart("alternative", multipart("mixed", text("B"), image("C"), text("D")), multipart("related", html("E"), image("F"))),
			leaf("G", "image/jpeg", "attachment"), leaf("H", "application/x-excel", ""), leaf("J", "message/rfc822", "")), text("K")), "ABCDK AEK CFGHJ true"},
		{"only HTML", multipart("alternative", html("A")), "A A  false"},
		{"a logo", multipart("related", html("A"), image("B")), "A A B false"},
		{"a signature", multipart("signed", text("A"), leaf("B", "application/pgp-signature", "attachment")), "A A B false"},
		{"a document called inline", multipart("mixed", text("A"), leaf("B", "application/pdf", "inline")), "A A B true"},
		{"an invitation", multipart("alternative", text("A"), html("B"), leaf("C", "text/calendar", "")), "A B C true"},
		{"text in the HTML branch", multipart("alternative", text("A"), multipart("mixed", html("B"), text("C"))), "A B C true"},
	} {
		o, got := get(t, stored(c.raw), Args{}, DefaultProperties...), ""
		for _, list := range []string{"textBody", "htmlBody", "attachments"} {
			for _, p := range parse[[]struct{ Cid string }](o[list]) {
				got += p.Cid
			}
			got += " "
		}
		if got += string(o["hasAttachment"]); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestBodyValues(t *testing.T) {
	for _, c := range []struct {
		header, body string
		limit        uint64
		want         bodyValue
	}{
		{"text/plain", "a\r\n\r\n\r\n", 4, bodyValue{Value: "a\n\n\n"}},
		{"text/plain", strings.Repeat("\r\n", 99), 3, bodyValue{Value: "\n\n\n", IsTruncated: true}},
		{"text/plain; charset=utf-8", "Việt ệệệệệệệ", 4, bodyValue{Value: "Vi", IsTruncated: true}},
		{"text/html", `<p>a <a href="x">b`, 12, bodyValue{Value: "<p>a ", IsTruncated: true}},
		{"text/plain; charset=windows-1258", "\xf0\xf5n", 1 << 63, bodyValue{Value: "đơn"}},
		{"text/plain; charset=utf-8", "đ\xe9", 0, bodyValue{Value: "đé", IsEncodingProblem: true}},
		{"text/plain; charset=martian", "a", 0, bodyValue{Value: "a", IsEncodingProblem: true}},
		{"text/plain\r\nContent-Transfer-Encoding: x-rot13", "a", 0, bodyValue{Value: "a", IsEncodingProblem: true}},
	} {
		o := get(t, stored("Content-Type: "+c.header+"\r\n\r\n"+c.body), Args{FetchHTMLBodyValues: true, MaxBodyValueBytes: c.limit}, "bodyValues")
		if got := parse[map[string]bodyValue](o["bodyValues"])["1"]; got != c.want {
			t.Errorf("%s %q: %+v, want %+v", c.header, c.body, got, c.want)
		}
	}
}

var listProperties = []string{"from", "to", "subject", "sentAt", "messageId", "references", "preview", "hasAttachment"}

var listed = "From: =?utf-8?q?Nguy=E1=BB=85n?= <a@x.vn>\r\nTo: b@x.vn\r\nSubject: Hello\r\nDate: 3 Feb 2026 09:30 +0700\r\nMessage-ID: <a@b>\r\n" +
	multipart("mixed", leaf("A", "text/plain", ""), leaf("B", "application/pdf", ""))

func TestListDoesNotOpenTheBody(t *testing.T) {
	m := stored(listed)
	m.Open = func() (io.ReaderAt, error) { return nil, io.ErrClosedPipe }
	sameJSON(t, "preview", get(t, m, Args{}, listProperties...)["preview"], `"A"`)
	if err := must(Select([]string{"headers"}, Args{})).Read(m, map[string]any{}); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("a body that cannot be opened: %v", err)
	}
}

func BenchmarkList(b *testing.B) {
	m, s := stored(listed), must(Select(listProperties, Args{}))
	for b.Loop() {
		if err := s.Read(m, map[string]any{}); err != nil {
			b.Fatal(err)
		}
	}
}

func TestWhatTheSummaryOmitsIsReadFromTheBody(t *testing.T) {
	m := stored("Cc: " + strings.Repeat("somebody.with.a.long.name@example.org,\r\n ", 800) + "z@x.vn\r\n" + listed)
	m.Summary.Structure = nil
	o := get(t, m, Args{}, "cc", "hasAttachment")
	if n := len(parse[[]Address](o["cc"])); n != 801 || string(o["hasAttachment"]) != "true" {
		t.Errorf("%d addresses, hasAttachment %s", n, o["hasAttachment"])
	}
}

type countingReader struct {
	io.ReaderAt
	bytes int
}

func (c *countingReader) ReadAt(b []byte, at int64) (int, error) {
	c.bytes += len(b)
	return c.ReaderAt.ReadAt(b, at)
}

func TestSizeOfLargeAttachment(t *testing.T) {
	for i, c := range []struct {
		first, others int
		end           string
		regular       bool
	}{{76, 76, "\r\n", true}, {60, 60, "\n", true}, {76, 72, "\r\n", false}, {75, 75, "\r\n", false}, {5000, 5000, "\r\n", false}} {
		size := 100_000 + i
		raw := bytes.NewBufferString("Content-Type: application/pdf\r\nContent-Transfer-Encoding: base64\r\n\r\n")
		for rest, n := bytes.NewBufferString(base64.StdEncoding.EncodeToString(make([]byte, size))), c.first; rest.Len() > 0; n = c.others {
			raw.WriteString(string(rest.Next(n)) + c.end)
		}
		m, body := stored(raw.String()), &countingReader{ReaderAt: bytes.NewReader(raw.Bytes())}
		m.Open = func() (io.ReaderAt, error) { return body, nil }
		sameJSON(t, "size", get(t, m, Args{BodyProperties: []string{"size"}}, "attachments")["attachments"], fmt.Sprintf(`[{"size":%d}]`, size))
		if c.regular && body.bytes > 2*sampleBytes {
			t.Errorf("%+v: %d bytes were read", c, body.bytes)
		}
	}
}

// blobOf is what a download of a part gives.
func blobOf(raw, id string) string {
	p := must(mime.Summarize(strings.NewReader(raw))).Structure.Find(parse[[]int]([]byte(id)))
	return string(must(io.ReadAll(mime.DecodeTransfer(p.Encoding, strings.NewReader(raw[p.BodyStart:p.End])))))
}

func FuzzRead(f *testing.F) {
	f.Add(listed, uint8(3))
	f.Add("References: <<a@b> <\x01@c>\r\n\r\n", uint8(0))
	f.Add("X: g: <a@b>, (c;\r\nContent-Type: text/html; charset=utf-16\r\nContent-Transfer-Encoding: base64\r\n\r\nPGI+", uint8(1))
	f.Fuzz(func(t *testing.T, raw string, limit uint8) {
		o := get(t, stored(raw), Args{BodyProperties: partProperties, FetchAllBodyValues: true, MaxBodyValueBytes: uint64(limit)},
			append([]string{"headers", "bodyStructure", "header:x:asGroupedAddresses", "header:x:asURLs:all"}, DefaultProperties...)...)
		if _, err := ParseDraft(object{"references": o["references"], "inReplyTo": o["messageId"], "subject": o["subject"]}); err != nil {
			t.Errorf("it cannot be answered: %v", err)
		}
		for id, v := range parse[map[string]bodyValue](o["bodyValues"]) {
			if limit > 0 && len(v.Value) > int(limit) {
				t.Errorf("part %s has %d bytes", id, len(v.Value))
			}
		}
		for _, p := range parse[[]object](o["attachments"]) {
			sameJSON(t, "size", p["size"], fmt.Sprint(len(blobOf(raw, parse[string](p["blobId"])))))
		}
	})
}
