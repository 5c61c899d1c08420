package ui_test

import (
	"fmt"
	"mime"
	"strings"
	"testing"
)

func named(name, address string) string {
	return mime.BEncoding.Encode("utf-8", name) + " <" + address + ">"
}

// read opens a message of the inbox.
func (p *page) read(subject string) {
	p.t.Helper()
	p.closeToasts()
	p.goTo("mail/" + p.mailbox("inbox")["id"].(string))
	p.click(".thread a", subject)
	p.see(".conversation-title", subject)
	p.see(".message iframe", "")
}

func (p *page) inMessageMenu(english, vietnamese string) {
	p.t.Helper()
	p.click(".message-head button", p.say("Message options", "Tùy chọn cho thư này"))
	p.click("[role=menuitem]", p.say(english, vietnamese))
}

func TestDeceptionAndReceipts(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		name := p.say("Vương Thị Xuyến Khuê Tú Uyên", "Quách Xuân Khuê Tú Uyên")
		colleague := newNamedAccount(p.t, name, "nv%d@example.test")
		colleague.giveRole("example.test")
		p.t.Cleanup(func() { p.run("account", "remove", colleague.address, "--yes") })
		p.openToWrite("", 0)
		p.step("forged Reply-To", func() { answerForgedReplyTo(p, name, colleague) })
		p.step("phishing", func() { reportPhishing(p, name, colleague) })
		p.step("imported", func() { readImported(p, name, colleague) })
		p.step("newsletter", func() { leaveNewsletter(p) })
		p.step("receipt", func() { exchangeReceipts(p, name, colleague) })
	})
}

func answerForgedReplyTo(p *page, name string, colleague *account) {
	const outside = "khue.tu.uyen.giam.doc.tai.chinh@elsewhere.test"
	p.deliver("x@elsewhere.test", officeMail(named(name, colleague.address), "Wire today", "Urgent", "Reply-To: "+named(name, outside),
		"Authentication-Results: localhost; spf=pass; dkim=pass; dmarc=pass header.from=example.test; iprev=pass"))
	p.read("Wire today")
	p.see(".sender-tag", p.say("Unverified", "Chưa xác minh"))
	p.see(".deception .quoted", outside)
	p.click(".message-details summary", "")
	p.see(".message-fields", p.say("Not checked", "Không kiểm tra"))
	p.see(".message-fields", p.say("Not encrypted", "Không mã hóa"))
	p.inspect("details")

	p.click(".message-answers button", p.say("Reply", "Trả lời"))
	p.see(".recipient-warning", outside)
	p.wait(`[...rig.find('.recipient .address').getClientRects()].every(box => box.right <= rig.find('.recipient').getBoundingClientRect().right)`)
	p.inspect("chip")
	p.inComposer("Discard draft", "Xóa thư nháp")
	p.gone(".composer", "")

	// Another mail client has answered, and copied the name.
	p.put("sent", "From: "+p.address+"\nTo: "+named(name, outside)+"\nSubject: Paid\n\nDone\n")
	const namesake = "namesake@partner.test"
	p.call("ContactCard/set", object{"create": object{"c": object{"uid": "namesake", "name": object{"full": name}, "emails": object{"e": object{"address": namesake}},
		"addressBookIds": object{p.get("AddressBook", nil)[0]["id"].(string): true}}}})
	p.goTo("")
	p.closeToasts()
	p.click(".compose-button", "")
	p.wait("document.activeElement.name == 'to'")
	p.insert("khue uyen")
	p.see("[role=option]:first-child", colleague.address)
	p.see("[role=option]", outside)
	p.see("[role=option]", namesake)
	p.see("[role=option]:last-child .badge", p.say("External", "Bên ngoài"))
	p.gone("[role=option]:not(:first-child)", name)
	p.inspect("suggestions")
	p.keys("\r")
	p.see(".recipient", name)
	p.fill(p.say("Subject", "Tiêu đề"), "Contract")
	p.inComposer("Compose options", "Tùy chọn soạn thư")
	p.click("[role=menuitem]", p.say("Request a read receipt", "Yêu cầu xác nhận đã đọc"))
	p.inComposer("Save and close", "Lưu và đóng")
	p.gone(".composer", "")
}

