package ui_test

import (
	"strings"
	"testing"
)

func TestVacationNoticeAnswers(t *testing.T) {
	scenario(t, onPhone, func(p *page) {
		colleague := newAccount(p.t)
		p.cdp("Emulation.setTimezoneOverride", object{"timezoneId": "Asia/Ho_Chi_Minh"})
		p.open("settings/vacation")
		p.press("Send automatic replies", "Bật trả lời tự động")
		p.fill(p.say("Subject", "Tiêu đề"), "Nghỉ Tết")
		p.fill(p.say("Message", "Nội dung"), "Tôi trở lại mùng 6.")
		saveUntil := func(day string) {
			p.eval("Object.assign(rig.find('[name=last]'), {value: " + js(day) + "}).dispatchEvent(new Event('input'))")
			p.press("Save", "Lưu")
		}
		saveUntil("2020-01-01")
		p.see("[role=alert]", p.say("has passed", "đã qua"))
		p.midway()
		saveUntil("2099-02-14")
		p.see(".notice", p.say("Auto-reply is on", "Trả lời tự động đang bật"))
		p.inspect("on")
		if end := p.get("VacationResponse", nil)[0]["toDate"]; end != "2099-02-14T17:00:00Z" {
			p.t.Errorf("the last day ends at %v", end)
		}
		p.deliver(colleague.address, "From: hoa@elsewhere.test\nTo: "+p.address+"\nSubject: Hi\n\nHi\n")
		colleague.holds("inbox", 1)
		if notice := colleague.emails("inbox")[0]; notice["subject"] != "Nghỉ Tết" || !strings.Contains(js(notice["bodyValues"]), "mùng 6") {
			p.t.Errorf("the notice is %v", notice)
		}
		p.goTo("settings/general")
		p.gone("[name=last]", "")
		p.goTo("settings/vacation")
		p.wait("rig.find('[name=last]').value === '2099-02-14'")
	})
}
