package email

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	stdmime "mime"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/mime"
)

// write makes a message of a draft, and checks that SMTP can carry it.
func write(t testing.TB, d *Draft, blob func(id string) string) string {
	t.Helper()
	var b strings.Builder
	open := func(id string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(blob(id))), nil }
	if err := d.Write(&b, Source{Now: time.Unix(1e9, 0).UTC(), Domain: "x.vn", Open: open}); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(b.String()) {
		if text, ended := strings.CutSuffix(line, "\r\n"); !ended || len(text) > 998 || strings.ContainsAny(text, "\r\x00") {
			t.Fatalf("the line %q is unfit for mail", line)
		}
	}
	return b.String()
}

func itself(id string) string { return id }

func draftOf(text string) *Draft { return must(ParseDraft(parse[object]([]byte(text)))) }

const (
	longName = "Báo cáo tài chính quý IV năm 2026 (đã kiểm toán; bản \\\"cuối\\\") 100%.xlsx"
	letter   = `{"from":[{"name":"Nguyễn Thị Ánh, Phòng Kế toán và Tài chính","email":"Anh@x.vn"}],"to":[{"name":"Doe, \"J\"","email":"j@y.org"}],
	"header:Cc:asGroupedAddresses":[{"name":"Tổ 1","addresses":[{"name":null,"email":"a@x.vn"}]},{"name":"None","addresses":[]}],
	"bcc":[{"name":null,"email":"half typed, a@b"}],"subject":"Về việc thanh toán hóa đơn tháng 12 của công ty","sentAt":"2026-02-03T09:30:00+07:00",
	"messageId":["m@x.vn"],"references":["a@b","c@d"],"header:List-Help:asURLs":["https://x.vn","mailto:h@x.vn"],"header:X-A:all":[" 1","2\r\n 3"],
	"textBody":[{"partId":"t"}],"htmlBody":[{"partId":"h"}],"bodyValues":{"t":{"value":"Chào anh,\n-- \nÁnh"},"h":{"value":"<img src=cid:i>"}},
	"attachments":[{"blobId":"picture","type":"image/png","cid":"i"},{"blobId":"\u0000sheet\n","name":"` + longName + `"},
	{"blobId":"Subject: old\n\ntext\n","type":"message/rfc822"},{"partId":"h","type":"text/calendar; method=REPLY","language":["vi","en"]}]}`
)

func TestDraftIsReadAsItWasGiven(t *testing.T) {
	raw := write(t, draftOf(letter), itself)
	for name, want := range parse[object]([]byte(letter)) {
		if !slices.Contains(structureProperties, name) {
			sameJSON(t, name, get(t, stored(raw), Args{}, name)[name], string(want))
		}
	}
	o := get(t, stored(raw), Args{BodyProperties: []string{"partId", "name", "disposition"}, FetchTextBodyValues: true}, "attachments", "bodyValues")
	sameJSON(t, "attachments", o["attachments"], `[{"partId":"1.2.2","name":null,"disposition":"inline"},
		{"partId":"2","name":"`+longName+`","disposition":"attachment"},
		{"partId":"3","name":null,"disposition":"attachment"},{"partId":"4","name":null,"disposition":"attachment"}]`)
	sameJSON(t, "text", o["bodyValues"], `{"1.1":{"value":"Chào anh,\n-- \nÁnh","isTruncated":false,"isEncodingProblem":false}}`)
	if blobOf(raw, "[2]") != "\x00sheet\n" || blobOf(raw, "[3,1]") != "text\r\n" || !strings.Contains(raw, `method=REPLY`) {
		t.Errorf("the attachments are changed:\n%s", raw)
	}
	if raw != write(t, draftOf(letter), itself) {
		t.Error("the same draft gave other bytes")
	}
}

