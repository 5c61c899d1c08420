package ui_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// loseEachFirstAnswer has every change carried out twice, as when nodes die just before they answer.
func (p *page) loseEachFirstAnswer() {
	var seen sync.Map
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		var body bytes.Buffer
		body.ReadFrom(r.Body)
		_, repeated := seen.LoadOrStore(body.String(), true)
		if r.Body = io.NopCloser(&body); repeated || !bytes.Contains(body.Bytes(), []byte(`/set"`)) {
			nodes.ServeHTTP(w, r)
			return
		}
		nodes.ServeHTTP(httptest.NewRecorder(), r)
		w.WriteHeader(http.StatusBadGateway)
	})
}

// crashAndReturn loads the page again, which gets no chance to save or to ask.
func (p *page) crashAndReturn() {
	p.eval("fetch = () => new Promise(() => {}); Event.prototype.preventDefault = () => {}; 0")
	p.visit("/version")
	p.proxy.between.Store(nil)
	p.visit("/")
}

// stall leaves requests that have a text unanswered. Each is handed to meanwhile first.
func (p *page) stall(text string, meanwhile interceptor) {
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		if r.Body = io.NopCloser(bytes.NewReader(body)); bytes.Contains(body, []byte(text)) {
			meanwhile(httptest.NewRecorder(), r, nodes)
			panic(http.ErrAbortHandler)
		}
		nodes.ServeHTTP(w, r)
	})
}

func TestUndoSend(t *testing.T) {
	onlyLong(t)
	scenario(t, onDesk, func(p *page) {
		friend := newAccount(p.t)
		p.loseEachFirstAnswer()
		p.openToWrite("", 600)
		p.beginMessage(friend.address, "Giá")
		p.insert("5 triệu")
		p.pickFiles(p.fileNamed("a.txt"))
		p.nearMidway()
		p.sendMessage()
		p.holds("sent", 1)
		p.inspect("undo")
		p.midway()
		p.keys("z")
		p.see(".editor-text", "5 triệu")
		p.holds("sent", 0)
		p.closeToasts()

		p.inComposer("Minimize", "Thu nhỏ")
		p.goTo("settings/writing")
		p.choose(p.say("Undo send", "Thời gian hoàn tác"), p.say("0", "5"))
		p.inspect("minimized")
		p.click(".desk-tabs button", "Giá")
		p.wait("document.activeElement.matches('.editor-text')")
		p.keys("1")
		p.sendMessage()
		bodyMatches(p.t, friend.newest("inbox", 1).Is("attachments/*/name", `["a.txt"]`), "textBody", "^15 triệu")
		p.holds("drafts", 0)
		p.holds("sent", 1)
		statuses := map[any]int{}
		for _, submission := range p.get("EmailSubmission", nil) {
			statuses[submission["undoStatus"]]++
		}
		if len(statuses) != 2 || statuses["canceled"] != 1 || statuses["final"] != 1 {
			p.t.Errorf("the submissions are %v", statuses)
		}
	})
}

func TestWhatIsWrittenIsNeverLost(t *testing.T) {
	onlyLong(t)
	p, friend := parallelPage(t, inEnglish), newAccount(t)
	p.openToWrite("", 0)
	p.stall("Email/set", func(http.ResponseWriter, *http.Request, http.Handler) {})
	p.beginMessage(friend.address, "Plan")
	p.insert("secret")
	p.crashAndReturn()
	p.loseEachFirstAnswer()
	p.see(".editor-text", "secret")
	p.pickFiles(p.fileNamed("a.txt"))
	p.see(".composer-files a[href]", "")
	p.seeDraftSaved()
	p.wait("!JSON.stringify(localStorage).includes('secret')")

	t.Log("the draft is deleted elsewhere, with its file, and the login ends")
	p.call("Email/set", object{"destroy": []string{p.newest("drafts", 1).Text("id")}})
	p.keys("top")
	p.cdp("Network.clearBrowserCookies", nil)
	p.fill("Password", p.password)
	p.keys("\r")
	p.seeDraftSaved()
	bodyMatches(t, p.newest("drafts", 1).Is("attachments/*/name", `["a.txt"]`), "textBody", "^topsecret")

	t.Log("the node dies between sending and filing, and the browser before it hears of either")
	p.stall("EmailSubmission/set", func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte("#send"), []byte("#none"), 1)))
		nodes.ServeHTTP(w, r)
	})
	p.inComposer("Send", "")
	friend.holds("inbox", 1)
	p.holds("drafts", 1)
	p.crashAndReturn()
	p.holds("sent", 1)
	p.wait("!JSON.stringify(localStorage).includes('draft/') && !rig.find('.composer')")
	friend.holds("inbox", 1)
}

func TestDraftThatWasSentElsewhereIsNotSentUnasked(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	message := "To: " + p.address + "\nSubject: Twice\nMessage-ID: <1@x.test>\n\nplain\n"
	p.put("drafts", "Subject: Other\nMessage-ID: <11@x.test>\n\nx\n", "$draft")
	p.put("drafts", message, "$draft")
	p.openToWrite("mail/"+p.mailbox("drafts")["id"].(string), 0)
	p.click(".thread a", "Twice")
	p.wait("document.activeElement.value?.startsWith('plain')")
	p.keys("x")
	p.seeDraftSaved()
	p.put("sent", message)
	p.inComposer("Send", "")
	p.see("dialog", "already been sent")
	p.click("button", "Send anyway")
	if got := p.newest("inbox", 1).Is("htmlBody/*/type", `["text/plain"]`); got.Text("messageId/0") == "1@x.test" {
		t.Error("the second message has the id of the first")
	}
	p.newest("drafts", 1).Is("subject", `"Other"`)
}

func TestDraftChangedOnTwoDevicesKeepsBothTexts(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	version := func(subject string) string {
		return p.put("drafts", officeMail(p.address, subject, fmt.Sprintf(contractParts, "AAAA"), "Message-ID: <1@x.test>",
			"Content-Type: multipart/mixed; boundary=m"), "$draft")
	}
	first := version("At the desk")
	p.open("mail/" + p.mailbox("drafts")["id"].(string))
	p.click(".thread a", "At the desk")
	p.seeDraftSaved()
	onPhone := version("On the phone")
	p.call("Email/set", object{"destroy": []string{first}})
	p.keys("x" + kb.Escape)
	p.see(".toast", "Both versions")
	p.gone(".composer", "")
	p.newest("drafts", 2).Is("subject", `"At the desk"`).Is("attachments/*/type", `["image/png","application/pdf","message/rfc822"]`)
	p.hasKeyword(onPhone, "$draft", true)
}
