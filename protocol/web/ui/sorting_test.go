package ui_test

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestSorting(t *testing.T) {
	scenario(t, onDesk, func(p *page) {
		p.fillOffice()
		p.open("")
		archiveAndUndo(p)
		useShortcuts(p)
		p.midway()
		teachJunk(p)
		arrangeFolders(p)
		deleteMany(p)
	})
}

func archiveAndUndo(p *page) {
	p.click(".thread a", "Báo giá")
	p.unreadIn("inbox", 1) // a message that is archived before its body has loaded stays unread
	p.click(".action-bar button", p.say("Archive", "Lưu trữ"))
	p.see("h2:focus", "Lịch nghỉ") // the next conversation opens
	p.unreadIn("inbox", 0)
	p.gone(".thread.unread", "")
	p.keys("U")
	p.lists("Lịch nghỉ", "Hóa đơn", "Shipping")
	p.unreadIn("inbox", 1)
	p.holds("archive", 2)
	p.holds("sent", 1)
	p.keys("z")
	p.see(".thread", "Báo giá")
	p.holds("archive", 1)
}

func useShortcuts(p *page) {
	p.keys(kb.Home + "j")
	p.see(".thread a:focus", "Lịch nghỉ")
	p.keys("s")
	p.see(".thread:has(.star[aria-pressed=true])", "Lịch nghỉ")
	p.keys(kb.Enter)
	p.see("h2:focus", "Lịch nghỉ")
	p.unreadIn("inbox", 0)
	p.keys("U")
	p.see(".thread.unread a:focus", "Lịch nghỉ")
	p.unreadIn("inbox", 1)

	// Neither Telex in a field nor a key that is switched off archives or deletes.
	p.keys("/te\bêt\b\bết#")
	p.wait(`document.activeElement.value.endsWith('tết#')`)
	p.click(".thread input", "Shipping")
	p.keys("?")
	p.press("Use keyboard shortcuts", "Dùng phím tắt")
	p.inspect("shortcuts")
	p.keys(kb.Escape)
	p.gone("dialog", "")
	p.keys("e#")
	p.lists("Báo giá", "Lịch nghỉ", "Hóa đơn", "Shipping")
}

type spamExamples struct{ Spam, Ham int }

type spamStatus struct {
	Waiting   int
	ByAccount map[string]spamExamples `json:"by_account"`
}

func (a *account) spamStatus() (status spamStatus) {
	a.administer("spam.status", object{}, &status)
	return status
}

func teachJunk(p *page) {
	taught := func(want spamExamples) {
		eventually(p.t, "the filter to learn "+js(want), func() bool { return p.spamStatus().ByAccount[p.address] == want })
	}
	p.press("Report junk", "Báo cáo thư rác")
	p.holds("junk", 1)
	taught(spamExamples{Spam: 1})
	p.goTo("mail/junk")
	p.click(".thread a", "Shipping")
	p.see(".junk-notice li", p.say("reported it as junk", "đã báo cáo"))
	p.click(".junk-notice button", p.say("Not junk", "Không phải thư rác"))
	p.holds("inbox", 4)
	taught(spamExamples{Ham: 1})
	blockSender(p)
	explainJunk(p)
	p.goTo("mail/inbox")
}

func blockSender(p *page) {
	p.goTo("settings/senders")
	p.see(".items li", p.say("Allowed", "Được phép")) // the sender of the rescued message
	label := p.say("Email address", "Địa chỉ email")
	p.fill(label, p.address)
	p.keys(kb.Enter)
	p.see("[role=alert]", p.say("cannot be blocked", "Không thể chặn"))
	p.fill(label, "Ads@shop.test")
	p.keys(kb.Enter)
	p.see(".items li", "ads@shop.test")
	p.inspect("senders")

	// The sender's own X-Spam fields stay on mail from loopback, and must not be believed.
	p.deliver("ads@shop.test", "X-Spam-Flag: YES\r\nFrom: ads@shop.test\r\nSubject: Sale\r\n\r\nBuy.\r\n")
	p.holds("junk", 1)
	p.goTo("mail/junk")
	p.click(".thread a", "Sale")
	p.see(".junk-notice li:only-child", "ads@shop.test")
	p.goTo("settings/senders")
	p.click(".items li:first-child button", "")
	p.gone(".items li", "ads@shop.test")
}