func TestAnotherParserReadsVietnameseNames(t *testing.T) {
	raw := write(t, draftOf(`{"from":[{"name":"Nguye\u0302\u0303n, A\u0301nh","email":"a@bücher.example"}],
		"bodyStructure":{"blobId":"b","disposition":"attachment","name":"`+longName+`"}}`), itself)
	if !plaintext.IsPrintableASCII(strings.ReplaceAll(raw, "\r\n", "")) {
		t.Errorf("not ASCII:\n%s", raw)
	}
	h := must(mail.ReadMessage(strings.NewReader(raw))).Header
	if from := must(h.AddressList("From"))[0]; from.Name != "Nguyễn, Ánh" || from.Address != "a@xn--bcher-kva.example" {
		t.Errorf("From: %+v", *from)
	}
	_, disposition, _ := stdmime.ParseMediaType(h.Get("Content-Disposition"))
	_, params, _ := stdmime.ParseMediaType(h.Get("Content-Type"))
	want := parse[string]([]byte(`"` + longName + `"`))
	if disposition["filename"] != want || must(new(stdmime.WordDecoder).DecodeHeader(params["name"])) != want {
		t.Errorf("the file's name:\n%s", raw)
	}
	if must(h.Date()).Unix() != 1e9 || !strings.HasSuffix(h.Get("Message-ID"), "@x.vn>") {
		t.Errorf("Date or Message-ID:\n%s", raw)
	}
}

// RFC 8621 §4.6, and all that would let a value become a field of its own.
func TestDraftsThatAreRefused(t *testing.T) {
	for _, c := range []struct{ properties, want string }{
		{`"headers":[]`, "headers"},
		{`"from":[],"header:FROM":" a@b"`, "header:FROM from"},
		{`"header:Date:asText":"x"`, "header:Date:asText"},
		{`"header:Content-Type":" text/plain"`, "header:Content-Type"},
		{`"size":1,"colour":2,"to":"a@b","sentAt":"today"`, "colour sentAt size to"},
		{`"bodyStructure":{"partId":"t"},"attachments":[]`, "attachments"},
		{`"subject":"a","bodyStructure":{"partId":"t","header:Subject":"b"}`, "bodyStructure/header:Subject"},
		{`"textBody":[{"partId":"t"},{"partId":"t"}]`, "textBody"},
		{`"htmlBody":[{"partId":"t","type":"text/plain"}]`, "htmlBody"},
		{`"textBody":[{"partId":"t","blobId":"b","charset":"x","size":1}]`, "textBody/0/blobId textBody/0/charset textBody/0/size"},
		{`"textBody":[{"partId":"none","headers":[]}]`, "textBody/0/headers textBody/0/partId"},
		{`"textBody":[{"partId":"t","header:Content-Transfer-Encoding":"8bit"}]`, "textBody/0/header:Content-Transfer-Encoding"},
		{`"attachments":[null]`, "attachments/0"},
		{`"bodyStructure":{"type":"multipart/mixed"}`, "bodyStructure/subParts"},
		{`"bodyValues":{"t":{"value":"","isTruncated":true}}`, "bodyValues/t/isTruncated"},
		{`"header:X":"a\r\nBcc: b@c","header:Y":"a\r\n","header:Z":"a\n b"`, "header:X header:Y header:Z"},
		{`"header:X":"` + strings.Repeat("x", 999) + `"`, "header:X"},
		{`"references":["a>\r\nBcc: <b@c"]`, "references"},
		{`"bodyStructure":{"blobId":"b","type":"a/b\r\nX: y","cid":"\r\nX:y","location":"a\r\nX: y"}`, "bodyStructure/type bodyStructure/cid bodyStructure/location"},
		{`"attachments":[` + strings.Repeat(`{"blobId":"b"},`, maxParts) + `{}]`, "attachments"},
	} {
		_, err := ParseDraft(parse[object]([]byte(`{"bodyValues":{"t":{"value":"x"}},` + c.properties + `}`)))
		if invalid, ok := errors.AsType[*InvalidError](err); !ok || strings.Join(invalid.Properties, " ") != c.want {
			t.Errorf("%.100s: %#v, want %s", c.properties, err, c.want)
		}
	}
}

func TestBlobThatBreaksOffIsAnError(t *testing.T) {
	for _, mediaType := range []string{"image/png", "message/rfc822"} {
		err := draftOf(`{"attachments":[{"blobId":"b","type":"`+mediaType+`"}]}`).Write(io.Discard, Source{Open: func(string) (io.ReadCloser, error) {
			return io.NopCloser(io.MultiReader(strings.NewReader("half"), iotest.ErrReader(io.ErrUnexpectedEOF))), nil
		}})
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%s: %v", mediaType, err)
		}
	}
}

