package ui_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// typingPause is pauseMs in src/kit/typeAhead.ts. The tests hold its timers, so that they do not
// depend on how fast they type.
const typingPause = "1500"

func TestKeysTypedWhileOpeningAreNotShortcuts(t *testing.T) {
	typeAhead(parallelPage(t, onDesk), func(p *page) {
		replyBeforeAnythingHasLoaded(p)
		forwardWithTabs(p)
		typeOnAfterOpeningFails(p)
	})
}

func TestKeysTypedWhileOpeningOnAPhone(t *testing.T) {
	onlyLong(t)
	typeAhead(parallelPage(t, inEnglishOnPhone), func(p *page) {
		replyBeforeAnythingHasLoaded(p)
		p.keys("/he!")
		p.wait("document.activeElement.matches('.search-box input') && document.activeElement.value.endsWith('he!')")
		p.click(".thread a", "Question")
		composeAcrossTheOpening(p)
	})
}

// typeAhead types on a slow network, and checks that no key has run as a shortcut.
func typeAhead(p *page, typing func(*page)) {
	p.put("inbox", officeMail("ha@congty.test", "Unrelated", "Leave this alone."), "$seen")
	question := p.put("inbox", officeMail(hung, "Question", "Shall we order?"), "$seen")
	p.setLatency(400 * time.Millisecond)
	typing(p)

	// Changes are sent in order, so once the star is stored, those of stray shortcuts would be too.
	p.click(".conversation-title .star", "")
	p.hasKeyword(question, "$flagged", true)
	p.holds("inbox", 2)
}

func replyBeforeAnythingHasLoaded(p *page) {
	typed := make(chan struct{})
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		if r.URL.Path == "/more.js" {
			select {
			case <-typed:
			case <-r.Context().Done():
			}
		}
		nodes.ServeHTTP(w, r)
	})
	p.open("")
	p.click(".thread a", "Question")
	p.keys("rYes!\rTie\bê\bếng ")
	p.composeByIME("V", "Vie", "Việt")
	p.screenshot("waiting")
	close(typed)
	p.wait(`document.activeElement.matches('.editor-text')`)
	p.keys(" #1")
	p.wait(`/^Yes!\nTiếng\sViệt\s#1\n/.test(rig.find('.editor-text').innerText)`)
	p.keys(kb.Escape)
	p.gone(".composer", "")
	bodyMatches(p.t, p.newest("drafts", 1).Is("subject", `"Re: Question"`), "textBody", `^Yes!\nTiếng Việt #1\n`)
	p.closeToasts()
}

func forwardWithTabs(p *page) {
	p.beforeAnyAnswer(func() { p.keys("fle@example.test\r\t\t\t?\tSee!") }) // in an open composer, Tab would select the subject
	p.see(".editor-text", "See!")
	p.see(".recipient", "le@example.test")
	p.wait(`rig.find('[name=subject]').value == 'Fwd: Question?'`)
	p.keys(kb.Escape)
	p.gone(".composer", "")
}

// composeAcrossTheOpening has the composer open while an input method is in the middle of a word.
func composeAcrossTheOpening(p *page) {
	p.see(".message iframe[style]", "")
	typing := make(chan struct{})
	p.onLoadingBodies(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		select {
		case <-typing:
		case <-r.Context().Done():
		}
		nodes.ServeHTTP(w, r)
	})
	p.eval("rig.holdTimers(" + typingPause + ")")
	p.click(".message-answers button", "")
	p.cdp("Input.imeSetComposition", object{"text": "đô", "selectionStart": 2, "selectionEnd": 2})
	close(typing)
	p.see(".composer", "")
	p.composeByIME("đông", "đồng")
	p.wait(`document.activeElement.matches('.editor-text')`)
	p.keys(" ý")
	p.wait(`/^đồng\sý\n/.test(rig.find('.editor-text').innerText)`)
	p.eval("rig.runTimers()")
	p.inComposer("Minimize", "Thu nhỏ")
}

func typeOnAfterOpeningFails(p *page) {
	p.onLoadingBodies(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { io.WriteString(w, bodyUnavailable) })
	p.eval("rig.holdTimers(" + typingPause + ")")
	p.keys("aYes!")
	p.see(".toast.error", "")
	p.keys(" See #2!")
	p.eval("rig.runTimers()")
	p.wait("!document.querySelector('.type-ahead, .composer')")
}

// onLoadingBodies hands the requests for message bodies to an interceptor.
func (p *page) onLoadingBodies(handle interceptor) {
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if strings.Contains(string(body), "fetchHTMLBodyValues") {
			handle(w, r, nodes)
			return
		}
		nodes.ServeHTTP(w, r)
	})
}

// beforeAnyAnswer holds back the page's requests while the user acts.
func (p *page) beforeAnyAnswer(act func()) {
	done := make(chan struct{})
	defer close(done)
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		<-done
		nodes.ServeHTTP(w, r)
	})
	act()
}
