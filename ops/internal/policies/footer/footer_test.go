package footer

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/protocol/mime"
)

var company = Footer{Text: "Nguyễn Văn An\nCông ty Hoa Sen", HTML: "<b>Nguyễn Văn An</b><br>Công ty Hoa Sen"}

func wire(s string) string { return strings.ReplaceAll(s, "\n", crlf) }

func insert(t testing.TB, message string, footers ...Footer) (string, Outcome) {
	t.Helper()
	var out bytes.Buffer
	outcome, err := Insert(&out, io.NewSectionReader(strings.NewReader(message), 0, int64(len(message))), footers...)
	if err != nil || outcome != Added && out.Len() > 0 {
		t.Fatalf("outcome %q, error %v, %d bytes written", outcome, err, out.Len())
	}
	return out.String(), outcome
}

// leaf is a part without children, as it is transferred and as it is read.
type leaf struct{ kind, raw, text string }

func leaves(t testing.TB, message string) (list []leaf) {
	t.Helper()
	summary, err := mime.Summarize(strings.NewReader(message))
	if err != nil {
		t.Fatal(err)
	}
	summary.Structure.Walk(func(p *mime.Part) {
		if !p.IsMultipart() {
			r, _ := mime.DecodeText(p, mime.DecodeTransfer(p.Encoding, strings.NewReader(message[p.BodyStart:p.End])))
			text, _ := io.ReadAll(r) // from memory
			list = append(list, leaf{p.Type + "/" + p.Subtype, message[p.HeaderStart:p.End], string(text)})
		}
	})
	return list
}

// checkRewrite checks what must hold for every message: the parts stay the same in number and type,
// only text changes, and no word is lost.
func checkRewrite(t testing.TB, message string) Outcome {
	t.Helper()
	out, outcome := insert(t, message, company)
	if outcome != Added {
		return outcome
	}
	before, after := leaves(t, message), leaves(t, out)
	if len(before) != len(after) {
		t.Fatalf("%d parts became %d:\n%s", len(before), len(after), out)
	}
	squeeze := func(s string) string { return strings.Join(strings.Fields(metaCharset().ReplaceAllString(s, "")), "") }
	for i, old := range before {
		added := squeeze(company.Text)
		if old.kind == "text/html" {
			added = squeeze(htmlInsertion([]Footer{company}))
		}
		rest := strings.Replace(squeeze(after[i].text), added, "", 1)
		if old.raw != after[i].raw && (old.kind != after[i].kind || !strings.HasPrefix(old.kind, "text/") || rest != squeeze(old.text)) {
			t.Fatalf("part %d was\n%q\nand is\n%q", i, old.text, after[i].text)
		}
	}
	return outcome
}

const invitation = `From: an@example.test
MIME-Version: 1.0
Content-Type: multipart/mixed; boundary=m

--m
Content-Type: multipart/alternative; boundary=a

--a
Content-Type: text/plain; charset=windows-1258
Content-Transfer-Encoding: quoted-printable

Ch=E0o ch=F4ng
--a
Content-Type: multipart/related; boundary=r; start="<page>"

--r
Content-Type: image/png
Content-ID: <logo>

logo
--r
Content-Type: text/html; charset=iso-8859-1
Content-ID: <page>
Content-Transfer-Encoding: quoted-printable

<html><head><meta charset=3D"iso-8859-1"></head><body>Ch=E0o</body></html>
--r--
--a
Content-Type: text/calendar; method=REQUEST

BEGIN:VCALENDAR
END:VCALENDAR
--a--
--m
Content-Type: text/plain; name=notes.txt

notes
--m
Content-Type: message/rfc822

Content-Type: text/plain

attached
--m--
`

func TestOnlyTheBodyChanges(t *testing.T) {
	out, _ := insert(t, wire(invitation), company)
	want := map[int]string{
		0: wire("Chào chông\n\nNguyễn Văn An\nCông ty Hoa Sen\n"),
		2: `<html><head><meta charset="utf-8"></head><body>Chào` + htmlInsertion([]Footer{company}) + "</body></html>",
	}
	before := leaves(t, wire(invitation))
	for i, part := range leaves(t, out) {
		if text, changes := want[i]; changes && part.text != text || !changes && part.raw != before[i].raw {
			t.Errorf("part %d is %q", i, part.raw)
		}
	}
	if _, outcome := insert(t, out, company); outcome != Present {
		t.Errorf("second pass: %s", outcome)
	}
}

