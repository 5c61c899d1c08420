package ui_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"net/url"
	"strings"
	"testing"
)

// sharedWith returns the account as it works in the shared account of a name.
func (a *account) sharedWith(name string) *account {
	a.t.Helper()
	var session struct {
		Accounts map[string]struct{ Name string }
	}
	a.request("GET", "/jmap/session", nil, &session)
	for id, shared := range session.Accounts {
		if shared.Name == name {
			guest := *a
			guest.id = id
			return &guest
		}
	}
	a.t.Fatalf("%s is not shared with %s", name, a.address)
	return nil
}

func (a *account) submitBySMTP(from, to, message string) {
	a.t.Helper()
	address := a.node().Submission
	host, _, _ := net.SplitHostPort(address)
	c, err := smtp.Dial(address)
	must(a.t, err)
	defer c.Close()
	must(a.t, c.StartTLS(&tls.Config{InsecureSkipVerify: true}))
	must(a.t, c.Auth(smtp.PlainAuth("", a.address, a.password, host)))
	must(a.t, c.Mail(from))
	must(a.t, c.Rcpt(to))
	w, err := c.Data()
	must(a.t, err)
	io.WriteString(w, message)
	must(a.t, w.Close())
}

func TestSharedMailbox(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		customer, colleague := newAccount(p.t), newAccount(p.t)
		address, name := "sales-"+p.address, "Kinh doanh "+p.id
		p.run("account", "set", colleague.address, "--name", "Lê Văn Bình")
		p.run("share", "add-mailbox", address, name)
		p.run("share", "member", address, colleague.address, "write", "--send", "as")
		sales := colleague.sharedWith(name)
		order := sales.put("inbox", fmt.Sprintf("From: Khách <%s>\nTo: %s\nSubject: Đơn hàng mới\nMessage-ID: <order.%[2]s>\n"+
			"Content-Type: multipart/mixed; boundary=m\n\n--m\n\nXin báo giá.\n--m\nContent-Disposition: attachment; filename=list.txt\n\nten chairs\n--m--\n",
			customer.address, address))
		p.put("inbox", "From: x@far.test\nSubject: Đơn hàng riêng\n\nx\n")
		p.openToWrite("", 0)
		inbox := name + "/" + p.say("Inbox", "Hộp thư đến")

		p.step("read-only", func() {
			p.run("share", "member", address, p.address, "read")
			p.showFolders()
			p.see(".shared-folders a .count", "1")
			p.inspect("folders")
			p.click(".shared-folders a", p.say("Inbox", "Hộp thư đến"))
			p.click(".thread a", "Đơn hàng mới")
			p.wait("rig.mail('Xin báo giá')")
			p.wait("fetch(rig.find('.message a[href*=download]').href).then(r => r.text()).then(text => text == 'ten chairs')")
			p.see(".action-bar button", "")
			p.gone(".action-bar button", p.say("Delete", "Xóa"))
			p.sharedWith(name).hasKeyword(order, "$seen", true)
			sales.hasKeyword(order, "$seen", false)
		})

		p.step("answer", func() {
			p.run("share", "member", address, p.address, "write", "--send", "on-behalf")
			sales.call("EmailAnswer/set", object{"emailId": order, "answered": true})
			sales.call("Email/set", object{"update": object{order: object{"keywords/$answered": true}}})
			p.see(".answered-notice", "Lê Văn Bình")
			p.click(".message-answers button", p.say("Reply all", "Trả lời tất cả"))
			p.see(".answered-warning", "Lê Văn Bình")
			p.wait("document.activeElement.matches('.editor-text')")
			p.insert("Cảm ơn anh.")
			p.inspect("reply")
			p.midway()
			p.sendMessage()
			customer.newest("inbox", 1).Is("from", `[{"name":$1,"email":$2}]`, name, address).Is("sender/*/email", `[$1]`, p.address).Is("cc", `null`)
			sales.newest("sent", 1).Is("subject", `"Re: Đơn hàng mới"`)
			p.see(".answered-notice", p.say("You replied", "Bạn đã trả lời"))
		})

		p.step("reply-below-a-reply", func() {
			p.closeToasts()
			p.wait("document.querySelectorAll('.message').length == 2 && rig.mail('Cảm ơn anh')")
			p.click(".message-answers button", p.say("Reply", "Trả lời"))
			p.see(".answered-warning", "Lê Văn Bình")
			p.see(".recipient", customer.address)
			p.inComposer("Save and close", "Lưu và đóng")
			p.gone(".composer", "")
		})

		p.step("forward", func() {
			p.click(".message button", p.say("Message options", "Tùy chọn"))
			p.click("[role=menuitem]", p.say("Forward", "Chuyển tiếp"))
			p.wait("document.activeElement.name == 'to'")
			p.insert(colleague.address)
			p.sendMessage()
			if text := colleague.blobText(colleague.newest("inbox", 1).Text("attachments/0/blobId")); text != "ten chairs" {
				p.t.Errorf("the forwarded attachment has %q", text)
			}
			sales.holds("sent", 2)
		})

		p.step("smtp", func() {
			message := "From: " + address + "\r\nMessage-ID: <smtp." + address + ">\r\nSubject: By SMTP\r\n\r\nx\r\n"
			p.submitBySMTP(address, customer.address, message)
			p.submitBySMTP(address, customer.address, message) // as a client does that has missed the reply
			customer.newest("inbox", 2).Is("subject", `"By SMTP"`).Is("sender/*/email", `[$1]`, p.address)
			sales.holds("sent", 3)
		})

		p.step("search-and-move", func() {
			p.closeToasts()
			p.goTo("search/don hang in:anywhere -from:" + address)
			p.see(".thread", "Đơn hàng riêng")
			p.see(".folder-badge", inbox)
			p.see(".answered-badge", "")
			p.inspect("search")
			p.goTo("mail/" + sales.mailbox("inbox")["id"].(string) + "~" + sales.id)
			p.see("h1", inbox)
			p.see(".thread", "Đơn hàng mới")
			p.click(".pane-head .tick", "")
			p.click(".action-bar button", p.say("Move", "Chuyển đến"))
			p.click(".folder-choices button", p.say("Archive", "Lưu trữ"))
			p.holds("archive", 1)
			sales.holds("inbox", 0)
			p.click(".toast button", p.say("Undo", "Hoàn tác"))
			sales.holds("inbox", 1)
			p.holds("archive", 0)
		})

		p.step("outside-sender", func() {
			sales.put("inbox", "From: lan@far.test\nSubject: Xin báo giá bàn ghế\nContent-Type: text/plain; charset=utf-8\n\nx\n")
			p.closeToasts()
			p.goTo("search/" + url.PathEscape(`in:"`+name+`/Inbox" subject:ghe`))
			p.click(".thread a", "Xin báo giá bàn ghế")
			p.see(".message", p.say("External", "Bên ngoài"))
			p.click(".message button", p.say("Message options", "Tùy chọn"))
			p.see("[role=menuitem]", p.say("Report phishing", "Báo cáo lừa đảo"))
			p.gone("[role=menuitem]", p.say("Block sender", "Chặn người gửi"))
			p.click("[role=menuitem]", p.say("Forward as attachment", "Chuyển tiếp dưới dạng tệp đính kèm"))
			p.wait("document.activeElement.name == 'to'")
			p.insert(customer.address)
			p.sendMessage()
			customer.newest("inbox", 3).Is("from/*/email", `[$1]`, address)
			p.goTo("mail/" + sales.mailbox("inbox")["id"].(string) + "~" + sales.id)
			p.see(".thread", "Đơn hàng mới")
		})

		p.step("revoked", func() {
			p.run("share", "remove", address, p.address)
			p.see(".toast", p.say("no longer shared", "không còn được chia sẻ"))
			p.see(".thread", "Đơn hàng riêng")
			p.wait("!document.querySelector('.shared-folders')")
		})

		p.step("share-own-folder", func() {
			p.closeToasts()
			p.showFolders()
			p.click(".folder button", p.say("Options for Archive", "Tùy chọn cho Lưu trữ"))
			p.click("[role=menuitem]", p.say("Share", "Chia sẻ"))
			who := p.say("Colleague or group", "Đồng nghiệp hoặc nhóm")
			p.fill(who, "nobody@example.test")
			p.click("dialog [type=submit]", "")
			p.fill(p.say("Password", "Mật khẩu"), password)
			p.submit()
			p.see("dialog [role=alert]", "nobody@example.test")
			p.fill(who, strings.Split(colleague.address, "@")[0])
			p.click(".share-suggestions button", colleague.address)
			p.click("dialog [type=submit]", "")
			p.see(".share-list", colleague.address)
			p.inspect("share")
			if rights := colleague.sharedWith(p.address).mailbox("archive")["myRights"].(object); rights["mayReadItems"] != true || rights["mayAddItems"] != false {
				p.t.Errorf("the colleague has the rights %v", rights)
			}
			p.holds("inbox", 2) // with the notification
			p.click(".share-list button", colleague.address)
			p.see("dialog", p.say("Only you have access", "Chỉ bạn có quyền"))
		})
	})
}

