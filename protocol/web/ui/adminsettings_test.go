package ui_test

import (
	"fmt"
	"strings"
)

// inSetting returns the selector for an element in the form of a setting.
func inSetting(name, selector string) string {
	return fmt.Sprintf("[data-setting=%q] %s", name, selector)
}

func (p *page) saveSetting(name string) {
	p.t.Helper()
	p.closeToasts()
	p.click(inSetting(name, "[type=submit]"), "")
	p.gone(inSetting(name, "[type=submit]"), "")
	p.see(".toast", "")
	p.closeToasts()
}

func (p *page) chooseUnit(name, unit string) {
	p.t.Helper()
	p.wait(fmt.Sprintf("Object.assign(%s, {value: %q}).dispatchEvent(new Event('change'))", element(inSetting(name, "select"), ""), unit))
}

// hasSetting checks the value that the cluster has stored.
func (p *page) hasSetting(name, want string) {
	p.t.Helper()
	var printed any
	p.administer("settings", object{"name": name}, &printed)
	if got := js(printed); !strings.Contains(got, `"standard_value":`+js(want)) {
		p.t.Errorf("%s is not %q: %s", name, want, got)
	}
}

func editSettings(p *page) {
	for _, name := range []string{"queue.max_age", "delivery.arc", "queue.retry_intervals", "smtp.max_message_bytes", "backup.schedule"} {
		p.resetLater(name)
	}
	p.goTo("settings")
	p.see(".setting-group", p.say("Delivery and mail queue", "Giao thư và hàng đợi"))
	p.inspect("settings-groups")

	p.goTo("settings/queue.max_age")
	p.wait("document.activeElement.closest('[data-setting=\"queue.max_age\"]')")
	maxAge := p.say("Retry delivery for", "Thời gian thử gửi lại")
	p.fill(maxAge, "99")
	p.keys("\r")
	p.see(inSetting("queue.max_age", "[role=alert]"), p.say("choose 1h to 30d", "hãy chọn từ 1h đến 30d"))
	p.inspect("settings-delivery")
	p.fill(maxAge, "1.5")
	p.click(inSetting("delivery.arc", "[role=switch]"), "")
	p.saveSetting("delivery.arc") // must not discard the other form's input
	p.saveSetting("queue.max_age")
	p.fill(p.say("Retry intervals", "Khoảng cách giữa các lần thử lại"), "2m\n\n20m\n")
	p.saveSetting("queue.retry_intervals")
	p.hasSetting("queue.max_age", "36h")
	p.hasSetting("delivery.arc", "no")
	p.hasSetting("queue.retry_intervals", "2m, 20m")

	search := p.say("Search settings", "Tìm cài đặt")
	p.fill(search, p.say("MESSAGE size", "kich thuoc thu toi da"))
	p.fill(p.say("Maximum message size", "Kích thước thư tối đa"), "60")
	p.saveSetting("smtp.max_message_bytes")
	p.hasSetting("smtp.max_message_bytes", "60MiB")

	p.fill(search, "backup.schedule")
	p.choose(p.say("Backup schedule", "Lịch sao lưu"), "weekly")
	p.choose(p.say("Day", "Ngày"), "sat")
	p.saveSetting("backup.schedule")
	p.hasSetting("backup.schedule", "sat 02:00")
	p.inspect("settings-search")
	p.click(inSetting("backup.schedule", "button"), p.say("Reset to default", "Đặt lại về mặc định"))
	p.saveSetting("backup.schedule")
	p.gone(inSetting("backup.schedule", ".badge"), "")
}
