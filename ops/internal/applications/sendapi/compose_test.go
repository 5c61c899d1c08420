package sendapi

import (
	"fmt"
	"io"
	"mime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
)

func TestJSONBecomesAMessage(t *testing.T) {
	r := newRig(t)
	res := r.expect(200, r.post("k", "\ufeff"+`{"from": "Cửa hàng <Shop@x.vn>", "to": [{"name": "An, <b@z.org>", "email": "an@y.org"}],
		"cc": ["an@y.org", "Bình <binh@y.org>"], "bcc": "hidden@y.org", "reply_to": "help@y.org", "subject": "Đơn hàng",
		"text": "Cảm ơn", "html": "<img src=\"cid:logo\">",
		"headers": {"X-Note": "Giao gấp", "List-Unsubscribe": "<https://x.vn/u>", "References": "1@x.vn <2@x.vn>"},
		"attachments": [{"filename": "hóa.pdf", "content": "AAEC\n\/w=="}, {"content": "", "content_type": "image/png", "content_id": "logo"}]}`))
	m := r.lastMessage("an@y.org binh@y.org hidden@y.org")
	for name, want := range map[string]string{"From": "Cửa hàng <Shop@x.vn>", "To": `"An, <b@z.org>" <an@y.org>`, "Bcc": "",
		"Reply-To": "<help@y.org>", "Subject": "Đơn hàng", "X-Note": "Giao gấp", "List-Unsubscribe": "<https://x.vn/u>",
		"References": "<1@x.vn> <2@x.vn>", "Message-ID": res.Text("message_id")} {
		if got, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get(name)); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	body, _ := io.ReadAll(m.Body)
	for _, want := range []string{"C=E1=BA=A3m =C6=A1n", "multipart/related", "Content-ID: <logo>", "application/pdf", "h%C3%B3a.pdf", "AAEC/w=="} {
		if !strings.Contains(string(body), want) {
			t.Errorf("%q is missing from:\n%s", want, body)
		}
	}
}

