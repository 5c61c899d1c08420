package ui_test

import "testing"

func TestAdminUndelete(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		domain := p.useOwnDomain("undelete") // the administrators of example.test get mail from other tests
		id := p.put("inbox", "Subject: Hợp đồng\r\n\r\nx\r\n")
		p.call("Email/set", object{"destroy": []string{id}})
		former := "former." + p.address
		p.run("account", "add", former)
		p.run("account", "remove", former, "--yes")
		p.run("alias", "add", former, p.address)
		p.openAdmin("undelete", domain)
		p.see("a", former)
		p.inspect("admin-undelete")

		p.click("a", former)
		p.press("Restore the account, 6 folders", "Khôi phục tài khoản, 6 thư mục")
		p.fill(p.say("Address", "Địa chỉ"), "back."+p.address)
		p.inspect("admin-undelete-account")
		p.submit()
		p.run("account", "show", "back."+p.address)
		p.see("input[type=search]", "")

		p.goTo("undelete/" + p.address)
		p.see("table", p.say("Inbox", "Hộp thư đến"))
		p.inspect("admin-undelete-deletions")
		p.press("Restore 1 message", "Khôi phục 1 thư")
		p.submit()
		p.holds("inbox", 1)

		p.call("Email/set", object{"destroy": []string{id}})
		p.press("Delete permanently…", "Xóa vĩnh viễn…")
		p.submit()
		p.see("body", p.say("Permanently deleted 1 message", "Đã xóa vĩnh viễn 1 thư"))
	})
}