func TestTextThatAttachmentsInterrupt(t *testing.T) {
	message := wire("Content-Type: multipart/mixed; boundary=m\n\n--m\n\nSee\n--m\nContent-Type: image/png\n\nx\n--m\n\nRegards\n--m--\n")
	out, _ := insert(t, message, company)
	if parts := leaves(t, out); parts[0].text != "See" || !strings.HasSuffix(parts[2].text, "Hoa Sen\r\n") {
		t.Errorf("got %q", out)
	}
}

func TestEncodings(t *testing.T) {
	utf16 := base64.StdEncoding.EncodeToString([]byte("V\x00i\x00\xc7\x1et\x00"))
	for message, want := range map[string]string{
		"Subject: bare\n\nViệt": "Việt",
		"Content-Type: text/plain; charset=utf-16le\nContent-Transfer-Encoding: base64\n\n" + utf16 + "\n":                      "Việt",
		"Content-Type: multipart/mixed; boundary=m\n\n--m\nContent-Transfer-Encoding: quoted-printable\n\n=2D-m\nViệt\n--m--\n": "--m\nViệt",
	} {
		out, _ := insert(t, wire(message), company)
		if parts := leaves(t, out); len(parts) != 1 || parts[0].text != wire(want+"\n\n"+company.Text+"\n") || !strings.HasSuffix(out, crlf) {
			t.Errorf("%q became %q", message, out)
		}
	}
}

func TestFlowedText(t *testing.T) {
	out, _ := insert(t, wire("Content-Type: text/plain; format=flowed; delsp=yes\n\nOne \ntwo\n"), Footer{Text: "-- \nAn \n> Sales\nFrom Huế"})
	if got := leaves(t, out)[0].text; got != wire("One \ntwo\n\n-- \nAn\n > Sales\n From Huế\n") || !strings.Contains(out, "format=flowed; delsp=yes") {
		t.Errorf("got %q", out)
	}
}

func TestMessagesThatStayUnchanged(t *testing.T) {
	for message, want := range map[string]Outcome{
		"Content-Type: multipart/signed; boundary=s\n\n--s\n\nHi\n--s\n\nsig\n--s--\n":            Protected,
		"Content-Type: multipart/encrypted; boundary=s\n\n--s\n\n1\n--s\n\nx\n--s--\n":            Protected,
		"Content-Type: application/pkcs7-mime\n\nAAAA\n":                                          Protected,
		"Subject: x\n\n-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA256\n\nHi\n":                  Protected,
		"DKIM-Signature: v=1\n\nHi\n":                                                             Protected,
		"Resent-From: an@example.test\n\nHi\n":                                                    NoText,
		"Content-Type: text/calendar\n\nBEGIN:VCALENDAR\n":                                        NoText,
		"Content-Type: multipart/report; boundary=s\n\n--s\n\nRead\n--s--\n":                      NoText,
		"Content-Type: text/plain; charset=x-private\n\nHi\n":                                     Unreadable,
		"Content-Type: text/plain; charset=euc-kr\n\n\xff\xff\n":                                  Unreadable,
		"Subject: KOI8-R without a label\n\n\xf0\xd2\xc9\xd7\xc5\xd4\n":                           Unreadable,
		"Content-Transfer-Encoding: x-uuencode\n\nbegin\n":                                        Unreadable,
		"Subject: Re: x\n\nOK\n\n>> *Nguyễn Văn An*<mailto:an@x>\n>> Công ty\n>> Hoa Sen\n":       Present,
		"Content-Type: text/html\n\nOK<blockquote><p>Nguy&#7877;n Văn&nbsp;An</p>Công ty Hoa Sen": Present,
		"Subject: x\n\nI am Nguyễn Văn An, Công ty Hoa Sen\n":                                     Added,
	} {
		if _, got := insert(t, wire(message), company); got != want {
			t.Errorf("%q: %s, want %s", message, got, want)
		}
	}
}

func TestASignedAttachmentDoesNotSignTheMessage(t *testing.T) {
	for part, want := range map[string]Outcome{
		"application/pkcs7-mime; name=invoice.xml.p7m\n\nAAAA":                 Added,
		"application/pgp-encrypted\nContent-Disposition: attachment\n\nAAAA":   Added,
		"multipart/signed; boundary=s; name=x\n\n--s\n\nHi\n--s\n\nsig\n--s--": Protected,
	} {
		if got := checkRewrite(t, wire("Content-Type: multipart/mixed; boundary=m\n\n--m\n\nHi\n--m\nContent-Type: "+part+"\n--m--\n")); got != want {
			t.Errorf("%q: %s, want %s", part, got, want)
		}
	}
}

func TestEachFooterIsAddedOnce(t *testing.T) {
	out, _ := insert(t, wire("Subject: Re: x\n\nOK\n\n> Confidential.\n"), company, Footer{Text: "Confidential."})
	if got := leaves(t, out)[0].text; got != wire("OK\n\n"+company.Text+"\n\n> Confidential.\n") {
		t.Errorf("got %q", got)
	}
}

