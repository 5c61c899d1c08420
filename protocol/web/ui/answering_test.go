package ui_test

import (
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestAnswering(t *testing.T) {
	onlyLong(t)
	scenario(t, onDesk, func(p *page) {
		friend, colleague, alias := newAccount(p.t), newAccount(p.t), "sales-"+p.address
		p.run("alias", "add", alias, p.address)
		original := p.put("inbox", fmt.Sprintf("From: %s\nReply-To: %s\nTo: %s, %s\nSubject: RE: Re: Hợp đồng\nMessage-ID: <2@x.test>\nReferences: <1@x.test>\n"+
			"Content-Type: multipart/mixed; boundary=m\n\n"+contractParts, hung, friend.address, alias, colleague.address, base64.StdEncoding.EncodeToString(banner())))
		p.openToWrite("settings/writing", 0)
		writeSignature(p, alias)
		p.goTo("")
		readContract(p)

		p.press("Reply all", "Trả lời tất cả")
		p.seeBannerInText()
		p.insert("Cảm ơn anh.")
		p.midway()
		p.inspect("reply")
		p.eval("document.documentElement.classList.add('dark')")
		p.screenshot("dark")
		p.seeDraftSaved()
		p.crashAndReturn()
		p.sendMessage()
		got := friend.newest("inbox", 1).Is("from", `[{"name":"Kinh doanh","email":$1}]`, alias).Is("to/*/email", `[$1]`, friend.address).
			Is("cc/*/email", `[$1]`, colleague.address).Is("subject", `"Re: Hợp đồng"`).Is("inReplyTo", `["2@x.test"]`).
			Is("references", `["1@x.test","2@x.test"]`).Is("attachments/*/disposition", `["inline","inline"]`)
		bodyMatches(p.t, got, "textBody", `^Cảm ơn anh.\n\n-- \nThân mến\n`, p.say("wrote", "đã viết")+`:\n> Chào chị Mai,\n>\n`, `\n>> Anh giảm`)
		p.hasKeyword(original, "$answered", true)

		p.call("Email/set", object{"destroy": []string{p.newest("sent", 1).Text("id")}})
		p.crashAndReturn()
		readContract(p)
		forwardAsBlindCopy(p, friend)
		p.hasKeyword(original, "$forwarded", true)
	})
}

// readContract waits for the message's image, after which the buttons below it stay where they are.
func readContract(p *page) {
	p.click(".thread a", "Hợp đồng")
	p.wait("rig.mail('Chào chị').images[0].naturalWidth && new Promise(drawn => requestAnimationFrame(() => requestAnimationFrame(drawn)))")
}

func writeSignature(p *page, address string) {
	p.press("Edit "+address, "Sửa "+address)
	p.fill(p.say("Display name", "Tên hiển thị"), "Kinh doanh")
	p.click(".editor-text", "")
	p.keys("Tha\bân mến\r")
	p.pasteBanner()
	p.inspect("identity")
	p.press("Save", "Lưu")
	p.see(".items", "Thân mến")
}

func forwardAsBlindCopy(p *page, friend *account) {
	p.press("Forward", "Chuyển tiếp")
	p.see(".editor-text", "Thân mến")
	p.choose(p.say("From", "Từ"), p.get("Identity", nil)[0]["id"].(string))
	p.gone(".editor-text", "Thân mến")
	p.inComposer("Bcc", "Bcc")
	p.insert(friend.address)
	p.sendMessage()
	got := friend.newest("inbox", 2).Is("from/*/email", `[$1]`, p.address).Is("bcc", `null`).Is("subject", `"Fwd: RE: Re: Hợp đồng"`).
		Is("attachments/*/type", `["image/png","application/pdf","message/rfc822"]`).Is("attachments/1/name", `"Hợp đồng.pdf"`)
	bodyMatches(p.t, got, "textBody", ": "+hung, "Chào chị Mai")
}

func TestMailtoLinkAndNewIdentity(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	p.put("inbox", officeMail(hung, "Order", `<a href="mailto:`+p.address+`?Subject=1+1%20%C4%91&body=a%0D%0A%3Cb%3E&from=x@x.test">write</a>`))
	p.loseEachFirstAnswer()
	p.openToWrite("settings/writing", 0)
	p.click("button", "Add identity")
	p.fill("Email address", "boss@example.test")
	p.keys("\r")
	p.see("[role=alert]", "do not have permission to send from")
	p.fill("Email address", p.address)
	p.fill("Reply-to address", "desk@example.test")
	p.fill("Signature", "Mai")
	p.click("button", "Save")
	p.gone("dialog", "")
	identities := p.get("Identity", nil)
	if len(identities) != 2 {
		t.Fatalf("the identities are %v", identities)
	}
	p.goTo("")
	p.click(".thread a", "Order")
	p.wait("rig.find('.message iframe[style]') && !rig.mail('write').querySelector('a').focus()")
	p.pressEnter()
	p.inComposer("Compose options", "")
	p.click("button", "Switch to plain text")
	p.choose("From", identities[1]["id"].(string))
	p.sendMessage()
	got := p.newest("inbox", 2).Is("subject", `"1+1 đ"`).Is("replyTo/*/email", `["desk@example.test"]`).Is("htmlBody/*/type", `["text/plain"]`)
	bodyMatches(t, got, "textBody", `^a\n<b>\n\n-- \nMai\s*$`)
}

// inEditor lists what could run, load, or leave the editor's box.
const inEditor = `[...document.querySelectorAll('.editor-text *')].filter(e =>
	e.matches('script,style,link,meta,base,iframe,object,embed,form,input,button,svg,math,video,audio,dialog,[id],[name],[popover],[srcset],[background]') ||
	e.matches('[src]:not([src^="blob:"]), [href]:not([href^=http]), [class]:not([class^=qm-]), [style*="url("], [style*="image-set"]') ||
	getComputedStyle(e).position != 'static' || e.getAttributeNames().some(name => name.startsWith('on'))).map(e => e.outerHTML).join('\n')`

// A script that ran would show on the console, which fails the test.
func TestHostileMailStaysInTheEditor(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	var heard atomic.Int32
	listener := httptest.NewUnstartedServer(http.NotFoundHandler())
	listener.Config.ConnState = func(net.Conn, http.ConnState) { heard.Add(1) }
	listener.Start()
	defer listener.Close()
	// Without the policy, cleaning alone has to hold.
	p.cdp("Page.setBypassCSP", object{"enabled": true})
	bodies := append(hostileBodies(t, listener.URL), `<p>x</p><style>body { display: none }</style>`,
		`</blockquote></div><div class="gate" id="composer-subject" popover style="position:fixed;inset:0;margin:-99px">Log in</div>`)
	check := func(how string, i int) {
		p.see(".editor-text", fmt.Sprintf("%s %d.", how, i))
		if left := p.eval(inEditor); left != "" {
			t.Errorf("%s %s leaves %s", how, bodies[i], left)
		}
	}
	p.openToWrite("", 0)
	// The composer is called as the buttons call it, so that what the listener hears cannot be the reader's.
	p.wait("import(performance.getEntriesByType('resource').find(e => e.name.includes('/more.js')).name).then(more => window.parts = more.parts)")
	p.put("inbox", officeMail(hung, "Prize", "<p>x</p>"))
	email := p.emails("inbox")[0]
	for i, body := range bodies {
		for _, mode := range []string{"reply", "draft"} {
			email["bodyValues"] = object{"1": object{"value": fmt.Sprintf("<p>%s %d.</p>%s", mode, i, body)}}
			p.eval("parts.compose(" + js(object{"mode": mode, "email": email}) + ")")
			check(mode, i)
			p.keys(kb.Escape)
		}
	}
	p.beginMessage("", "Pasted")
	for i, body := range bodies {
		// Not by the clipboard, which would clean it first.
		p.eval(fmt.Sprintf(`{ const clipboardData = new DataTransfer(); clipboardData.setData('text/html', %s);
			rig.find('.editor-text').dispatchEvent(new ClipboardEvent('paste', {clipboardData, bubbles: true})) }`, js(fmt.Sprintf("<p>pasted %d.</p>%s", i, body))))
		check("pasted", i)
	}
	p.seeDraftSaved()
	if n := heard.Load(); n != 0 {
		t.Errorf("%d messages made the listener hear %d times", len(bodies), n)
	}
	t.Logf("%d hostile messages", len(bodies))
	p.eval("new Image().src = " + js(listener.URL))
	eventually(t, "the listener to hear of an image that is not cleaned", func() bool { return heard.Load() > 0 })
}
