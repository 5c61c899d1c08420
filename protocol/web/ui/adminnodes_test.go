package ui_test

import "testing"

func TestAdminDrainsAndReplacesNodes(t *testing.T) {
	onlyLong(t)
	scenarioAlone(t, onPhone, func(p *page) {
		at := int(p.at.Load())
		own, other := p.cluster.Nodes[at].Name, p.cluster.Nodes[(at+1)%3].Name
		defer p.run("undrain", other)
		p.openAdmin("nodes")
		p.press("Drain: "+other, "Bảo trì: "+other)
		p.submit()
		p.see("td", p.say("Operations interrupted: 0", "0 thao tác bị ngắt"))

		p.press("Drain: "+own, "Bảo trì: "+own)
		p.see("dialog", p.say("You are connected to this node", "chính nút này"))
		p.submit()
		p.see(".toast", p.say("quorum would be lost", "mất quorum"))
		p.closeToasts()

		p.rowAction(other, "Replace", "Thay thế")
		p.submit()
		p.see("dialog", p.say("Verify your identity", "Xác minh danh tính"))
		p.fill(p.say("Password", "Mật khẩu"), p.password)
		p.submit()
		p.see("dialog pre", "quorumail join ")
		p.inspect("admin-nodes-invite")
		p.submit()
		p.see(".badge", p.say("Waiting for the new node", "Đang chờ nút mới"))
		p.inspect("admin-nodes")
		p.press("Cancel replacement", "Hủy thay thế")
		p.gone(".badge", p.say("Waiting for the new node", "Đang chờ nút mới"))
		p.press("Return to service: "+other, "Kết thúc bảo trì: "+other)
		p.gone("td .badge.warning", "")

		p.press("Add node", "Thêm nút")
		p.submit()
		p.see("dialog pre", "quorumail join ")
		p.submit()
		p.see("td", p.say("Store node", "Nút lưu trữ"))
		p.press("Add off-site replica", "Thêm nút bản sao từ xa")
		p.see("dialog", p.say("It does not vote", "không biểu quyết"))
		p.submit()
		p.see("dialog pre", "quorumail join ")
		p.submit()
		p.rowAction(other, "Remove", "Gỡ khỏi cụm")
		p.see("dialog", p.say("will have no redundancy", "không còn dự phòng"))
	})
}
