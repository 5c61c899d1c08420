package ui_test

import "testing"

func TestAdminRotatesTheCA(t *testing.T) {
	onlyLong(t)
	scenarioAlone(t, onPhone, func(p *page) {
		p.openAdmin("")
		p.press("Rotate CA key", "Đổi khóa của CA")
		p.inspect("admin-rotate-ca")
		p.press("Start", "Bắt đầu")
		p.see(".site-card", p.say(" of 3: ", "/3: "))
		p.see(".site-card", p.say("Renews automatically", "Tự động gia hạn"))
		p.inspect("admin-certificates")
	})
}