func TestLargeTextIsStreamed(t *testing.T) {
	body := strings.Repeat(strings.Repeat("x", 98)+crlf, 160_000)
	message := "Subject: log\r\n\r\n" + body
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if _, err := Insert(io.Discard, io.NewSectionReader(strings.NewReader(message), 0, int64(len(message))), company); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	small := "Subject: log\r\n\r\n" + body[:len(body)/8]
	if out, _ := insert(t, small, company); leaves(t, out)[0].text != body[:len(body)/8]+wire("\n\n"+company.Text+"\n") {
		t.Error("the footer is not at the end of the unchanged text")
	}
	// The race detector makes sync.Pool drop items, so package regexp allocates its buffers again and again.
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 40*windowBytes && !raceDetector {
		t.Errorf("allocated %d bytes in all", allocated)
	}
}

func TestFill(t *testing.T) {
	values := map[string]string{"name": `An <"R&D">`, "phone": "123"}
	const name = "An &lt;&#34;R&amp;D&#34;&gt;"
	for template, want := range map[Template]Footer{
		{Text: "{name}\r\n{title}\nFax: {fax}\nTel: {phone} {mobile}\n"}:                                   {`An <"R&D">` + "\nTel: 123 ", name + "<br>\nTel: 123 "},
		{HTML: `<body><p><i>{title}</i><br>{name}<br>Fax: {fax}</p></body>`}:                               {`An <"R&D">`, "<p>" + name + "<br></p>"},
		{Text: "T", HTML: "<table><tr><td>Fax</td>\n<td>{fax}</td></tr><tr><td>{phone}</td></tr></table>"}: {"T", "<table><tr><td>123</td></tr></table>"},
		{Text: "{title}", HTML: "<div>{title}</div>"}:                                                      {},
	} {
		if got := template.Fill(values); got != want {
			t.Errorf("%q: got %q, want %q", template, got, want)
		}
	}
	if got := (Template{"{name}", "<style>a{color:red}</style>{fax}"}).Fields(); !slices.Equal(got, []string{"name", "fax"}) {
		t.Errorf("fields: %v", got)
	}
}

func FuzzInsert(f *testing.F) {
	f.Add(invitation)
	for _, c := range placements {
		f.Add(fmt.Sprintf("Subject: Re: x\nContent-Type: text/%s\n\n%s", c.subtype, c.body))
	}
	// The SMTP server has repaired the line ends.
	f.Fuzz(func(t *testing.T, message string) { checkRewrite(t, wire(strings.ReplaceAll(message, "\r", ""))) })
}

func TestDerivedTextKeepsLinks(t *testing.T) {
	for markup, want := range map[string]string{
		`See <A HREF="https://x.vn/Terms?a=1&amp;b=2">our <b>terms</b></A>.`:         "See our terms <https://x.vn/Terms?a=1&b=2>.",
		`<a href="https://x.vn/">x.vn</a>, <a href="mailto:{address}">{address}</a>`: "x.vn, an@x.vn",
		`<a href="tel:+8412">+84 12</a> <a href="#top">up</a> <a name=n>here</a>`:    "+84 12 up here",
		`<a href="https://x.vn/a b"><img src="https://x.vn/l.png" alt="Shop"></a>`:   "Shop <https://x.vn/a%20b>",
		`<a href="https://x.vn/1">one<a href="mailto:{address}"> two`:                "one <https://x.vn/1> two <mailto:an@x.vn>",
		`An<br><a href="https://x.vn/{title}">dropped</a>`:                           "An",
	} {
		f := Template{HTML: markup}.Fill(map[string]string{"address": "an@x.vn"})
		if f.Text != want {
			t.Errorf("%s: got %q, want %q", markup, f.Text, want)
		}
		if !newIndex(readPlain("> " + f.Text).lines).contains(f) {
			t.Errorf("%s is not recognised in a reply", markup)
		}
	}
}

func TestRewrittenMessagesAreValid(t *testing.T) {
	var all []string
	for i, text := range composetest.Texts() {
		header := "From: an@x.vn\r\nDate: Sat, 05 Dec 2026 10:00:00 +0700\r\n" +
			compose.Content("text/plain; a=b; a=c"+compose.Param("title", text), []string{"", compose.Base64}[i%2])
		out, _ := insert(t, header+"\r\nYWJj\r\n", Footer{Text: strings.ToValidUTF8(text, "")})
		all = append(all, out)
	}
	composetest.Check(t, all...)
}
