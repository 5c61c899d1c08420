package ui_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func (p *page) importContacts(content string) {
	p.t.Helper()
	path := filepath.Join(p.t.TempDir(), "contacts.txt")
	must(p.t, os.WriteFile(path, []byte(content), 0o600))
	p.see("dialog .primary:enabled", "")
	p.pickFiles([]string{path})
}

func (p *page) transferContacts(english, vietnamese string) {
	p.t.Helper()
	p.press("Import and export", "Nhập và xuất")
	p.click("[role=menuitem]", p.say(english, vietnamese))
}

// exportContacts returns the file that the page hands to the browser.
func (p *page) exportContacts(english, vietnamese string) string {
	p.t.Helper()
	p.eval("delete rig.saved; URL.createObjectURL = blob => (rig.saved = blob, '#/contacts'); HTMLAnchorElement.prototype.click = () => {}")
	p.transferContacts(english, vietnamese)
	p.wait("rig.saved")
	return p.eval("rig.saved.text()").(string)
}

func TestContactGroupsImportAndExport(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.loseEachFirstAnswer()
		p.open("contacts")
		p.transferContacts("Import contacts", "Nhập danh bạ")
		p.importContacts("Name,Email\n\"Hà,ha@x.test\n")
		p.see("[role=alert]", p.say("line 2", "dòng 2"))
		p.importContacts("Họ tên;Email;Nhóm;Ngày sinh\r\nLê Hà;ha@x.test;Khách hàng;3/4/1990\r\nĐỗ Ánh;anh@x.test;Khách hàng\r\n")
		p.see("dialog [role=status]", p.say("2 contacts added", "Đã thêm 2 liên hệ"))
		p.see("dialog p", "3/4/1990")
		p.importContacts("BEGIN:VCARD\nFN:Lê Hà\nEMAIL:HA@x.test\nEND:VCARD\nBEGIN:VCARD\nFN:Vũ Nam\nEMAIL:nam@x.test\nBDAY:soon\nEND:VCARD\n")
		p.see("dialog [role=status]", p.say("1 was already", "1 liên hệ đã có"))
		p.see("dialog p", p.say("Line 8: The birthday “soon”", "Dòng 8: Ngày sinh “soon”"))
		p.inspect("import")
		p.keys(kb.Escape)

		p.press("New group", "Tạo nhóm")
		p.fill(p.say("Group name", "Tên nhóm"), "Đối tác")
		p.click("dialog label", "Vũ Nam")
		p.click("dialog label", "Đỗ Ánh")
		p.submit()
		p.see("[role=status]", p.say("2 contacts", "2 liên hệ"))
		p.press("Edit group", "Sửa nhóm")
		p.click("dialog label", "Đỗ Ánh")
		p.click("dialog label", "Lê Hà")
		p.inspect("group")
		p.submit()
		p.see(".contact", "Lê Hà")
		p.gone(".contact", "Đỗ Ánh")
		p.inspect("members")
		textMatches(p.t, p.exportContacts("Export as CSV", "Xuất tệp CSV"), `^[^\n]*\n([^\n]*(ha|nam)@x.test[^\n]*Đối tác[^\n]*\n){2}$`)

		p.press("Delete group", "Xóa nhóm")
		p.submit()
		p.see("[role=status]", p.say("3 contacts", "3 liên hệ"))
		textMatches(p.t, p.exportContacts("Export as vCard", "Xuất tệp vCard"), "FN:Đỗ Ánh", "EMAIL:nam@x.test", "CATEGORIES:Khách hàng\r\n")

		p.press("Send email to Vũ Nam", "Gửi thư cho Vũ Nam")
		p.click("[name=to]", "")
		p.insert("khach")
		p.click("[role=option]", "Khách hàng")
		p.see(".recipient", "anh@x.test")
		p.see(".recipient", "ha@x.test")
	})
}
