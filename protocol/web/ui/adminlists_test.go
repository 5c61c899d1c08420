package ui_test

import (
	"fmt"
	"strings"
	"testing"
)

// chooseList gives a file to the import of accounts or of aliases.
func (p *page) chooseList(noun, name, content string) {
	input := fmt.Sprintf("document.querySelector('input[name=%s]')", noun)
	p.wait(input)
	p.eval(fmt.Sprintf(`(input => { const d = new DataTransfer(); d.items.add(new File([%s], %q)); input.files = d.files;
		return input.dispatchEvent(new Event('change')) })(%s)`, js(content), name, input))
}

func TestAdminImportsAndExportsLists(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.openAdmin("lists")
		p.eval(`!!(URL.createObjectURL = blob => (blob.text().then(text => rig.saved = text), '#'), HTMLAnchorElement.prototype.click = () => {})`)
		p.inspect("admin-lists")
		p.chooseList("account", "staff.xlsx", "PK\x03\x04")
		p.see("[role=alert]", p.say("a workbook", "tệp này là bảng tính"))
		p.press("Choose another file", "Chọn tệp khác")

		address := "listed." + p.address
		p.chooseList("account", "staff.csv", "STT;Họ và tên;Email\n1;Lê Thị Hương;"+address+"\n2;Trần Bình;binh@unknown.test")
		p.see("td", p.say("add it first", "hãy thêm tên miền trước"))
		p.wait(`document.querySelector('.screen button:disabled')`)
		p.inspect("admin-lists-preview")
		p.press("Download passwords", "Tải mật khẩu xuống")
		p.press("Import now", "Nhập ngay")
		p.see("[role=status]", p.say("Import complete", "Đã nhập xong"))
		_, password, _ := strings.Cut(strings.TrimSpace(p.eval("rig.saved").(string)), address+p.say(",", ";"))
		p.wait(fmt.Sprintf(`fetch('/.well-known/jmap', {credentials: 'omit', headers: {Authorization: 'Basic ' + btoa(%q)}}).then(r => r.ok)`, address+":"+password))
		p.press("Done", "Xong")

		p.chooseList("alias", "virtual", "to."+address+" "+address)
		p.press("Import now", "Nhập ngay")
		p.press("Done", "Xong")
		p.press("Export accounts", "Xuất tài khoản")
		p.wait(`rig.saved.includes('Lê Thị Hương')`)
		p.press("Export aliases and groups", "Xuất bí danh và nhóm")
		p.wait(fmt.Sprintf("rig.saved.includes(%q)", "to."+address))
	})
}
