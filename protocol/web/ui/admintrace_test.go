package ui_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/smtp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestTracePreviewAndStatistics(t *testing.T) {
	onlyLong(t)
	scenarioAlone(t, onPhone, func(p *page) {
		p.openAdmin("trace")
		p.step("trace", func() { findRejectedMail(p) })
		p.step("preview", func() { previewHostileMail(p) })
		p.step("statistics", func() { readCharts(p) })
		p.step("failover", func() { loseTheRejectingNode(p) })
		p.step("restart", func() {
			p.cluster.restartKilled(p.t)
			p.visit("/version")
			p.visit("/admin/#/trace/gone." + p.address)
			eventually(p.t, "the rejection of the restarted node", func() bool {
				p.press("Search", "Tìm")
				return p.eval("!!"+element("td", "550 5.1.1")) == true
			})
		})
	})
}

// offerRecipients has the serving node reject each recipient.
func (a *account) offerRecipients(from string, recipients ...string) {
	a.t.Helper()
	c, err := smtp.Dial(a.node().SMTP)
	must(a.t, err)
	defer c.Close()
	must(a.t, c.Hello("<b>mail</b>.elsewhere.test"))
	must(a.t, c.Mail(from))
	for _, to := range recipients {
		if c.Rcpt(to) == nil {
			a.t.Fatalf("%s was accepted", to)
		}
	}
}

func findRejectedMail(p *page) {
	rows := func(n int) { p.t.Helper(); p.wait(fmt.Sprint("document.querySelectorAll('tbody tr').length === ", n)) }
	sender := fmt.Sprintf("ketoan@doitac%d.test", p.serial)
	for i := range 24 {
		p.offerRecipients(sender, fmt.Sprint("old", i, ".", p.address))
	}
	p.deliver(sender, "Subject: Bao gia\n\nChao chi\n")
	p.offerRecipients(sender, "gone."+p.address, "someone@far.test")
	p.press("Search", "Tìm")
	p.see("td", p.say("Relay denied", "Không được phép chuyển tiếp"))
	p.inspect("recent")

	p.fill("Message-ID", strings.Split(sender, "@")[1])
	p.keys("\r")
	p.wait("location.hash.includes('doitac')")
	p.press("Next page", "Trang sau")
	rows(2)
	p.choose(p.say("Outcome", "Kết quả"), "delivered")
	rows(1)
	p.click("tbody tr", p.address)
	p.see("dialog .story", p.say("Delivered to the Inbox", "Đã giao vào Hộp thư đến"))
	p.inspect("story")
	p.press("Close", "Đóng")

	p.choose(p.say("Outcome", "Kết quả"), "rejected deferred")
	p.choose(p.say("Time", "Thời gian"), "1")
	p.fill(p.say("Recipient", "Người nhận"), "gone.")
	p.wait("document.querySelector('tbody tr:only-child')?.innerText.includes('gone.')")
	p.click("tbody tr", "")
	p.see("dialog", p.say("Unknown recipient", "Người nhận không tồn tại"))
	for _, fact := range []string{"550 5.1.1 No such mailbox here", "<b>mail</b>.elsewhere.test", "127.0.0.1", sender} {
		p.see("dialog dd", fact)
	}
	p.inspect("rejection")
	p.press("Close", "Đóng")
	p.prints("550 5.1.1 No such mailbox here", "trace", "gone."+p.address)
	p.prints("Relay access denied", "trace", "--outcome", "rejected", sender)
}

// previewLeftovers lists what could load, run or lead anywhere in the preview.
const previewLeftovers = `[...document.querySelector('dialog iframe').contentDocument.querySelectorAll('*'), ...document.querySelectorAll('dialog :is(a, img)')].filter(e =>
	e.matches('script, iframe, frame, object, embed, form, input, svg, math, link, meta, base, [href], [srcset], [background], [src]:not([src^="data:image/"])') ||
	e.getAttributeNames().some(name => name.startsWith('on'))).map(e => e.outerHTML).join('\n')`

// A script that ran, and a request that the browser had to block, would both show on the console, which fails the test.
func previewHostileMail(p *page) {
	for _, setting := range [][2]string{{"checks.attachments", "programs"}, {"checks.virus", "quarantine"}, {"checks.release", "recipient"}} {
		p.set(setting[0], setting[1])
	}
	var connections atomic.Int32
	tracker := httptest.NewUnstartedServer(http.NotFoundHandler())
	tracker.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
	tracker.Start()
	defer tracker.Close()
	quarantine := func(subject string, bodies ...string) {
		const part = "\n--b\nContent-Type: text/html; charset=utf-8\n\n"
		p.deliver("hoa@elsewhere.test", officeMail("Hoa <hoa@elsewhere.test>", subject, part+strings.Join(bodies, part)+
			"\n--b\nContent-Type: application/octet-stream; name=run.exe\n\nMZ\n--b--", "Content-Type: multipart/mixed; boundary=b"))
	}
	markup := "<img src=" + tracker.URL + " onerror=console.log(1)>"
	link := `<p>Kính gửi chị Mai,</p><p>Vui lòng <a href="` + tracker.URL + `/login">đăng nhập</a> để xem hóa đơn.</p>`
	quarantine("Prize "+markup, append(hostileBodies(p.t, tracker.URL), link)...)
	quarantine("Hóa đơn tháng 12", link)
	check := func(name string) {
		p.wait(fmt.Sprintf(`document.querySelector('dialog iframe[sandbox="allow-same-origin"]').contentDocument.body.textContent.includes(%q)`, "đăng nhập ["+tracker.URL+"/login]"))
		p.see("dialog li", "run.exe")
		if left := p.eval(previewLeftovers); left != "" {
			p.t.Errorf("not removed:\n%s", left)
		}
		p.inspect(name)
		p.press("Close", "Đóng")
	}

	p.goTo("quarantine")
	p.click("td a", markup)
	p.press("Preview", "Xem trước")
	check("admin")
	p.prints("quarantine.preview", "audit")

	p.visit("/#/quarantine")
	p.click(".quarantined:first-of-type button", p.say("Preview", "Xem trước"))
	check("user")
	p.click(".quarantined:last-of-type button", p.say("Preview", "Xem trước"))
	check("user-hostile")
	if n := connections.Load(); n != 0 {
		p.t.Errorf("the tracker heard from the preview %d times", n)
	}
	p.run("quarantine", "delete", "--recipient", p.address, "--yes")
}

func readCharts(p *page) {
	p.visit("/admin/#/statistics")
	p.wait("document.querySelectorAll('.chart').length === 6")
	p.wait("parseInt(document.querySelectorAll('.chart-legend b')[2].innerText) >= 26") // rejected
	p.see(".chart-legend li", p.cluster.Nodes[2].Name)
	p.inspect("day")

	p.choose(p.say("Time range", "Khoảng thời gian"), "month")
	p.wait("document.querySelector('.chart input')?.max === '29'")
	p.eval("document.querySelector('.chart input').focus()")
	p.keys(kb.Home)
	p.see(".chart:first-child .chart-legend b", p.say("No data", "Không có"))
	p.eval("document.documentElement.classList.add('dark')")
	p.press("Show as a table", "Xem dạng bảng")
	p.wait("document.querySelectorAll('.chart tbody tr').length === 30")
	p.inspect("month-dark")
	p.prints("RECEIVED", "statistics", "--range", "week")
}

func loseTheRejectingNode(p *page) {
	name := p.node().Name
	p.cluster.kill(p.t, int(p.at.Load()))
	p.goTo("trace")
	p.see(".notice.warning", name)
	p.inspect("incomplete")
}