func TestOnlyTheNamesInStructuredHeadersAreEncoded(t *testing.T) {
	r := newRig(t)
	r.expect(200, r.post("k", `{"to": "a@y.org", "text": "x", "headers": {"List-ID": "\"Tin, mới\" <news.x.vn>",
		"Disposition-Notification-To": "Cửa hàng <shop@x.vn>, b@x.vn"}}`))
	m := r.lastMessage("a@y.org")
	for name, want := range map[string]string{"List-Id": "=?utf-8?b?VGluLCBt4bubaQ==?= <news.x.vn>",
		"Disposition-Notification-To": "=?utf-8?q?C=E1=BB=ADa_h=C3=A0ng?= <shop@x.vn>, <b@x.vn>"} {
		if got := m.Header.Get(name); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	for name, value := range map[string]string{"List-Id": "Bản tin", "Errors-To": "Cửa hàng", "List-Unsubscribe": "<https://x.vn/hủy>"} {
		res := r.expect(400, r.post("other", fmt.Sprintf(`{"to": "a@y.org", "text": "x", "headers": {%q: %q}}`, name, value)))
		if detail := res.Text("detail"); !strings.HasPrefix(detail, "headers."+name+": must be") {
			t.Errorf("%s: the error is %q", name, detail)
		}
	}
}

func TestRawMessageMayHaveAnyLineEnding(t *testing.T) {
	r := newRig(t)
	for i, end := range []string{"\r\n", "\n", "\r"} {
		raw := strings.ReplaceAll("\ufeffFrom: shop@x.vn|To: undisclosed-recipients:;|BCC: a@y.org,| b@y.org||Chào|.|", "|", end)
		res := r.expect(200, r.do(fmt.Sprint(i), rawType, strings.NewReader(raw)))
		m := r.lastMessage("a@y.org b@y.org")
		res.Is("message_id", "$1", m.Header.Get("Message-ID"))
		if body, _ := io.ReadAll(m.Body); string(body) != "Chào\r\n.\r\n" || m.Header.Get("Bcc") != "" || m.Header.Get("Date") == "" {
			t.Errorf("line ending %q: %v %q", end, m.Header, body)
		}
	}
}

func TestErrorsNameTheField(t *testing.T) {
	r := newRig(t)
	for given, field := range map[string]string{
		`"subjet": "x"`:                                           "subjet",
		`"subject": "x\r\nBcc: e@z.org"`:                          "subject",
		`"to": []`:                                                "to",
		`"to": "a@y.org, e@z.org"`:                                "to",
		`"cc": ["a@y.org", "b"]`:                                  "cc[1]",
		`"cc": [null]`:                                            "cc[0]",
		`"bcc": {"email": "a@y.org>, <e@z.org"}`:                  "bcc",
		`"from": {"name": "a\nb", "email": "shop@x.vn"}`:          "from.name",
		`"text": null`:                                            "text",
		`"html": 1`:                                               "html",
		`"headers": {"X-A": "a\nBcc: e@z.org"}`:                   "headers.X-A",
		`"headers": {"X\nBcc": "e@z.org"}`:                        "headers.X\nBcc",
		`"headers": {"Bcc:asRaw": "e@z.org"}`:                     "headers.Bcc:asRaw",
		`"headers": {"bCC": "e@z.org"}`:                           "headers.bCC",
		`"headers": {"Resent-From": "shop@x.vn"}`:                 "headers.Resent-From",
		`"headers": {"Date": "today"}`:                            "headers.Date",
		`"attachments": [{"filename": "a"}]`:                      "attachments[0].content",
		`"attachments": [{"content": "!"}]`:                       "attachments[0].content",
		`"attachments": [{"content": "", "content_type": "pdf"}]`: "attachments[0].content_type",
	} {
		r.expect(400, r.post("k", `{"to": "a@y.org", "text": "x", `+given+`}`)).Is("type", `"invalid"`).Is("field", "$1", field)
	}
	for _, key := range []string{"", `""`, `"open`, "đơn", strings.Repeat("k", 256)} {
		r.expect(400, r.post(key, order)).Is("field", "$1", keyHeader)
	}
	r.expect(415, r.do("k", "text/plain", strings.NewReader(order))).Is("field", `"Content-Type"`)
	r.expect(403, r.post("k", `{"from": "boss@x.vn", "to": "a@y.org", "text": "x"}`)).Is("type", `"forbiddenFrom"`).Is("field", `"from"`)
	r.expect(422, r.post("k", `{"cc": ["a@y.org", "nobody@x.vn"], "text": "x"}`)).Is("type", `"invalidRecipient"`).Is("field", `"cc[1]"`)
	r.expectAccepted(0)
}

func TestRefusedRequestsSendNothing(t *testing.T) {
	r := newRig(t)
	for _, body := range []string{"", "null", "[]", order + order} {
		r.expect(400, r.post("k", body))
	}
	const header = "From: shop@x.vn\nTo: a@y.org\n"
	for _, raw := range []string{"", header + "no empty line", header + "From: boss@x.vn\n", header + "Resent-To: b@y.org\n", header + "Message-ID:\n"} {
		r.expect(400, r.do("k", rawType, strings.NewReader(raw)))
	}
	many := header
	for i := range 100 {
		many += fmt.Sprintf("Cc: %d@y.org\n", i)
	}
	r.expect(422, r.do("k", rawType, strings.NewReader(many))).Is("type", `"tooManyRecipients"`)
	large := strings.Repeat("ả", 7000)
	r.expect(413, r.post("k", `{"to": "a@y.org", "text": "`+large+`"}`))
	r.expect(413, r.do("k", rawType, iotest.HalfReader(strings.NewReader(header+"\n"+large)))) // without Content-Length
	r.expect(408, r.do("k", rawType, iotest.TimeoutReader(strings.NewReader(header+"\nhalf"))))
	r.verdict = smtpd.Verdict{Action: smtpd.Reject}
	r.expect(403, r.post("k", order)).Is("type", `"forbiddenToSend"`)
	r.verdict = smtpd.Verdict{Action: smtpd.Tempfail}
	r.expect(429, r.post("k", order)).Is("type", `"deferred"`)
	r.expectAccepted(0)
}

func TestMessagesAreValid(t *testing.T) {
	r, long := newRig(t), strings.Repeat("Bản tin, ", 40)+"mới"
	r.expect(200, r.post("k", fmt.Sprintf(`{"to": [{"name": %q, "email": "an@bücher.example"}], "subject": %[1]q, "text": %[1]q,
		"attachments": [{"filename": %[1]q, "content": "AAEC", "content_type": "message/rfc822"}],
		"headers": {"References": %[2]q, "List-Id": %[3]q}}`, long, composetest.References(), long+" <news.x.vn>")))
	m := composetest.Check(t, r.last.Load().text.String())[0]
	if m.Header["references"] != strings.ReplaceAll(composetest.References(), ",", " ") || m.Parts[1].Filename != long {
		t.Errorf("got %q", m)
	}
}
