package ui_test

import (
	"testing"
	"time"
)

func TestAdminControlsForOrganisations(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		domain := p.addDomain("org")
		address, list, subject := "an@"+domain, "team@"+domain, "Invoice for "+domain
		p.run("account", "add", address, "--password-stdin")
		user := p.logIn(address)
		user.put("inbox", "From: billing@elsewhere.test\nTo: "+address+"\nSubject: "+subject+"\n\nPay today.\n")
		p.run("archive", "auditor", "set", p.address, "--domain", domain)
		p.openAdmin("accounts")
		p.step("add-list", func() { addMailingList(p, list, address) })
		p.step("send-as", func() { allowSendingAs(p, address, list, domain) })
		p.step("search", func() { searchAsAuditor(p, subject) })
		p.step("recall-and-undo", func() { recallAndUndo(p, user, subject) })
		p.step("hold", func() { placeAndReleaseHold(p, domain, address) })
		p.step("erasure", func() { previewErasure(p, address) })
		p.step("rollback", func() { previewRollback(p, address) })
		p.step("list-owner", func() { addMembersAsOwner(p, list, domain) })
	})
}

// The links are compact only with a mouse, so the page must never have emulated a touch screen.
func TestAdminNavigationFitsALaptop(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, onDesk)
	p.openAdmin("accounts")
	p.wait(element("nav a", "Nhật ký kiểm tra") + ".getBoundingClientRect().bottom <= innerHeight")
}

func addMailingList(p *page, list, member string) {
	p.goTo("mailing-lists")
	p.press("Add mailing list", "Thêm danh sách thư")
	p.fill(p.say("Address", "Địa chỉ"), list)
	p.fill(p.say("Members", "Thành viên"), `"Le, An" <`+member+">")
	p.fill(p.say("Owners", "Chủ danh sách"), p.address)
	p.submit()
	p.rowAction(list, "Members", "Thành viên")
	p.see("dialog td", member)
	p.inspect("members")
	p.closeDialogs()
}

func allowSendingAs(p *page, address, other, domain string) {
	p.goTo("accounts/" + address)
	p.press("Edit", "Sửa")
	p.fill(p.say("Send-as addresses", "Địa chỉ được phép gửi thay"), "The Team <"+other+">, @"+domain)
	p.submit()
	p.prints(other, "account", "show", address)
}

func addMembersAsOwner(p *page, list, domain string) {
	member := "binh@" + domain
	p.run("account", "add", member, "--password-stdin")
	p.open("settings/lists")
	p.fill(p.say("Add members", "Thêm thành viên"), "binh at home")
	p.click("main button[type=submit]", "")
	p.see("[role=alert]", "binh at home")
	p.fill(p.say("Add members", "Thêm thành viên"), "Trần, Bình <"+member+">")
	p.click("main button[type=submit]", "")
	p.see("main li", member)
	p.prints(member, "mailing-list", "members", list)
}

func searchAsAuditor(p *page, subject string) {
	p.goTo("mail-search")
	p.fill(p.say("Subject", "Tiêu đề"), subject)
	p.click(".screen button[type=submit]", "")
	p.see("td button", subject)
	p.inspect("results")
	p.click("td button", subject)
	p.see("dialog pre", "Pay today.")
	p.inspect("message")
	p.closeDialogs()
}

func recallAndUndo(p *page, user *account, subject string) {
	p.goTo("recall")
	p.click(".screen button", p.say("Recall messages", "Thu hồi thư"))
	p.fill(p.say("Subject", "Tiêu đề"), subject)
	p.submit()
	p.see("dialog td", user.address)
	p.inspect("preview")
	user.holds("inbox", 1)
	p.submit()
	user.holds("inbox", 0)
	p.see(".screen td", subject)
	p.inspect("list")
	p.eval("document.querySelectorAll('.toast:not(.error) .icon-button').forEach(close => close.click())")
	p.click("button[aria-haspopup]", subject) // its name begins with the recall's number
	p.click("[role=menuitem]", p.say("Undo recall", "Hoàn tác thu hồi"))
	p.submit()
	user.holds("inbox", 1)
}

func placeAndReleaseHold(p *page, name, address string) {
	p.goTo("legal-holds")
	p.press("Place hold", "Đặt lệnh lưu giữ")
	p.fill(p.say("Name", "Tên"), name)
	p.fill(p.say("Accounts, groups and domains", "Tài khoản, nhóm và tên miền"), `"Le, An" <`+address+">; "+name)
	p.inspect("form")
	p.submit()
	p.see(".screen td", address)
	p.prints(name, "legal-hold", "list")
	p.inspect("list")
	p.rowAction(name, "Release", "Gỡ bỏ")
	p.submit()
	p.gone(".screen td", address)
}

func previewErasure(p *page, address string) {
	p.goTo("erasure")
	p.see("h1", p.say("Erasure", "Xóa dữ liệu cá nhân"))
	p.fill(p.say("Address", "Địa chỉ"), address)
	p.click(".screen button[type=submit]", "")
	p.see(".screen section", address)
	p.inspect("preview")
}

func previewRollback(p *page, address string) {
	p.goTo("rollback")
	p.see("h1", p.say("Account rollback", "Hoàn tác tài khoản"))
	p.fill(p.say("Account", "Tài khoản"), address)
	since := time.Now().Add(-24 * time.Hour).Format("2006-01-02T15:04")
	p.eval("Object.assign(" + element("input[type=datetime-local]", "") + ", {value: " + js(since) + "}).dispatchEvent(new Event('input', {bubbles: true}))")
	p.click(".screen button[type=submit]", "")
	p.see(".screen form ~ *", "")
	p.inspect("preview")
}

func (p *page) closeDialogs() {
	p.eval("document.querySelectorAll('.dialog').forEach(dialog => dialog.close())")
	p.gone("dialog", "")
}
