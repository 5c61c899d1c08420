package ui_test

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestAddressBook(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.call("ContactCard/set", object{"create": object{"k": object{"uid": "ha", "addressBookIds": object{p.get("AddressBook", nil)[0]["id"].(string): true},
			"name":   object{"components": []object{{"kind": "surname", "value": "Lê"}, {"kind": "given", "value": "Hà"}}},
			"emails": object{"1": object{"address": "ha@congty.test", "label": "kept"}}}}})
		p.loseEachFirstAnswer()
		p.open("contacts")
		p.press("New contact", "Thêm liên hệ")
		p.keys("D\bĐo\bô\bỗ Ánh\tkt@\r")
		p.see("[role=alert]", "kt@")
		p.insert("congty.test")
		p.fill(p.say("Phone", "Điện thoại"), "090 123 4567")
		p.inspect("card")
		p.midway()
		p.keys("\r")
		p.click(".contact", "Lê Hà")
		p.fill("Email", "ha@moi.test")
		p.keys("\r")
		p.gone("dialog", "")
		p.see(".contact", "ha@moi.test")
		p.see("[role=status]", p.say("2 contacts", "2 liên hệ"))
		textMatches(p.t, js(p.get("ContactCard", nil)), `"address":"ha@moi.test","label":"kept"`, "surname")
		p.inspect("contacts")
		p.fill(p.say("Search contacts", "Tìm trong danh bạ"), "le ha")
		p.gone(".contact", "Ánh")

		p.press("Send email to Lê Hà", "Gửi thư cho Lê Hà")
		p.see(".recipient", "ha@moi.test")
		p.click("[name=to]", "")
		p.insert("anh do")
		p.click("[role=option]", "Đỗ Ánh")
		p.keys(kb.Escape)
		p.gone(".composer", "")
		p.newest("drafts", 1).Is("to/*/email", `["ha@moi.test","kt@congty.test"]`)
		p.press("Delete Lê Hà", "Xóa Lê Hà")
		p.press("Delete", "Xóa")
		p.gone(".contact", "")
	})
}
