package ui_test

import "testing"

func TestAdminBacksUpAndRestores(t *testing.T) {
	onlyLong(t)
	scenarioAlone(t, onPhone, func(p *page) {
		p.deliver("x@example.net", "From: x@example.net\r\nSubject: kept\r\n\r\nhello\r\n")
		p.openAdmin("backups")
		p.see("main button", p.say("Set up backups", "Thiết lập sao lưu"))
		p.inspect("admin-backups-none")
		p.run("backup", "target", p.t.TempDir())
		defer p.run("backup", "target", "none")

		p.press("Back up now", "Sao lưu ngay")
		p.click("dialog button", p.say("Start", "Bắt đầu"))
		p.see(".badge", p.say("Verified", "Đã kiểm tra"))

		p.press("Restore mailbox", "Khôi phục hộp thư")
		p.fill(p.say("Account", "Tài khoản"), p.address)
		p.inspect("admin-backups-restore")
		p.submit()
		p.see("tr:first-child", p.address) // the jobs of other tests are listed too
		p.see("tr:first-child", p.say("already in the account: 1", "đã có trong tài khoản: 1"))
		p.inspect("admin-backups")
	})
}
