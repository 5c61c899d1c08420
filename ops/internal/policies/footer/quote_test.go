package footer

import (
	"strings"
	"testing"
)

// placements are bodies as mail clients write them. "§" marks where the footer belongs.
var placements = []struct{ name, subtype, body string }{
	{"no quotation", "plain", "Hello\n\n-- \nAn\n§\n\n"},
	{"Gmail", "plain", "OK\n§\nOn Mon, May 4, 2026 at 9:14 AM Binh Tran <\nbinh@example.test> wrote:\n\n> Old\n\n\n-- \nAn\n"},
	{"Gmail, Vietnamese", "plain", "Vâng\n§\nVào Th 2, 4 thg 5, 2026 vào lúc 09:14 Bình <binh@example.test> đã\nviết:\n\n> Cũ\n"},
	{"decomposed Vietnamese", "plain", "Vâng\n§\nBi\u0300nh đa\u0303 vie\u0302\u0301t:\n> Cũ\n"},
	{"own line like an attribution", "plain", "On 5 May I am away.\n§\nOn 4 May 2026, Binh wrote:\n> Old\n"},
	{"German", "plain", "Ja\n§\nAm 04.05.26 um 09:14 schrieb Binh:\n> Alt\n"},
	{"Gmail forward", "plain", "FYI\n§\n---------- Forwarded message ---------\nFrom: Binh\n\nOld\n"},
	{"forward without text", "plain", "§---------- Thư đã chuyển tiếp ---------\nTừ: Bình\n\nCũ\n"},
	{"French forward", "plain", "Voilà\n§\n-------- Message transféré --------\nSujet : x\nDate : y\n\nVieux\n"},
	{"Outlook", "plain", "OK\n§\n-----Original Message-----\nFrom: Binh\n\nOld\n"},
	{"Outlook web", "plain", "OK\n§________________________________\nFrom: Binh\nSent: Monday\nTo: An\n\nOld\n"},
	{"Outlook, Vietnamese", "plain", "Vâng\n§\nTừ: Bình\nĐã gửi: Thứ Hai\nĐến: An\nChủ đề: x\n\nCũ\n"},
	{"Outlook for Mac", "plain", "OK\n§\nOn 5/4/26, 9:14 AM, \"Binh\" <binh@example.test> wrote:\n\n    Old\n"},
	{"Apple Mail", "plain", "OK\n§\n> On 4 May 2026, at 09:14, Binh wrote:\n> \n> Old\n"},
	{"Apple Mail forward", "plain", "FYI\n§\nBegin forwarded message:\n\n> From: Binh\n"},
	{"Zimbra", "plain", "Vâng\n§\n----- Thư gốc -----\nTừ: Bình\n\nCũ\n"},
	{"Zimbra with prefix", "plain", "OK\n§\n----- On May 4, 2026, at 9:14 AM, Binh binh@example.test wrote:\n\n> Old\n"},
	{"bottom-posted", "plain", "On 5/4/26 09:14, Binh wrote:\n> Old\n\nOK\n\n-- \nAn\n§"},
	{"inline", "plain", "Hi\n\nBinh wrote:\n> One?\nYes\n> Two?\nNo\n§\n> Regards\n"},
	{"a journey", "plain", "From: Hanoi\nTo: Hue\nPlease book it.\n§"},

	{"no quotation", "html", "<html><body><table><tr><td>An</td><td><p>&nbsp;</p></td></tr></table>§</body></html>"},
	{"empty", "html", "<!DOCTYPE html><html><head><title>x</title></head><body>§</body></html>"},
	{"logo last", "html", `<p>Hi</p><p><img src="cid:logo"></p>§`},
	{"indented", "html", `Hi<blockquote style="margin:0 0 0 40px;border:none">Mine</blockquote>§`},
	{"Gmail", "html", `<div dir="ltr">OK</div>§<br><div class="gmail_quote"><div class="gmail_attr">On Mon, May 4, 2026 at 9:14 AM Binh &lt;<a href="mailto:b@x">b@x</a>&gt; wrote:<br></div><blockquote class="gmail_quote">Old</blockquote></div><span>-- </span><br><div>An</div>`},
	{"Gmail inline", "html", `<div class="gmail_quote"><div>Vào 4 thg 5 Bình đã viết:</div><blockquote class="gmail_quote">Cũ</blockquote><div>Vâng</div></div>§`},
	{"Gmail forward", "html", `<div dir="ltr">FYI<br>§<br><div class="gmail_quote"><div class="gmail_attr">---------- Forwarded message ---------<br>From: Binh</div><div>Old</div></div></div>`},
	{"Outlook for Windows", "html", `<div class=WordSection1><p class=MsoNormal>OK<o:p></o:p></p>§<p><o:p>&nbsp;</o:p></p><div><div style='border:none;border-top:solid #E1E1E1 1.0pt'><p><b>Von:</b> Binh</p></div></div><p>Old</p></div>`},
	{"Outlook web", "html", `<div>OK</div>§<div id="appendonsend"></div><hr><div id="divRplyFwdMsg"><b>Từ:</b> Bình</div><div>Cũ</div>`},
	{"Outlook mobile", "html", `<div>OK</div><div id="ms-outlook-mobile-signature">Get Outlook</div>§<div id="mail-editor-reference-message-container"><hr><div id="divRplyFwdMsg">From: Binh</div>Old</div>`},
	{"Thunderbird", "html", "<body><p>OK</p>§\n<div class=\"moz-cite-prefix\">On 5/4/26 09:14, Binh\n wrote:<br></div><blockquote type=\"cite\">Old</blockquote><pre class=\"moz-signature\">-- \nAn</pre></body>"},
	{"Thunderbird bottom-posted", "html", `<body><div class="moz-cite-prefix">On 5/4/26 09:14, Binh wrote:<br></div><blockquote type="cite"><div>Old</div></blockquote><p>OK</p>§</body>`},
	{"Thunderbird forward", "html", `<body><p>FYI</p>§<div class="moz-forward-container"><br>-------- Forwarded Message --------<table><tr><th>Subject:</th><td>x</td></tr></table>Old</div></body>`},
	{"Apple Mail", "html", `<body>OK<br>§<div><br><blockquote type="cite"><div>Vào 4 thg 5, 2026, Bình đã viết:</div><div>Cũ</div></blockquote></div></body>`},
	{"Zimbra", "html", `<div><div>OK</div>§<div><br></div><hr id="zwchr"><div><b>From: </b>Binh</div><div>Old</div></div>`},
	{"webmail", "html", `<div>Vâng</div><div class="qm-signature"><div>--&nbsp;</div><div>An</div></div>§<div class="qm-quote"><div><br></div><div>Vào lúc 09:14 4 thg 5, 2026, Bình đã viết:</div><blockquote type="cite">Cũ</blockquote></div>`},
	{"webmail forward", "html", `§<div><br></div><div class="qm-quote"><div>---------- Thư được chuyển tiếp ----------</div><div>Từ: Bình</div>Cũ</div>`},
}

