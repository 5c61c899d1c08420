package ui_test

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestAdminMigratesAndWatchesMail(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.openAdmin("migration")
		p.step("migration", func() { migrate(p) })
		p.step("forwarding", func() { endForwarding(p) })
		p.step("reports", func() { readReports(p) })
	})
}

// stallingProxy leads to the IMAP port of a node that is not the leader, or leaves new clients waiting.
type stallingProxy struct {
	address string
	stalls  atomic.Bool
	stalled atomic.Int32
}

func startStallingProxy(p *page) *stallingProxy {
	p.nearMidway() // the migration pins this node's certificate, so no earlier kill may hit it
	target := p.cluster.Nodes[(p.cluster.leader(p.t)+1)%len(p.cluster.Nodes)].IMAP
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(p.t, err)
	p.t.Cleanup(func() { listener.Close() })
	proxy := &stallingProxy{address: listener.Addr().String()}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go proxy.serve(client, target)
		}
	}()
	return proxy
}

func (s *stallingProxy) serve(client net.Conn, target string) {
	defer client.Close()
	if s.stalls.Load() {
		s.stalled.Add(1)
		io.Copy(io.Discard, client)
		return
	}
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	go io.Copy(client, server)
	io.Copy(server, client)
}

// migrate uses another account of the cluster as the old server.
func migrate(p *page) {
	old, moved, locked := newAccount(p.t), newAccount(p.t), newAccount(p.t)
	server := startStallingProxy(p)
	old.put("inbox", "From: x@example.net\nSubject: before\n\nold\n")
	password := p.say("Password on the old server", "Mật khẩu trên máy chủ cũ")
	p.press("New migration", "Di chuyển mới")
	p.fill(p.say("Old server", "Máy chủ cũ"), server.address)
	p.choose(p.say("Encryption", "Mã hóa"), "starttls")
	p.fill(p.say("Account on this server", "Tài khoản trên máy chủ này"), moved.address)
	p.fill(p.say("User name on the old server", "Tên đăng nhập trên máy chủ cũ"), old.address)
	p.fill(password, old.password)
	p.press("Test connection", "Thử kết nối")
	p.see("dialog dt", "SHA-256")
	p.submit()
	p.see("dialog [role=status]", p.say("messages: 1.", "số thư: 1."))
	p.inspect("migration-form")

	p.press("A list of accounts", "Danh sách tài khoản")
	p.chooseFile("files", "address;password\nnobody@example.test;x\n")
	p.refused("line 2 of the list", "dòng 2 của danh sách")
	p.chooseFile("files", fmt.Sprintf("address;user;password\n%s;%s;%s\n%s;;wrong\n", moved.address, old.address, old.password, locked.address))
	p.submit()
	p.do(chromedp.Reload())
	p.see("td", p.say("1 of 1 messages", "1 trong số 1 thư"))
	p.see("td", p.say("The old server rejected the login", "Máy chủ cũ từ chối đăng nhập"))
	p.inspect("migrations")
	moved.holds("inbox", 1)

	old.put("inbox", "From: x@example.net\nSubject: after\n\nnew\n")
	server.stalls.Store(true)
	p.rowAction(moved.address, "Final sync", "Đồng bộ lần cuối")
	p.submit()
	p.see("td .badge", p.say("Copying", "Đang chép"))
	p.rowAction(moved.address, "Stop", "Dừng")
	p.see("td .badge", p.say("Stopped", "Đã dừng"))
	p.midwayAfter(func() {
		before := server.stalled.Load()
		p.rowAction(moved.address, "Retry", "Thử lại")
		eventually(p.t, "the run to connect", func() bool { return server.stalled.Load() > before })
		server.stalls.Store(false)
	})
	p.see("td .badge", p.say("Finished", "Hoàn tất"))
	moved.holds("inbox", 2)
	p.prints("finished 2/2", "import", "status")
	p.press("Remove finished", "Xóa tác vụ đã hoàn tất")
	p.gone("td", moved.address)
	p.rowAction(locked.address, "Remove", "Xóa")
	p.submit()
	p.see("main", p.say("No migrations yet", "Chưa có tác vụ di chuyển nào"))
}

