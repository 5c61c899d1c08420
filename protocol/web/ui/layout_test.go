package ui_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestArrangingTheMailbox(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, onDesk)
	fillLongInbox(p)
	p.open("")

	p.step("auto-reply", func() { turnOffAutoReply(p) })
	p.step("density", func() { changeDensity(p) })
	p.step("order", func() { changeOrder(p) })
	p.step("context menu", func() { useContextMenus(p) })
	p.step("reading pane", func() { resizeReadingPane(p) })
	p.step("inline reply", func() { replyInline(p) })
	p.step("select", func() { useSelectInTheDark(p) })
}

// fillLongInbox also turns on the auto-reply.
func fillLongInbox(p *page) {
	p.importNumbered(30)
	p.call("Email/set", object{"update": markedRead(p.emails("inbox"))})
	p.fillOffice()
	p.call("VacationResponse/set", object{"update": object{"singleton": object{"isEnabled": true, "textBody": "Away"}}})
}

func markedRead(emails []object) object {
	patches := object{}
	for _, email := range emails {
		patches[email["id"].(string)] = object{"keywords/$seen": true}
	}
	return patches
}

func turnOffAutoReply(p *page) {
	p.see(".thread", "Báo giá")
	p.see(".banners", p.say("Auto-reply is on", "Trả lời tự động đang bật"))
	p.inspect("banner")
	p.click(".banners a", "")
	p.see("[name=isEnabled]:checked", "")
	p.inspect("controls")
	p.click(".banners button", p.say("Turn off", "Tắt"))
	p.gone(".vacation-banner", "")
	p.see("[name=isEnabled]:not(:checked)", "")
	if p.get("VacationResponse", nil)[0]["isEnabled"] != false {
		p.t.Error("the auto-reply is still on")
	}
	p.closeToasts()
	p.goTo("mail/inbox")
}

func (p *page) chooseLayout(english, vietnamese string) {
	p.t.Helper()
	p.click(".pane-head button", p.say("Layout", "Bố cục"))
	p.click("[role=menuitemradio]", p.say(english, vietnamese))
}

func changeDensity(p *page) {
	rowsOnScreen := func(desk, phone int) {
		p.t.Helper()
		if p.phone {
			desk = phone
		}
		p.wait(fmt.Sprint("[...document.querySelectorAll('.thread:not(.absent)')].filter(row => row.getBoundingClientRect().bottom <= innerHeight).length == ", desk))
	}
	rowsOnScreen(13, 10)
	p.chooseLayout("Compact", "Thu gọn")
	rowsOnScreen(19, 13)
	p.inspect("compact")
	p.chooseLayout("Comfortable", "Thoáng")
	rowsOnScreen(8, 7)
	p.chooseLayout("Default", "Mặc định")
}

func changeOrder(p *page) {
	sortBy := func(english, vietnamese, first string) {
		p.t.Helper()
		p.click(".pane-head button", p.say("Sort", "Sắp xếp"))
		p.click("[role=menuitemradio]", p.say(english, vietnamese))
		p.see(".thread[aria-posinset='1']", first)
	}
	sortBy("Oldest", "Cũ nhất", "Order 0.")
	sortBy("Sender", "Người gửi", "Đặng Quốc Hùng") // Đ sorts with D
	sortBy("Largest", "Lớn nhất", "KB")
	sortBy("Subject", "Tiêu đề", "Báo giá")
	p.see(".thread[aria-posinset='2']", "Hóa đơn")
	p.cdp("Page.reload", nil)
	p.wait("performance.getEntriesByType('navigation')[0].type == 'reload'")
	p.see(".thread[aria-posinset='2']", "Hóa đơn")
	p.click(".pane-head button", p.say("Sort", "Sắp xếp"))
	p.see("[aria-checked=true]", p.say("Subject", "Tiêu đề"))
	p.inspect("orders")
	p.keys(kb.Escape)

	// Reading a conversation must not make "next" skip the other unread ones.
	p.put("inbox", officeMail(hung, "Old news", "x", "Received: by x.test; Mon, 1 Jan 2001 00:00:00 +0000"))
	p.put("inbox", officeMail(hung, "Older news", "x", "Received: by x.test; Sat, 1 Jan 2000 00:00:00 +0000"))
	sortBy("Unread", "Chưa đọc", "Báo giá")
	p.click(".thread[aria-posinset='3'] a", "Old news")
	p.unreadIn("inbox", 3)
	p.put("inbox", officeMail(hung, "Just in", "x"), "$seen")
	p.wait("document.querySelector('.threads').textContent.includes('Just in')")
	p.keys("j")
	p.see("h2", "Older news")
	p.keys("u")
	sortBy("Newest", "Mới nhất", "Just in")
}

// drag moves a finger from an element by a distance. It calls beforeLifting at the end, if that is not nil.
func (p *page) drag(selector, text string, right, down float64, beforeLifting func()) {
	p.t.Helper()
	x, y := p.point(selector, text)
	touch := func(kind string, points ...object) {
		p.cdp("Input.dispatchTouchEvent", object{"type": kind, "touchPoints": append([]object{}, points...)})
	}
	touch("touchStart", object{"x": x, "y": y})
	for step := 1.0; step <= 4; step++ {
		touch("touchMove", object{"x": x + right*step/4, "y": y + down*step/4})
	}
	if beforeLifting != nil {
		beforeLifting()
	}
	touch("touchEnd")
}