func explainJunk(p *page) {
	const fields = "X-Spam-Signs: score=6.5\n\tNO_DATE=0.5 BAYES_99=3.5 REPUTATION_DOMAIN=-2.0 URIBL_A1=3.0 NEW_RULE=1.5\n" +
		"X-Spam-Flag: YES\nX-Spam-Words: =?utf-8?q?trung_thuong,_vay,_thuong_lon?=\n"
	const received = "Received: by mail.example.test\n"
	p.put("junk", fields+received+"From: a@spam.test\nSubject: Scored\n\nHello\n")
	p.goTo("mail/junk")
	p.click(".thread a", "Scored")
	p.see(".junk-notice li:nth-child(1)", "“trung thuong lon”, “vay”")
	p.see(".junk-notice li:nth-child(2)", p.say("links to a website", "liên kết đến một trang web"))
	p.see(".junk-notice li:nth-child(3):last-child", p.say("other features", "đặc điểm khác"))
	p.inspect("junk-reasons")
}

func (p *page) dragOntoFolder(selector, text, folder string) {
	fromX, fromY := p.point(selector, text)
	toX, toY := p.point(".folder a", folder)
	p.do(chromedp.DragAndDropXY(fromX, fromY, toX, toY))
}

func arrangeFolders(p *page) {
	p.click(".thread input", "Hóa đơn")
	p.press("Move to…", "Chuyển đến…")
	p.fill(p.say("Find a folder", "Tìm thư mục"), "Thuế")
	p.press("Create “Thuế”", "Tạo “Thuế”")
	p.holds("Thuế", 1)

	name := p.say("Name", "Tên thư mục")
	p.showFolders()
	p.see(".quota", "1 GB")
	p.press("New folder", "Tạo thư mục")
	p.fill(name, "Thuế")
	p.keys(kb.Enter)
	p.see("[role=alert]", "Thuế")
	p.inspect("folder-form")
	p.fill(name, "Công việc")
	p.keys(kb.Enter)
	p.gone(".dialog", "")
	if !p.phone {
		p.dragOntoFolder(".thread a", "Shipping", "Thuế")
		p.holds("Thuế", 2)
		p.dragOntoFolder(".folder a", "Thuế", "Công việc")
		p.see("li li .folder", "Thuế")
	}
	p.press("Options for Thuế", "Tùy chọn cho Thuế")
	p.press("Rename or move", "Đổi tên hoặc di chuyển")
	p.fill(name, "Sổ sách")
	if p.phone {
		p.choose(p.say("Parent folder", "Thư mục cha"), p.mailbox("Công việc")["id"].(string))
	}
	p.press("Save", "Lưu")
	p.see("li li .folder", "Sổ sách")
	p.inspect("folders")

	p.press("Options for Sổ sách", "Tùy chọn cho Sổ sách")
	p.press("Delete", "Xóa")
	p.click(".dialog .danger", "")
	p.gone(".folder", "Sổ sách")
	p.point(".toast", p.say("Folder deleted", "Đã xóa thư mục")) // also above the drawer
	p.click(".folder a", p.say("Inbox", "Hộp thư đến"))
}

func deleteMany(p *page) {
	p.click(".thread:first-child input", "")
	p.click(".thread:last-child input", "", chromedp.ButtonModifiers(kb.ModifierShift))
	p.inspect("selection")
	p.press("Delete", "Xóa")
	p.holds("trash", 4) // with those of the deleted folder
	p.goTo("mail/trash")
	p.lists("Báo giá", "Lịch nghỉ", "Hóa đơn", "Shipping")
	p.click("input", p.say("Select all", "Chọn tất cả"))
	p.press("Delete forever", "Xóa vĩnh viễn")
	p.click(".dialog .danger", "")
	p.holds("trash", 0)
	p.holds("sent", 1)
	p.holds("archive", 1)
}
