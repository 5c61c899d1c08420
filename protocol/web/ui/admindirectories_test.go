package ui_test

import (
	"testing"

	"github.com/quorumail/quorumail/ops/directory/slapdtest"
)

func TestAdminAddsTestsAndSyncsADirectory(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		domain := p.addDomain("office")
		server := slapdtest.Start(p.t, slapdtest.User("an", "mail: an@"+domain, "displayName: Lê Văn An"), slapdtest.User("binh", "mail: binh@"+domain))
		p.run("account", "add", "binh@"+domain, "--password-stdin")
		p.openAdmin("directories")
		testDirectoryWithCA(p, server, domain)
		fillDirectoryForm(p, server, domain)
		p.inspect("directory-form")
		p.click("summary", "")
		p.fill(p.say("Server timeout", "Thời gian chờ máy chủ"), "1m")
		p.fill(p.say("Sync interval", "Chu kỳ đồng bộ"), "1h")
		p.press("Test connection", "Thử kết nối")
		p.see("dialog dd", server.URL)
		p.press("Trust and pin", "Tin cậy và ghim")
		p.see("dialog td", "an@"+domain)
		p.submit()
		defer p.run("directory", "remove", domain, "--yes")

		p.fill(p.say("Email address, username or full name", "Địa chỉ, tên đăng nhập hoặc họ tên"), "an")
		p.press("Look up", "Tra cứu")
		p.see("dd", "Lê Văn An")
		p.inspect("directory")
		p.rowAction("1", "Adopt address for this entry", "Giao địa chỉ cho mục LDAP này")
		p.submit()
		p.see(".badge", p.say("In sync", "Đã đồng bộ"))
		server.Replace("an", "mailLocalAddress", "sales@"+domain)
		p.press("Sync now", "Đồng bộ ngay")
		p.see("dialog td", "sales@"+domain)

		p.address, p.password = "binh@"+domain, "binh-secret"
		p.open("settings/security")
		p.see("p", p.say("managed by your organization", "mật khẩu chung của cơ quan"))
		p.gone("button", p.say("Change password", "Đổi mật khẩu"))
	})
}

func fillDirectoryForm(p *page, server *slapdtest.Server, domain string) {
	p.press("Add directory", "Thêm dịch vụ thư mục")
	p.choose(p.say("Server type", "Loại máy chủ"), "openldap")
	p.fill(p.say("Mail domains", "Tên miền thư"), domain)
	p.fill(p.say("Server URLs", "URL máy chủ LDAP"), server.URL)
	p.fill(p.say("Base DN", "Base DN"), slapdtest.BaseDN)
	p.fill(p.say("Bind DN (service account)", "Bind DN (tài khoản dịch vụ)"), slapdtest.ServiceDN)
	p.fill(p.say("Bind password", "Mật khẩu bind"), slapdtest.Password)
}

// testDirectoryWithCA connects without a pin, and saves nothing.
func testDirectoryWithCA(p *page, server *slapdtest.Server, domain string) {
	fillDirectoryForm(p, server, domain)
	p.fill("(PEM)", server.CA)
	p.press("Test connection", "Thử kết nối")
	p.see("dialog td", "an@"+domain)
	p.closeDialogs()
}