func TestAdminSharedMailboxes(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		local, domain, _ := strings.Cut(p.address, "@")
		address, team := "help-"+p.address, "team-"+p.address
		p.run("group", "add", team, p.address)
		p.openAdmin("shared", domain)
		p.press("Add shared mailbox", "Thêm hộp thư dùng chung")
		p.fill(p.say("Address", "Địa chỉ"), address)
		p.fill(p.say("Name", "Tên"), "Hỗ trợ "+local)
		p.inspect("admin-shared-add")
		p.submit()

		p.press("Add member", "Thêm thành viên")
		p.fill(p.say("Account or group", "Tài khoản hoặc nhóm"), "The Team <"+team+">")
		p.choose(p.say("Sending", "Quyền gửi"), "as")
		p.inspect("admin-shared-member")
		p.submit()
		p.see("table", p.say("Send as", "Gửi dưới tên"))
		p.inspect("admin-shared-members")
		if list := p.get("Identity", nil); len(list) != 2 || list[1]["email"] != address {
			p.t.Errorf("the member's identities are %v", list)
		}

		p.goTo("shared")
		p.see("table", "Hỗ trợ "+local)
		p.inspect("admin-shared")
		p.click("a", address)
		p.rowAction(team, "Remove", "Xóa")
		p.submit()
		p.see("main", p.say("No members yet", "Chưa có thành viên"))
		if list := p.get("Identity", nil); len(list) != 1 {
			p.t.Errorf("the former member's identities are %v", list)
		}
	})
}
