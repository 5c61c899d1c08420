package ui_test

import (
	"fmt"
	"testing"
)

// shareAndForward gives a colleague the account's inbox and a copy of its new mail.
func (a *account) shareAndForward(colleague string) {
	a.run("share", "add", a.address+"/INBOX", colleague, "read")
	a.run("forward", "set", a.address, colleague, "--keep-copy")
}

func TestAccessIsEndedByOwnerAndAdministrator(t *testing.T) {
	scenario(t, onPhone, func(p *page) {
		other := newAccount(p.t)
		p.shareAndForward(other.address)
		other.shareAndForward(p.address)
		share := p.say("Shared folder: Inbox", "Thư mục được chia sẻ: Hộp thư đến")

		p.open("settings/security")
		p.click(".security-item button", share)
		p.see("dialog", other.address)
		p.click("dialog button", p.say("Remove", "Gỡ"))
		p.gone(".security-item", share)
		p.see(".security-item", other.address) // the forwarding stays
		p.inspect("security")

		p.openAdmin("accounts/" + other.address)
		p.press("Secure this account", "Bảo vệ tài khoản này")
		p.click("dialog .danger", "")
		p.see("dialog td", p.say("Shared folder", "Thư mục được chia sẻ"))
		p.inspect("secured")
		if p.getsInByIMAP(other.address, password) {
			p.t.Error("the password of the secured account still works")
		}
	})
}

func TestDailyLimitOnForwardingIsExplained(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		for i := range 50 {
			var blob object
			p.request("POST", "/jmap/upload/"+p.id, fmt.Appendf(nil, `redirect "a%d@elsewhere.test";`, i), &blob)
			created := p.call("SieveScript/set", object{"create": object{"s": object{"name": "s", "blobId": blob["blobId"]}}})
			p.call("SieveScript/set", object{"destroy": []any{created["created"].(object)["s"].(object)["id"]}})
		}
		p.open("settings/forwarding")
		p.click("[name=forward]", "")
		p.click("[name=to]", "")
		p.insert("hoa@elsewhere.test")
		p.press("Save", "Lưu")
		p.givePasswordAgain()
		p.see("[role=alert]", p.say("Try again tomorrow", "Hãy thử lại vào ngày mai"))
		p.inspect("refused")
	})
}
