package ui_test

import (
	"fmt"
	"regexp"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// openToWrite is open, with the time for which sending can be undone.
func (p *page) openToWrite(place string, undoSeconds int) {
	p.cdp("Page.addScriptToEvaluateOnNewDocument", object{"source": fmt.Sprint("if (self == top) localStorage.undoSeconds = ", undoSeconds)})
	p.open(place)
}

// beginMessage opens the composer, fills in its header, and leaves the focus in the text.
func (p *page) beginMessage(to, subject string) {
	p.t.Helper()
	p.click(".compose-button", "")
	p.wait("document.activeElement.name == 'to'")
	p.insert(to)
	p.fill(p.say("Subject", "Tiêu đề"), subject)
	p.keys("\t")
}

func (p *page) insert(text string) { p.cdp("Input.insertText", object{"text": text}) }

// composeByIME types as the Vietnamese keyboards of macOS and of phones do: the word is provisional at each step, and the last is committed.
func (p *page) composeByIME(steps ...string) {
	for _, step := range steps {
		p.cdp("Input.imeSetComposition", object{"text": step, "selectionStart": len([]rune(step)), "selectionEnd": len([]rune(step))})
	}
	p.insert(steps[len(steps)-1])
}

// clipboard keeps parallel tests from pasting each other's content: all tabs share one.
var clipboard sync.Mutex

// paste pastes where the focus is, by way of the browser's clipboard. The content is JavaScript for a part of a Blob.
func (p *page) paste(mediaType, content string) {
	p.t.Helper()
	clipboard.Lock()
	defer clipboard.Unlock()
	p.cdp("Browser.grantPermissions", object{"browserContextId": chromedp.FromContext(p.ctx).BrowserContextID,
		"permissions": []string{"clipboardReadWrite", "clipboardSanitizedWrite"}})
	script := fmt.Sprintf("navigator.clipboard.write([new ClipboardItem({%[1]q: new Blob([%[2]s], {type: %[1]q})})])", mediaType, content)
	if failure := p.cdp("Runtime.evaluate", object{"expression": script, "awaitPromise": true, "userGesture": true})["exceptionDetails"]; failure != nil {
		p.t.Fatal(failure)
	}
	p.cdp("Input.dispatchKeyEvent", object{"type": "rawKeyDown", "commands": []string{"paste"}})
}

func (p *page) pasteBanner() {
	p.paste("image/png", "Uint8Array.from(atob("+js(banner())+"), letter => letter.charCodeAt(0))")
	p.seeBannerInText()
}

func (p *page) seeBannerInText() {
	p.t.Helper()
	p.wait("rig.find('.editor-text img').naturalWidth == 240")
}

func (p *page) inComposer(english, vietnamese string) {
	p.t.Helper()
	p.click(".composer button", p.say(english, vietnamese))
}

func (p *page) sendMessage() {
	p.t.Helper()
	p.inComposer("Send", "Gửi")
	p.gone(".composer", "")
}

func (p *page) seeDraftSaved() {
	p.t.Helper()
	p.see(".composer", p.say("Draft saved", "Đã lưu nháp"))
}

// closeToasts clears a phone's screen.
func (p *page) closeToasts() {
	p.eval("document.querySelectorAll('.toast .icon-button').forEach(button => button.click())")
}

// newest waits until a mailbox has so many emails, and gives the last that came.
func (a *account) newest(mailbox string, count int) jmaptest.Value {
	a.t.Helper()
	a.holds(mailbox, count)
	return jmaptest.Parse(a.t, []byte(js(a.emails(mailbox)[0])))
}

// bodyMatches checks the "textBody" or the "htmlBody" of an email.
func bodyMatches(t *testing.T, email jmaptest.Value, body string, patterns ...string) {
	t.Helper()
	textMatches(t, email.Text("bodyValues/"+email.Text(body+"/0/partId")+"/value"), patterns...)
}

func textMatches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("nothing like %q in\n%s", pattern, text)
		}
	}
}

func (a *account) blobText(id string) string {
	return a.get("Blob", object{"ids": []string{id}, "properties": []string{"data:asText"}})[0]["data:asText"].(string)
}

func (a *account) hasKeyword(emailID, keyword string, wanted bool) {
	a.t.Helper()
	eventually(a.t, fmt.Sprint(keyword, " to be ", wanted), func() bool {
		return (a.get("Email", object{"ids": []string{emailID}})[0]["keywords"].(object)[keyword] == true) == wanted
	})
}