func swipeRows(p *page) {
	p.drag(".thread a", "Just in", 50, 0, nil) // too short
	p.drag(".thread a", "Shipping", 150, 8, func() {
		p.see(".thread[data-armed]", "Shipping")
		p.screenshot("swipe")
	})
	p.holds("archive", 2)
	p.press("Undo", "Hoàn tác")
	p.holds("archive", 1)
	p.see(".thread", "Shipping")
	p.drag(".thread a", "Hóa đơn", -150, 0, nil)
	p.newest("trash", 1).Is("subject", `"Hóa đơn tháng 12"`)
	p.closeToasts()

	p.drag(".thread a", "Order 27.", 140, -250, nil)
	p.wait("rig.find('.threads').scrollTop > 0 && !rig.find('[data-swipe]')")
	p.holds("archive", 1)
}

func useContextMenus(p *page) {
	rightClick := func(selector, text string) {
		x, y := p.point(selector, text)
		p.do(chromedp.MouseClickXY(x, y, chromedp.ButtonRight))
	}
	rightClick(".thread a", "Shipping")
	p.see("[role=menuitem]:focus", p.say("Reply", "Trả lời"))
	p.inspect("context-menu")
	p.click("[role=menuitem]", p.say("Archive", "Lưu trữ"))
	p.holds("archive", 2)

	// The menu key acts on the selection, and Escape returns to the row.
	p.click(".thread input", "Order 29.")
	p.click(".thread input", "Order 28.")
	menuKey := func() {
		for _, kind := range []string{"rawKeyDown", "keyUp"} {
			p.cdp("Input.dispatchKeyEvent", object{"type": kind, "key": "ContextMenu", "windowsVirtualKeyCode": 93})
		}
		p.see("[role=menuitem]:focus", p.say("Archive", "Lưu trữ"))
	}
	menuKey()
	p.keys(kb.Escape)
	p.see(".thread a:focus", "Order 28.")
	menuKey()
	p.keys(kb.ArrowDown + kb.Enter)
	p.holds("trash", 2)

	rightClick(".folder a", p.say("Inbox", "Hộp thư đến"))
	p.click("[role=menuitem]", p.say("Mark all as read", "Đánh dấu tất cả"))
	p.unreadIn("inbox", 0)
	p.closeToasts()
}

func resizeReadingPane(p *page) {
	const listWidth = "rig.find('.list-pane').offsetWidth"
	p.click(".thread a", "Báo giá")
	p.wait("rig.mail('chiết khấu')")
	before := p.eval(listWidth).(float64)
	x, y := p.point(".splitter", "")
	p.do(chromedp.DragAndDropXY(x, y, x+150, y))
	p.wait(fmt.Sprintf("Math.abs(%s - %v) < 3", listWidth, before+150))
	p.drag(".splitter", "", -100, 0, nil)
	p.wait(fmt.Sprintf("Math.abs(%s - %v) < 3", listWidth, before+50))
	p.eval("rig.find('.splitter').focus()")
	p.keys(strings.Repeat(kb.ArrowLeft, 2))
	p.wait(fmt.Sprintf("%s < %v", listWidth, before+10))
	resized := p.eval(listWidth)
	p.visit("/")
	p.wait(fmt.Sprint(listWidth, " == ", resized))

	p.click(".thread a", "Báo giá")
	p.chooseLayout("Reading pane below", "ở bên dưới")
	p.wait("rig.mail('chiết khấu') && rig.find('.reader-pane').offsetTop > 200")
	p.inspect("below")
	p.chooseLayout("No reading pane", "Không có ngăn đọc")
	p.gone(".list-pane", "")
	p.keys("u")
	p.chooseLayout("Reading pane on the right", "ở bên phải")
}

func useSelectInTheDark(p *page) {
	p.goTo("settings/general")
	p.choose(p.say("Theme", "Giao diện"), "dark")
	p.click("select[name=density]", "")
	p.see("option", p.say("Compact", "Thu gọn"))
	p.inspect("open")
	p.click("option", p.say("Compact", "Thu gọn"))
	p.goTo("mail/inbox")
	p.see(".threads.compact", "")
}

func replyInline(p *page) {
	p.click(".thread a", "Báo giá")
	p.keys("rEm đi")
	p.see(".inline .editor-text", "Em đi")
	p.wait("rig.aim(rig.find('.message iframe'))") // nothing covers the message
	p.midway()
	p.seeDraftSaved()
	p.inspect("inline")

	p.inComposer("Open in a window", "Mở trong cửa sổ riêng")
	p.see(".composer[role=dialog]", "")
	p.keys(" nhé")
	p.see(".editor-text", "Em đi nhé")
	p.keys(kb.Escape)
	p.gone(".composer", "")

	// Leaving the conversation keeps the draft, and leaves the keys to the list.
	p.wait("document.querySelectorAll('.message .draft-mark').length == 1 && rig.find('.message', 'Em đi nhé')") // the last version
	p.press("Edit draft", "Sửa thư nháp")
	p.see(".inline .editor-text", "Em đi nhé")
	p.click(".thread a", "Hóa đơn")
	p.see(".desk-tabs", "Re: Báo giá")
	p.gone(".composer", "")
	bodyMatches(p.t, p.newest("drafts", 1), "textBody", "^Em đi nhé")
}
