package ui_test

import (
	"io"
	"net/http"
	"net/http/httptest"
)

// servePingingRspamd starts an rspamd that answers only pings, and returns its address.
func servePingingRspamd() string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "pong\r\n") }))
	atExit = append(atExit, server.Close)
	return server.Listener.Addr().String()
}

// protectFromSpam is a step of TestAdministratorsDay.
func protectFromSpam(p *page) {
	p.resetLater("spam.block_lists")
	p.resetLater("filtering.rspamd")
	publishInDNS(p.t, "2.0.0.127.psbl.surriel.com. A 127.0.0.2\n1.0.0.127.zen.spamhaus.org. A 127.255.255.254\n")
	p.run("set", "spam.block_lists", "own.test*5", "--force")
	missed := p.put("inbox", "From: seller@offers.test\nSubject: Offer\n\nBuy cheap watches today.\n")
	p.call("Email/set", object{"update": object{missed: object{"mailboxIds": object{p.mailbox("junk")["id"].(string): true}}}})
	defer p.run("spam", "forget", p.address, "--yes")
	eventually(p.t, "the move to be learned", func() bool { // sooner than the screen would refresh
		return p.spamStatus().Waiting == 0
	})
	p.goTo("spam")
	p.see(".corrections tbody th", p.say("This week", "Tuần này"))
	p.wait("document.querySelector('.corrections .missed').offsetWidth > 0")
	p.see(".spam-items li", p.say("Not working", "Không hoạt động"))
	p.see("[data-list=psbl]", p.say("Free for anyone", "Miễn phí cho mọi người"))
	p.screenshot("summary")

	p.click("label", "Spamhaus ZEN")
	p.see("[data-list=spamhaus-zen] .error", p.say("refused the query", "từ chối truy vấn"))
	p.gone("[data-list=spamhaus-zen] :checked", "")
	p.click("label", "PSBL")
	p.see(".facts", "PSBL")
	p.see(".spam-protected", "")
	p.prints("own.test*5, psbl.surriel.com", "set", "spam.block_lists")
	p.inspect("lists")
	p.click("label", "PSBL")
	p.gone(".facts", "PSBL")

	p.press("Learn from existing mail", "Học từ thư hiện có")
	p.click("dialog label", p.say("All accounts", "Tất cả tài khoản"))
	p.fill(p.say("Accounts", "Tài khoản"), "nobody@example.test")
	p.refused("nobody@example.test", "nobody@example.test")
	p.fill(p.say("Accounts", "Tài khoản"), p.address)
	p.screenshot("learn")
	p.submit()
	p.see(".toast", p.say("Queued for training", "Đã đưa vào hàng đợi huấn luyện"))

	p.eval("document.querySelectorAll('.toast .icon-button').forEach(close => close.click())")
	p.press("Use rspamd", "Dùng rspamd")
	p.see("dialog", p.say("Every node", "Mọi nút"))
	p.submit()
	p.see(".facts", "rspamd")
	p.screenshot("scanners")
}
