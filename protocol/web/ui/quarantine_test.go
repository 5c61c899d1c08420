package ui_test

import "testing"

func TestQuarantine(t *testing.T) {
	scenario(t, onPhone, func(p *page) {
		p.useOwnDomain("quarantine") // a request for release goes to the domain's administrators
		p.set("checks.attachments", "programs")
		p.set("checks.virus", "quarantine")
		for _, subject := range []string{"Phần mềm kế toán", "<b>Trúng thưởng</b>"} {
			p.hoaWrites(subject + "\nContent-Type: application/octet-stream; name=run.exe")
		}
		eventually(p.t, "two messages in the quarantine", func() bool { return len(p.get("QuarantinedEmail", nil)) == 2 })
		p.open("quarantine")
		p.see(".quarantined h2", "<b>Trúng thưởng</b>")
		p.press("Request release", "Nhờ quản trị viên")
		p.see(".quarantined .notice", "")
		p.inspect("list")

		p.set("checks.release", "recipient")
		p.midway()
		for _, action := range []string{p.say("Delete", "Xóa"), p.say("Release message", "Nhận thư này")} {
			p.click(".quarantined button", action)
			p.click("dialog button", action)
		}
		p.see(".empty", p.say("No messages", "Không có thư nào"))
		if p.holds("inbox", 1); p.emails("inbox")[0]["subject"] != "Phần mềm kế toán" {
			p.t.Error("the wrong message was released")
		}
	})
}