func reportPhishing(p *page, name string, admin *account) {
	hostile := name + " \u202e<img src=x onerror=console.log(1)> " + strings.Repeat("W", 400)
	p.deliver("x@elsewhere.test", officeMail(named(hostile, "it@example.test."+strings.Repeat("secure.", 20)+"evil.test"), "Password expires",
		`<a href="https://evil.test/">https://mail.example.test/login</a>`))
	p.read("Password expires")
	p.see(".sender-tag", p.say("External", "Bên ngoài"))
	for _, fact := range []string{"secure.evil.test", admin.address, "mail.example.test"} {
		p.see(".deception.danger .quoted", fact)
	}
	p.wait(`!rig.find('.message').innerText.includes('\u202e') && !rig.find('.message img')`)
	p.inspect("warning")
	p.click(".deception button", p.say("Report phishing", "Báo cáo lừa đảo"))
	p.see(".dialog", "")
	p.inspect("report")
	p.midway()
	p.click(".dialog button", p.say("Report phishing", "Báo cáo lừa đảo"))
	p.see(".toast", p.say("have been notified", "Đã báo cho quản trị viên"))
	p.newest("junk", 1).Is("keywords", `{"$junk":true,"$phishing":true,"$seen":true}`)
	admin.newest("inbox", 1).Is("attachments/*/name", `["reported-message.txt"]`)
}

func readImported(p *page, name string, colleague *account) {
	p.put("inbox", "Received: from a ([10.0.0.1]) by localhost with ESMTPSA id 1;\n"+officeMail(named(name, colleague.address), "Migrated", "Old mail"))
	p.read("Migrated")
	p.see(".sender-tag", p.say("Unverified", "Chưa xác minh"))
	p.gone(".deception", "")
}

func leaveNewsletter(p *page) {
	newsletter := func(subject, ways string) {
		p.deliver("news@shop.test", officeMail("Shop <news@shop.test>", subject, `<a href="https://count.test/1">www.shop.test</a>`,
			"Reply-To: reply@count.test", "List-Unsubscribe: "+ways, "List-Unsubscribe-Post: List-Unsubscribe=One-Click"))
		p.read(subject)
		p.gone(".deception", "")
	}
	newsletter("Spring sale", "<https://shop.test/leave>")
	p.inspect("newsletter")
	p.click(".unsubscribe", "")
	p.see(`.dialog a[href="https://shop.test/leave"][rel~=noreferrer]`, "") // unsigned, so the server does not post
	p.inspect("unsubscribe")
	p.click(".dialog button", p.say("Cancel", "Hủy"))

	newsletter("Summer sale", "<mailto:leave@shop.test?subject=stop&bcc=victim@elsewhere.test>")
	p.click(".unsubscribe", "")
	p.click(".dialog button", p.say("Write the message", "Soạn thư"))
	p.see(".recipient", "leave@shop.test")
	p.wait("rig.find('[name=subject]').value == 'stop' && document.querySelectorAll('.recipient').length == 1")
	p.inComposer("Discard draft", "Xóa thư nháp")
	p.gone(".composer", "")

	p.call("SenderDecision/add", object{"address": "news@shop.test", "choice": "allow"})
	decision := func() string {
		d := p.call("SenderDecision/list", object{"address": "news@shop.test"})["list"].([]any)[0].(object)
		return fmt.Sprint(d["verified"], ",", d["unverified"])
	}
	p.inMessageMenu("Block sender", "Chặn người gửi")
	eventually(p.t, "the block", func() bool { return decision() == "block,block" })
	p.click(".toast button", p.say("Undo", "Hoàn tác"))
	eventually(p.t, "the earlier decision", func() bool { return decision() == "allow," })
}

// exchangeReceipts sends the draft that answerForgedReplyTo saved, and then reads it as the colleague.
func exchangeReceipts(p *page, name string, colleague *account) {
	p.closeToasts()
	p.goTo("mail/" + p.mailbox("drafts")["id"].(string))
	p.click(".thread a", "Contract")
	p.see(".receipt-requested", "")
	p.inspect("request")
	p.sendMessage()
	contract := colleague.newest("inbox", 2).Text("id")

	writer := p.account
	logInAs := func(a *account) {
		a.t, p.account = p.t, a
		p.open("")
	}
	logInAs(colleague)
	p.read("Contract")
	p.see(".receipt .quoted", writer.address)
	p.gone(".sender-tag, .deception", "")
	p.click(".message-details summary", "")
	p.see(".message-fields", "TLS 1.3")
	p.inspect("asked")
	p.press("Send receipt", "Gửi xác nhận")
	colleague.hasKeyword(contract, "$mdnsent", true)
	p.gone(".receipt", "")

	logInAs(writer)
	p.goTo("mail/" + p.mailbox("inbox")["id"].(string))
	p.click(".thread a", "Contract")
	p.see(".receipt", p.say("The recipient opened your message", "Người nhận đã mở thư của bạn"))
	p.see(".message-head", name)
	p.gone(".message-files, .sender-tag", "")
	p.inspect("received")
}
