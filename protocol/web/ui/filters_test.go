package ui_test

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
)

// hoaWrites delivers a stranger's message.
func (a *account) hoaWrites(subject string) {
	a.t.Helper()
	a.deliver("hoa@elsewhere.test", "From: Hoa <hoa@elsewhere.test>\nTo: "+a.address+"\nSubject: "+subject+"\n\nChao chi\n")
}

func (a *account) activateScript(name, text string) {
	a.t.Helper()
	var blob object
	a.request("POST", "/jmap/upload/"+a.id, []byte(text), &blob)
	a.call("SieveScript/set", object{"create": object{"s": object{"name": name, "blobId": blob["blobId"]}}, "onSuccessActivateScript": "#s"})
}

func (a *account) scriptText(name string) string {
	return strings.ReplaceAll(string(a.run("sieve", "get", a.address, name)), "\r\n", "\n")
}

// beginFilter fills in a filter that moves mail by its subject into a new folder of the filter's name.
func (p *page) beginFilter(name, subject string) {
	p.t.Helper()
	p.press("New filter", "Tạo bộ lọc")
	p.fill(p.say("Name", "Tên"), name)
	p.choose(p.say("Field", "Trường"), "subject")
	p.fill(p.say("Value", "Giá trị"), subject)
	p.fill(p.say("Folder name", "Tên thư mục"), name)
}

func (p *page) saveRule() {
	p.t.Helper()
	p.press("Save", "Lưu")
	p.gone("dialog", "")
}

func TestFiltersSortMail(t *testing.T) {
	scenario(t, onPhone, func(p *page) {
		p.open("settings/filters")
		p.beginFilter("Hóa đơn", "hóa đơn")
		p.press("Add action", "Thêm hành động")
		p.inspect("form")
		p.midway()
		p.saveRule()
		p.call("Mailbox/set", object{"update": object{p.mailbox("Hóa đơn")["id"].(string): object{"name": "Kế toán"}}})
		p.hoaWrites("HOÁ ĐƠN 1") // with its tone on the other vowel
		if p.holds("Kế toán", 1); p.mailbox("Kế toán")["unreadEmails"] != 0.0 {
			p.t.Error("the message is not marked as read")
		}

		p.beginFilter("Đơn", "đơn")
		p.saveRule()
		p.see(".filter-list li:nth-child(2)", "")
		p.press("Move down: Hóa đơn", "Chuyển xuống: Hóa đơn")
		p.wait(`document.activeElement.matches('.filter-list li:nth-child(2) button')`)
		p.inspect("list")
		p.hoaWrites("Hóa đơn 2")
		p.holds("Đơn", 1)

		p.click(".filter-list input", "")
		eventually(p.t, "the filter to be off", func() bool { return !strings.Contains(p.scriptText("filters"), "rule:[Đơn]") })
		p.press("Delete: Hóa đơn", "Xóa: Hóa đơn")
		p.gone(".filter-list li", "Kế toán")
		p.hoaWrites("Hóa đơn 3")
		p.holds("inbox", 1)
	})
}