func endForwarding(p *page) {
	user := newAccount(p.t)
	p.run("forward", "set", user.address, "home@outside.test", p.address)
	p.goTo("accounts/" + user.address)
	p.closeToasts()
	p.press("Add script", "Thêm tập lệnh")
	p.fill(p.say("Name", "Tên"), "lọc")
	script := p.say("Sieve script", "Tập lệnh Sieve")
	p.fill(script, "redirect;")
	p.click("dialog [type=submit]", "")
	p.see("dialog .error", "")
	p.fill(script, `redirect "spy@outside.test"; # chuyển`)
	p.inspect("script")
	p.submit()
	p.see("td .badge", p.say("Forwards mail", "Có chuyển tiếp"))

	p.goTo("forwarding")
	p.see("td", "spy@outside.test")
	p.gone("td + td", p.address)
	p.inspect("forwarding")
	p.rowAction(user.address+" → home@outside.test", "Stop forwarding", "Ngừng chuyển tiếp")
	p.submit()
	p.gone("td", "home@outside.test")
	p.prints(p.address, "forward", "show", user.address)
	p.rowAction(user.address+" → spy@outside.test", "Edit script", "Sửa tập lệnh")
	p.wait("document.querySelector('dialog textarea').value.includes('# chuyển')")
	p.fill(script, "keep;")
	p.submit()
	p.gone("td", "spy@outside.test")

	p.goTo("accounts/" + user.address)
	p.rowAction("lọc", "Turn off", "Tắt")
	p.see("td .badge", p.say("Off", "Đang tắt"))
	p.rowAction("lọc", "Remove", "Xóa")
	p.submit()
	p.see("main", p.say("has no filters", "không có bộ lọc nào"))
	p.run("account", "remove", user.address, "--yes")
}

const dmarcReport = `<feedback><report_metadata><org_name>big.test</org_name><report_id>%s</report_id>
<date_range><begin>%d</begin><end>%d</end></date_range></report_metadata><policy_published><domain>%s</domain><p>none</p></policy_published>
<record><row><source_ip>192.0.2.25</source_ip><count>412</count>
<policy_evaluated><disposition>none</disposition><dkim>pass</dkim><spf>pass</spf></policy_evaluated></row></record>
<record><row><source_ip>203.0.113.66</source_ip><count>9</count>
<policy_evaluated><disposition>quarantine</disposition><dkim>fail</dkim><spf>fail</spf></policy_evaluated></row></record></feedback>`

const tlsReport = `{"organization-name": "big.test", "report-id": %q, "date-range": {"start-datetime": %q, "end-datetime": %q},
"policies": [{"policy": {"policy-type": "sts", "policy-domain": %q}, "summary": {"total-successful-session-count": 50, "total-failure-session-count": 2},
"failure-details": [{"result-type": "certificate-expired", "receiving-mx-hostname": "n1.example.test", "failed-session-count": 2}]}]}`

func readReports(p *page) {
	collector := newAccount(p.t)
	collector.set("reports.addresses", collector.address)
	domain, begin, end := fmt.Sprintf("news%d.example.test", p.serial), time.Now().Add(-25*time.Hour), time.Now().Add(-time.Hour)
	p.run("domain", "add", domain)
	defer p.run("domain", "remove", domain, "--yes")
	for kind, report := range map[string]string{
		"text/xml":                fmt.Sprintf(dmarcReport, domain, begin.Unix(), end.Unix(), domain),
		"application/tlsrpt+json": fmt.Sprintf(tlsReport, domain, begin.Format(time.RFC3339), end.Format(time.RFC3339), domain),
	} {
		collector.deliver("reports@big.test", strings.ReplaceAll("From: reports@big.test\nSubject: Report domain: "+domain+"\nContent-Type: "+kind+"\n\n"+report+"\n", "\n", "\r\n"))
	}
	collector.holds("inbox", 2)
	p.goTo("reports")
	p.choose(p.say("Domain", "Tên miền"), domain)
	p.see("main", p.say("412 of 421 messages passed", "412 trong số 421 thư đạt"))
	p.see("tr:first-child", p.say("it is a forger", "kẻ giả mạo"))
	p.see("td", p.say("The certificate had expired", "Chứng chỉ đã hết hạn"))
	p.inspect("reports")
}
