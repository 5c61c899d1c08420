package ui_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestWriting(t *testing.T) {
	scenario(t, onDesk, func(p *page) {
		friend := newAccount(p.t)
		p.put("sent", "To: Trần Văn Đức <"+friend.address+">, Dung <dung@elsewhere.test>\nSubject: by another program\n\nx\n")
		p.openToWrite("", 0)
		addressBySuggestion(p)
		formatText(p)
		p.midway()
		attachInAllWays(p)
		p.inspect("composer")

		p.keys(kb.Escape)
		p.gone(".composer", "")
		p.holds("drafts", 1)
		p.closeToasts()
		p.goTo("mail/" + p.mailbox("drafts")["id"].(string))
		p.click(".thread a", "Báo giá")
		p.seeBannerInText()
		p.sendMessage()

		got := friend.newest("inbox", 1).Is("subject", `"Báo giá"`).Is("to/*/name", `["Trần Văn Đức"]`).Is("from/*/name", `["Trần Thị Mai"]`).
			Is("attachments/*/name", `["image.png","Bảng giá.csv","dropped.txt"]`).Is("attachments/*/disposition", `["inline","attachment","attachment"]`)
		bodyMatches(p.t, got, "htmlBody", "<b>Đức</b>", "<ol><li>bàn", `<a href="https://shop.test/gia">xem</a>`, `src="cid:`+got.Text("attachments/0/cid"))
		bodyMatches(p.t, got, "textBody", `^Chào Đức\n1\. bàn\n2\. ghế\nXin anh xem <https://shop.test/gia>\n\[image.png]\s*$`)
		textMatches(p.t, friend.blobText(got.Text("attachments/1/blobId")), "^in Bảng giá.csv$")
		p.newest("sent", 2).Is("keywords", `{"$seen":true}`)
		p.holds("drafts", 0)
	})
}

func addressBySuggestion(p *page) {
	p.click(".compose-button", "")
	p.wait("document.activeElement.name == 'to'")
	p.keys("d")
	p.see("[role=option]", "Đức")
	p.inspect("suggestions")
	p.keys("\bđu\bưc\b\bức")
	p.gone("[role=option]", "Dung")
	p.wait("document.activeElement.value == 'đức'")
	p.keys("\r")
	p.click("[name=subject]", "")
	p.keys("Bao\b\báo ")
	p.composeByIME("g", "gia", "giá")
	p.keys("\t")
}

func formatText(p *page) {
	p.keys("Chao\b\bào ")
	p.inComposer("Bold", "In đậm")
	p.keys("D\bĐu\bức")
	p.inComposer("Bold", "In đậm")
	p.keys("\r")
	p.inComposer("Numbered list", "Danh sách đánh số")
	p.composeByIME("b", "ban", "bàn")
	p.keys("\rghe\bê\bế\r\rXin anh ")
	p.inComposer("Link", "Liên kết")
	p.fill(p.say("Web or email", "Địa chỉ web"), "javascript:x")
	p.keys("\r")
	p.see("dialog [role=alert]", "example.com")
	p.fill(p.say("Web or email", "Địa chỉ web"), "shop.test/gia")
	p.keys("\txem\r")
	p.see(".editor-text a", "xem")
	p.keys("\r")
}

func TestFormatSurvivesKeysThatOvertakeTimers(t *testing.T) {
	p := parallelPage(t, inEnglish)
	p.openToWrite("", 0)
	p.beginMessage("", "Formats")
	bold := func() { p.keys("b", kb.ModifierCtrl) }
	for _, c := range []struct {
		name, want string
		burst      func()
	}{
		{"bold after Backspace", "a<b>án</b>", func() { p.keys("ax\b"); bold() }},
		{"bold after Delete", "a<b>án</b>", func() { p.keys("ax" + kb.ArrowLeft + kb.Delete); bold() }},
		{"Telex takes back a whole bold word", "a<b>án</b>", func() { p.keys("a"); bold(); p.keys("an\b\b") }},
		{"a deleted word leaves no format behind", "aán", func() { p.keys("a"); bold(); p.keys("x" + kb.ArrowLeft + kb.Delete) }},
	} {
		p.eval("rig.holdTimers()")
		c.burst()
		p.eval("rig.runTimers()")
		p.keys("án")
		if got := p.eval(`rig.find('.editor-text div').innerHTML.replace(/\u200b|<br>/g, '')`); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		p.eval("document.execCommand('selectAll')")
		p.keys("\b")
	}
}

func (p *page) fileNamed(name string) []string {
	path := filepath.Join(p.t.TempDir(), name)
	must(p.t, os.WriteFile(path, []byte("in "+name), 0o600))
	return []string{path}
}

func (p *page) pickFiles(paths []string) {
	picker := p.cdp("Runtime.evaluate", object{"expression": "document.querySelector('[name=files]')"})["result"].(object)
	p.cdp("DOM.setFileInputFiles", object{"objectId": picker["objectId"], "files": paths})
}

func attachInAllWays(p *page) {
	p.pasteBanner()
	release := make(chan struct{})
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		if strings.HasPrefix(r.URL.Path, "/jmap/upload") {
			select {
			case <-release:
			case <-p.t.Context().Done():
			}
		}
		nodes.ServeHTTP(w, r)
	})
	p.pickFiles(append(p.fileNamed("Bảng giá.csv"), p.fileNamed("wrong.txt")...))
	p.see("progress", "Bảng giá.csv")
	p.inComposer("Remove wrong.txt", "Bỏ wrong.txt")
	close(release)
	x, y := p.point(".editor-paper", "")
	data := object{"items": []any{}, "files": p.fileNamed("dropped.txt"), "dragOperationsMask": 1}
	for _, step := range []string{"dragEnter", "dragOver", "drop"} {
		p.cdp("Input.dispatchDragEvent", object{"type": step, "x": x, "y": y, "data": data})
	}
	p.see(".composer-files a[href]", "dropped.txt")
}

func TestMistakesInWritingAreNamed(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	p.openToWrite("", 0)
	p.beginMessage("", "List")
	p.inComposer("Send", "")
	p.see("[role=alert]", "at least one recipient")
	p.paste("text/plain", js("Trần, Đức <a@x.test>; \"Lê; Hà\" <b@x.test>\r\nc@x.test d@x.test,A@x.test\nVũ An\te@x.test\nnguyen v"))
	p.inComposer("Send", "")
	p.see("[role=alert]", "“nguyen v” is not a valid email address")
	p.inspect("malformed")
	p.seeDraftSaved()
	p.newest("drafts", 1).Is("to/*/name", `["Trần, Đức","Lê; Hà",null,null,"Vũ An",null]`)
	p.cdp("Page.reload", nil)
	p.wait("rig.find('.recipient.invalid').innerText.trim() == 'nguyen v' && !rig.find('.composer [role=alert]')")
	p.click("[name=to]", "")
	p.keys(strings.Repeat("\b\b", 6))
	p.gone(".recipient", "")
	p.insert("nobody@example.test")
	p.fill("Message", "It is attached.")
	huge := p.fileNamed("film.mp4")
	must(t, os.Truncate(huge[0], 1<<30))
	p.pickFiles(huge)
	p.see(".toast", "Cannot attach “film.mp4”")
	p.keys(kb.Enter, kb.ModifierCtrl)
	p.see("dialog", "mentions an attachment")
	p.click("button", "Send anyway")
	p.see("[role=alert]", "cannot be delivered to nobody@example.test")
	p.inComposer("Discard draft", "")
	p.click("dialog button", "Discard")
	p.holds("drafts", 0)
	p.holds("sent", 0)
}