func TestFiltersLeaveAHandWrittenScriptAlone(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, onPhone)
	const mine = "require \"fileinto\";\nfileinto \"Trash\";\n"
	p.activateScript("filters", mine)
	p.open("settings/filters")
	var lost atomic.Bool // the answer to the first change, which the page then repeats
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		if r.Body = io.NopCloser(bytes.NewReader(body)); bytes.Contains(body, []byte("SieveScript/set")) && !lost.Swap(true) {
			w.WriteHeader(http.StatusServiceUnavailable)
			w = httptest.NewRecorder()
		}
		nodes.ServeHTTP(w, r)
	})
	p.beginFilter("Đơn", "đơn")
	p.saveRule()
	if p.scriptText("filters") != mine || strings.Count(p.scriptText("filters-2"), "rule:[") != 1 || !lost.Load() {
		t.Errorf("the scripts are\n%s\n%s", p.scriptText("filters"), p.scriptText("filters-2"))
	}
	p.see(".filter-list li", "")
	p.hoaWrites("đơn")
	p.hoaWrites("khác")
	p.holds("Đơn", 1)
	p.holds("trash", 1)
	p.inspect("list")

	p.click("button", "Sửa: filters")
	p.fill("Tập lệnh", "# của tôi\nkep;\nstop;")
	p.click("button", "Lưu")
	p.see("[role=alert]", `Dòng 2: không có lệnh "kep"`)
	p.wait(`getSelection().toString() === 'kep;'`)
	p.inspect("mistake")
	p.keys("keep;")
	p.saveRule()
	p.hoaWrites("khác nữa")
	p.holds("inbox", 1)

	p.click("button", "Xóa: filters")
	p.click("dialog button", "Xóa")
	if p.gone(".filter-scripts li", ""); strings.Contains(p.scriptText(""), "# next") {
		t.Error("the filters still lead to the script that is gone")
	}

	p.activateScript("changed", p.scriptText("filters-2")+"discard;\n")
	p.see(".filter-scripts li", "changed")
	p.see(".notice", "đã tắt các bộ lọc")
}

func TestAFilterThatForwardsWantsThePassword(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	colleague := newAccount(t)
	p.open("settings/filters")
	p.beginFilter("Orders", "order")
	p.choose("Action", "forward")
	p.fill("Address", colleague.address)
	p.click("button", "Save")
	p.click("input[type=password]", "")
	if list := p.get("SieveScript", nil); len(list) > 0 {
		t.Errorf("saved without the password: %v", list)
	}
	p.cdp("Input.insertText", object{"text": password})
	p.keys("\r")
	p.gone("dialog", "")
	if told := js(p.emails("inbox")); !strings.Contains(told, colleague.address) {
		t.Errorf("the user was not told: %s", told)
	}
	p.hoaWrites("An order")
	colleague.holds("inbox", 1)
	p.holds("inbox", 2)
}

// The file has each kind of condition and action as the page has written them. Were it no longer read, users' filters would turn into text.
func TestSavedFiltersStayReadable(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	saved, err := os.ReadFile("testdata/filters.sieve")
	must(t, err)
	p.activateScript("filters", strings.ReplaceAll(string(saved), "\n", "\r\n"))
	p.open("settings/filters")
	p.click("button", "Edit: lacks")
	p.inspect("form")
	if p.saveRule(); p.scriptText("filters") != string(saved) {
		t.Errorf("saved unchanged, the script is\n%s", p.scriptText("filters"))
	}
	for _, c := range []struct{ message, flag, want string }{
		{message: `Subject: *"\ ĐƠN 1`, want: `filed into "A/B" with the flags \Seen`},
		{message: `Subject: *"\ ĐƠN 1`, flag: "--spam", want: "kept in the default folder"},
		{message: `Subject: x"\ ĐƠN 1`, want: "kept in the default folder"},
		{message: "From: Hoa <hoa@SHOP.test>", want: "rejected: no"},
		{message: "Cc: A <a@far.test>", want: "forwarded to b@far.test"},
		{message: "List-Id: <news.far.test>", flag: "--spam", want: "discarded"},
		{message: "X-Shop: yes\n\nsmall", want: `kept with the flags \Flagged`},
		{message: "X-Shop: yes\n\nsecret", want: "kept in the default folder"},
		{message: "Subject: x\n\n" + strings.Repeat("long\n", 3000), want: `filed into "Large"`},
	} {
		file := t.TempDir() + "/m.eml"
		must(t, os.WriteFile(file, []byte(c.message+"\n\n"), 0o600))
		if got := p.run("sieve", "test", p.address, file, "--from", "x@far.test", cmp.Or(c.flag, "--spam=false")); !bytes.Contains(got, []byte(c.want)) {
			t.Errorf("%.40q %s: %s", c.message, c.flag, got)
		}
	}
}
