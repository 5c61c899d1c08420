package ui_test

import (
	"fmt"
	"testing"
	"time"
)

// conversationAction runs an action from the menu of the open conversation or of the selection.
func (p *page) conversationAction(english, vietnamese string) {
	p.t.Helper()
	p.closeToasts()
	p.click(".action-bar button", p.say("More actions", "Thao tác khác"))
	p.click(".menu button", p.say(english, vietnamese))
}

// pickCustomTime submits the dialog for a time with one that is so many days ahead, and returns it.
func (p *page) pickCustomTime(days int) time.Time {
	p.t.Helper()
	day := time.Now().AddDate(0, 0, days).Format(time.DateOnly) + "T09:30"
	p.wait(fmt.Sprintf("Object.assign(rig.find('[type=datetime-local]'), {value: %q}).dispatchEvent(new Event('input', {bubbles: true}))", day))
	p.click("dialog [type=submit]", "")
	return time.UnixMilli(int64(p.eval(fmt.Sprintf("+new Date(%q)", day)).(float64)))
}

func TestSnoozeAndLabels(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		contract := p.put("inbox", "From: hung@x.test\nSubject: Hợp đồng\nReceived: by x; Mon, 5 Jan 2026 08:00:00 +0000\n\nKý giúp em.", "$seen")
		tagged := p.put("inbox", "From: lan@x.test\nSubject: Báo giá\n\nXem giúp em.", "$label1", "d=e1=bb=b1=20=c3=a1n", "a/b", "nonjunk", "$mdnsent")
		p.open("")
		p.step("labels", func() { tryLabels(p, contract, tagged) })
		p.step("snooze", func() { trySnooze(p, contract) })
	})
}

func tryLabels(p *page, contract, tagged string) {
	const keyword = "kh=c3=a1ch=20h=c3=a0ng" // as Thunderbird writes "Khách hàng"
	p.see(".thread .label-chip", p.say("Important", "Quan trọng"))
	p.click(".thread a", "Hợp đồng")
	p.conversationAction("Label as…", "Gắn nhãn…")
	p.fill(p.say("Find or create a label", "Tìm hoặc tạo nhãn"), "Khách hàng")
	p.click("dialog .menu-item", "Khách hàng")
	p.see("dialog .label-chip", "Khách hàng")
	p.click("dialog label", "Dự án")
	p.gone("dialog label", "junk")
	p.inspect("label-picker")
	p.press("Apply", "Áp dụng")
	p.hasKeyword(contract, keyword, true)
	p.see(".conversation-marks", "Dự án")
	p.inspect("labelled")

	p.goTo("mail/inbox")
	p.click(".pane-head .tick", "")
	p.conversationAction("Label as…", "Gắn nhãn…")
	p.click("dialog label", "Dự án")
	p.wait("rig.find('dialog input', 'A/b').indeterminate")
	p.click("dialog label", "A/b")
	p.press("Apply", "Áp dụng")
	p.hasKeyword(tagged, "d=e1=bb=b1=20=c3=a1n", false)
	p.hasKeyword(contract, "a/b", true)
	p.press("Undo", "Hoàn tác")
	p.hasKeyword(contract, "a/b", false)
	p.hasKeyword(tagged, "a/b", true)
	p.click(".pane-head .tick", "")

	p.closeToasts()
	p.showFolders()
	options := func(name string) { p.click(".sidebar-labels [aria-haspopup]", name) }
	options("Khách hàng")
	p.press("Edit label", "Sửa nhãn")
	p.fill(p.say("Label name", "Tên nhãn"), "dự án")
	p.press("Save", "Lưu")
	p.see("dialog [role=alert]", "dự án")
	p.fill(p.say("Label name", "Tên nhãn"), "Đối tác")
	p.click("dialog input", p.say("Blue", "Xanh dương"))
	p.inspect("label-form")
	p.press("Save", "Lưu")
	p.see(".sidebar-labels [data-color=blue]", "Đối tác")
	if stored := p.get("Label", nil); len(stored) != 1 || stored[0]["keyword"] != keyword || stored[0]["name"] != "Đối tác" {
		p.t.Errorf("the server has the labels %v", stored)
	}
	options("Dự án")
	p.click(".menu button", p.say("Delete", "Xóa"))
	p.click("dialog .danger", "")
	p.gone(".sidebar-labels a", "Dự án")
	p.hasKeyword(contract, "d=e1=bb=b1=20=c3=a1n", false)
	p.inspect("label-sidebar")
	p.click(".sidebar-labels a", "Đối tác")
	p.gone(".thread", "Báo giá")
	p.see(".thread", "Hợp đồng")
}

func trySnooze(p *page, contract string) {
	snoozeUntilTomorrow := func() {
		p.goTo("mail/inbox")
		p.click(".thread a", "Hợp đồng")
		p.conversationAction("Snooze", "Tạm ẩn")
		p.press("Tomorrow morning", "Sáng mai")
		p.see(".toast", p.say("Snoozed until", "Đã tạm ẩn cho đến"))
		p.holds("snoozed", 1)
	}
	snoozeUntilTomorrow()
	p.press("Undo", "Hoàn tác")
	p.holds("inbox", 2)
	snoozeUntilTomorrow()

	p.goTo("mail/snoozed")
	p.see(".thread .time-mark", "8:00")
	p.inspect("snoozed")
	p.click(".thread a", "Hợp đồng")
	p.conversationAction("Snooze", "Tạm ẩn")
	p.pickCustomTime(-1)
	p.see("dialog [role=alert]", p.say("in the future", "tương lai"))
	p.inspect("snooze-time")
	p.pickCustomTime(3)
	p.see(".conversation-marks", "9:30")
	p.conversationAction("Unsnooze", "Hủy tạm ẩn")
	p.holds("inbox", 2)

	p.midwayAfter(func() {
		p.call("Snooze/add", object{"emailIds": []string{contract}, "until": time.Now().Add(2 * time.Second)})
	})
	p.goTo("mail/inbox")
	p.see(".thread.unread[aria-posinset='1']", p.say("Back from snooze", "Hết tạm ẩn"))
	p.holds("snoozed", 0)
	p.holds("inbox", 2)
	p.inspect("returned")
}
