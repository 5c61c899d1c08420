package ui_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestAdministratorsDay(t *testing.T) {
	onlyLong(t)
	scenarioAlone(t, onPhone, func(p *page) {
		rule := fmt.Sprint("invoices", p.serial)
		p.openAdmin("policies")
		addAndTryRule(p, rule)
		p.step("queue", func() { releaseHeldMail(p) })
		p.goTo("policies")
		p.rowAction(rule, "Remove", "Xóa")
		p.submit()
		p.gone("td", rule)
		p.step("routes", func() { addAndRemoveRoute(p) })
		p.step("settings", func() { quarantineBySettings(p) })
		p.step("spam", func() { protectFromSpam(p) })
		p.step("roles", func() { giveRoleAndToken(p) })

		p.goTo("audit")
		p.see("td", p.say("Revoke token", "Thu hồi mã truy cập"))
		p.see("tr:first-child", p.say("Name: monitoring", "Tên: monitoring"))
		p.see("td", p.say("Action: Release", "Hành động: Cho phép gửi"))
		p.inspect("audit")
		p.search(rule)
		p.gone("td", p.say("Revoke token", "Thu hồi mã truy cập"))
		p.see("td", p.say("Add rule", "Thêm quy tắc"))
		p.see("td", p.address)
	})
}

func addAndTryRule(p *page, rule string) {
	p.press("Add rule", "Thêm quy tắc")
	p.choose(p.say("Field", "Trường"), "subject")
	p.fill(p.say("Pattern", "Mẫu so khớp"), "hoa don la")
	p.press("Add condition", "Thêm điều kiện")
	p.click(".condition + .condition input", "")
	p.keys("elsewhere.test")
	p.choose(p.say("Action", "Hành động"), "hold")
	p.fill(p.say("Name", "Tên"), rule)
	p.inspect("rule")
	p.submit()
	p.prints("subject and sender hoa don la and elsewhere.test", "policy", "list")
	p.inspect("policies")

	p.press("Test rules", "Thử quy tắc")
	p.fill(p.say("Subject", "Tiêu đề"), "Hóa đơn lạ")
	p.press("Run test", "Chạy thử")
	p.see("dialog .notice", p.say("No rule matches", "Không quy tắc nào khớp"))
	p.fill(p.say("Envelope sender", "Người gửi (envelope)"), "hoa@elsewhere.test")
	p.press("Run test", "Chạy thử")
	p.see("dialog .notice", p.say("would be held", "sẽ bị giữ lại"))
	p.inspect("trial")
	p.press("Close", "Đóng")
}

// releaseHeldMail has more messages than a page, so that an action on all must reach beyond it.
func releaseHeldMail(p *page) {
	const held = 27
	for i := range held {
		p.hoaWrites(fmt.Sprint("Hóa đơn lạ ", i))
	}
	p.goTo("queue")
	p.see("td", p.address)
	p.inspect("queue")
	p.eval("rig.before = document.querySelector('.pager'); 0")
	p.search(p.address)
	p.wait("!rig.before.isConnected")
	p.press("Next page", "Trang sau")
	p.wait("document.querySelectorAll('.row-actions').length === 2")
	p.rowAction(p.address, "Delete", "Xóa")
	p.submit()
	p.wait("document.querySelectorAll('.row-actions').length === 1")
	p.rowAction(p.say("All matching", "Tất cả"), "Release", "Cho phép gửi")
	p.see("dialog b", fmt.Sprint(held-1))
	p.submit()
	p.holds("inbox", held-1)

	p.goTo("trace")
	p.fill("Message-ID", p.address)
	p.keys("\r")
	p.click("tr", p.say("Delivered", "Đã giao"))
	p.see(".story", p.say("Received from hoa@elsewhere.test", "Đã nhận thư từ hoa@elsewhere.test"))
	p.see(".story", p.say("Delivered to the Inbox of ", "Đã giao vào Hộp thư đến của ")+p.address)
	p.press("Close", "Đóng")
	p.choose(p.say("Outcome", "Kết quả"), "deleted")
	p.wait("document.querySelectorAll('tbody tr').length === 1")
	p.click("tbody tr", "")
	p.see(".story", p.say("Deleted before delivery to", "Thư đã bị xóa trước khi giao cho"))
	p.inspect("trace")
	p.press("Close", "Đóng")
}

func addAndRemoveRoute(p *page) {
	p.press("Add route", "Thêm tuyến")
	p.keys("doitac.test\t\trelay.test:99999")
	p.refused("from 1 to 65535", "từ 1 đến 65535")
	p.fill(p.say("Host and port", "Máy chủ và cổng"), "relay.test:587")
	p.submit()
	p.prints("relay.test:587", "route", "list")
	p.rowAction("doitac.test", "Remove", "Xóa")
	p.submit()
	p.gone("td", "doitac.test")
}

func quarantineBySettings(p *page) {
	p.resetLater("checks.attachments")
	p.goTo("settings/filtering.")
	p.fill(p.say("Blocked attachment types", "Loại tệp đính kèm bị chặn"), "executables")
	p.saveSetting("filtering.blocked_extensions")
	p.choose(p.say("Mail with a virus", "Thư có virus"), "quarantine")
	p.saveSetting("filtering.virus_action")
	p.inspect("settings")
	p.hoaWrites("<b>Phần mềm</b>\nContent-Type: application/octet-stream; name=run.exe")
	p.click(inSetting("filtering.virus_action", "button"), p.say("Reset to default", "Đặt lại về mặc định"))
	p.saveSetting("filtering.virus_action")
	p.hasSetting("filtering.virus_action", "reject")

	before := len(p.emails("inbox"))
	p.goTo("quarantine")
	p.see("td a", "<b>Phần mềm</b>")
	p.screenshot("quarantine")
	p.click("td a", "<b>Phần mềm</b>")
	p.see(".story", "")
	p.inspect("quarantined")
	p.rowAction(p.address, "Release", "Cho phép gửi")
	p.submit()
	p.holds("inbox", before+1)
}

func giveRoleAndToken(p *page) {
	p.goTo("administrators")
	p.press("Add administrator", "Thêm quản trị viên")
	p.fill(p.say("Account", "Tài khoản"), "binh@example.test")
	p.refused("at least one domain", "ít nhất một tên miền")
	p.click("dialog label", "example.test")
	p.submit()
	p.prints("binh@example.test example.test", "role", "list")
	p.rowAction("binh@example.test", "Revoke role", "Thu hồi quyền")
	p.submit()
	p.gone("td", "binh@example.test")

	p.press("Create token", "Tạo mã truy cập")
	p.fill(p.say("Name", "Tên"), "monitoring")
	p.submit()
	token := p.secret()
	p.inspect("administrators")
	p.tokenGets(token, "domain.list", http.StatusOK)
	p.tokenGets(token, "domain.add", http.StatusForbidden)
	p.rowAction("monitoring", "Revoke", "Thu hồi")
	p.submit()
	p.gone("td", "monitoring")
	p.tokenGets(token, "domain.list", http.StatusUnauthorized)
}

func (p *page) tokenGets(token, method string, status int) {
	p.t.Helper()
	r, err := http.NewRequest("POST", p.proxy.url+"/admin/v1/"+method, strings.NewReader("{}"))
	must(p.t, err)
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	response, err := p.cluster.client.Do(r)
	must(p.t, err)
	if response.Body.Close(); response.StatusCode != status {
		p.t.Errorf("%s: %s, want %d", method, response.Status, status)
	}
}