func TestCorpusSurvivesARoundTrip(t *testing.T) {
	names := must(filepath.Glob(filepath.Join(os.Getenv("QUORUMAIL_CORPUS"), "eml", "*.eml")))
	if len(names) == 0 {
		t.Skip("QUORUMAIL_CORPUS is not set")
	}
	args := Args{BodyProperties: []string{"blobId", "name", "type", "charset", "disposition", "cid"}}
	properties := []string{"from", "to", "cc", "subject", "references", "bodyStructure"}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			raw := string(must(os.ReadFile(name)))
			before := get(t, stored(raw), args, properties...)
			d, err := ParseDraft(before)
			if err != nil {
				t.Fatal(err)
			}
			again := write(t, d, func(id string) string { return blobOf(raw, id) })
			for property, got := range get(t, stored(again), args, properties...) {
				if want := string(before[property]); want != "[]" {
					sameJSON(t, property, got, want)
				}
			}
			for _, id := range d.BlobIDs() {
				if strings.ReplaceAll(blobOf(raw, id), "\r\n", "\n") != strings.ReplaceAll(blobOf(again, id), "\r\n", "\n") {
					t.Errorf("part %s is changed", id)
				}
			}
		})
	}
}

func FuzzDraft(f *testing.F) {
	f.Add(letter)
	f.Add(`{"bodyStructure":{"subParts":[{"blobId":"a\rb","header:Content-Type":" message/rfc822; a=b"}]}}`)
	f.Fuzz(func(t *testing.T, text string) {
		o, _ := decode[object]([]byte(text), "")
		d, err := ParseDraft(o)
		if err != nil {
			return
		}
		for _, field := range mime.ParseHeader([]byte(write(t, d, itself))) {
			name := strings.ToLower(field.Name)
			own := slices.Contains([]string{"date", "message-id", "mime-version", "content-type", "content-transfer-encoding"}, name)
			if !own && d.header[name].text == "" && d.root.header[name].text == "" {
				t.Errorf("nobody asked for %q", field.Raw)
			}
		}
	})
}

func FuzzTextSurvives(f *testing.F) {
	for _, s := range []string{"a\r\nBcc: b@c", " =?utf-8?q?a?=  ", "Việt \n", strings.Repeat("x", 2000), `"a\`, ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		q := string(must(json.Marshal(text[:min(len(text), 4000)])))
		text = parse[string]([]byte(q))
		raw := write(t, draftOf(`{"subject":`+q+`,"to":[{"name":`+q+`,"email":"a@b.vn"}],"textBody":[{"partId":""}],"bodyValues":{"":{"value":`+q+`}}}`), nil)
		o := get(t, stored(raw), Args{FetchAllBodyValues: true}, "subject", "to", "bcc", "bodyValues")
		sameJSON(t, "subject", o["subject"], string(must(json.Marshal(oneLine(text)))))
		sameJSON(t, "to", o["to"], string(must(json.Marshal([]Address{{orNull(strings.TrimSpace(oneLine(text))), "a@b.vn"}}))))
		sameJSON(t, "bcc", o["bcc"], "null")
		if got := parse[map[string]bodyValue](o["bodyValues"])["1"].Value; got != strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text) {
			t.Errorf("the text became %q", got)
		}
	})
}

func TestDraftsAreValid(t *testing.T) {
	all, originals := []string{}, composetest.Originals()
	q := func(s string) []byte { return must(json.Marshal(s)) }
	for i, text := range composetest.Texts() {
		all = append(all, write(t, draftOf(fmt.Sprintf(`{"subject":%s,"from":[{"name":%[1]s,"email":%[2]s}],
			"header:To:asGroupedAddresses":[{"name":%[1]s,"addresses":[{"email":%[2]s}]}],"textBody":[{"partId":"t"}],"bodyValues":{"t":{"value":%[1]s}},
			"attachments":[{"blobId":"b","name":%[3]s},{"blobId":"b","type":"message/rfc822"}]}`,
			q(text), q(composetest.Addresses()[i]), q(plaintext.Truncate(text, maxParameterBytes)))), func(string) string { return originals[i%len(originals)] }))
	}
	composetest.Check(t, all...)
}