func TestPlacement(t *testing.T) {
	for _, c := range placements {
		read := readPlain
		if c.subtype == "html" {
			read = readHTML
		}
		body := strings.Replace(c.body, "§", "", 1)
		doc := read(body)
		if at, _ := doc.position(true); body[:at]+"§"+body[at:] != c.body {
			t.Errorf("%s (%s): got\n%s§%s", c.name, c.subtype, body[:at], body[at:])
		}
	}
}

func TestFooterFollowsTheLastInlineElement(t *testing.T) {
	const body = `See <a href="https://example.test"><b>this</b></a>`
	doc := readHTML(body)
	if at, _ := doc.position(false); at != len(body) {
		t.Errorf("the footer goes before %q", body[at:])
	}
}

func TestQuotationInANewMessageIsOwnText(t *testing.T) {
	const body = "Run this:\n> make\n"
	doc := readPlain(body)
	if at, _ := doc.position(false); at != len(body) {
		t.Errorf("the footer goes before %q", body[at:])
	}
}

func TestFieldsInANewMessageAreOwnText(t *testing.T) {
	for _, body := range []string{"Please book:\nFrom: Hanoi\nTo: Da Nang\nDate: 4 May\nThanks\n", "Xin nghỉ\nTừ: 04/05\nĐến: 06/05\nNgày: 3 ngày\n",
		"From: Director\nTo: All staff\nSubject: Holidays\n\nWe close on Friday.\n"} {
		doc := readPlain(body)
		if at, _ := doc.position(false); at != len(body) {
			t.Errorf("the footer goes before %q", body[at:])
		}
	}
}
