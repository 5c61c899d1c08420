package ui_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestReading(t *testing.T) {
	scenario(t, onDesk, func(p *page) {
		p.fillOffice()
		p.open("")
		p.lists("Báo giá", "Lịch nghỉ", "Hóa đơn", "Shipping")
		p.inspect("inbox")
		readConversation(p)
		p.midway()
		openFilesAndSource(p)
		printConversation(p)
		getNews(p)
		searchMail(p)
		showRemoteImages(p)
		readInTheDark(p)
	})
}

func readConversation(p *page) {
	p.click(".thread a", p.say("Hùng, me", "Hùng, tôi"))
	p.see(".message:nth-of-type(1)", p.say("Archive", "Lưu trữ"))
	p.see(".message:nth-of-type(2)", "Anh giảm thêm")
	p.wait(`rig.mail('chiết khấu').querySelector('img[src^="blob:"]').naturalWidth == 240`)
	p.wait(`!rig.mail('chiết khấu').querySelector('blockquote').checkVisibility()`)
	p.wait(`rig.find('.message iframe').clientHeight >= rig.mail().documentElement.scrollHeight`)
	p.unreadIn("inbox", 1)
	p.inspect("conversation")
}

func openFilesAndSource(p *page) {
	p.wait(`document.querySelectorAll('.message-files a').length == 2`)
	p.wait(`fetch(rig.find('a[download]', 'Hợp đồng.pdf').href).then(r => r.text()).then(text => text == 'signed')`)
	p.click(".message-files a", ".eml")
	p.wait(`rig.find('dialog iframe').contentDocument.body.innerText.includes('Forty desks')`)
	p.press("Close", "Đóng")
	p.press("Message options", "Tùy chọn cho thư này")
	p.inspect("menu")
	p.press("Show original", "Xem thư gốc")
	p.see("pre", "Message-ID: <3@songhong.test>")
	p.press("Close", "Đóng")
}

func printConversation(p *page) {
	p.eval(`document.addEventListener('load', ({target}) => target.matches('.paper') && target.contentWindow.addEventListener('beforeprint', () => {
		window.printed = [...target.contentDocument.querySelectorAll('section div')].map(host => host.shadowRoot.querySelector('body').textContent).join()
	}), true)`)
	p.press("More actions", "Thao tác khác")
	p.press("Print", "In")
	p.wait(`/40 bộ.*giảm thêm.*chiết khấu/s.test(printed)`)
	p.eval(`document.querySelector('.paper').style = 'visibility: visible; right: 0; width: 100%; height: 100%; background: white'`)
	p.screenshot("paper")
	p.eval(`document.querySelector('.paper').style = ''`)
}

func getNews(p *page) {
	p.deliver("hung@songhong.test", officeMail(hung, "Re: Báo giá bàn ghế văn phòng", "Mai em giao hàng.", "Message-ID: <4@songhong.test>", "References: <3@songhong.test>"))
	p.wait(`rig.mail('Mai em giao hàng')`)
	p.press("Back", "Quay lại")
	p.put("inbox", officeMail("an@congty.test", "Họp giao ban", "9 giờ"))
	p.see(".thread.unread", "Họp giao ban")
	p.wait(`document.title.startsWith('(2)')`)
}

func searchMail(p *page) {
	search := p.searchFor
	search("da nang", "<b>nhé</b>")
	p.see("mark", "Nẵng")
	p.inspect("search")
	search("từ: hung has:attachment", "Báo giá")
	search(`(is:starred OR from:sarah OR tet) -subject:"nghi tet"`, "Hóa đơn", "Shipping")
	if !long {
		return
	}
	search("in:sent newer_than:2d after:31/1/2020 smaller:1,5M", "Báo giá")
	search("before:31/2/2026")
	p.see("[role=alert]", "31/2/2026")
	p.put("trash", officeMail(hung, "Bản cũ", "xoài"))
	search("xoai")
	p.press("Include Junk and Trash", "Tìm cả trong")
	p.lists("Bản cũ")
}

const newsletter = `<style>h1 { color: #111 !important }</style><body bgcolor="#f4f1ea"><table width="600" align="center" cellpadding="24" style="background:#fff">
<tr><td><img src="%[1]s/banner.png" width="240" height="60" alt="Cà phê Ban Mê"><h1>Mùa cà phê mới</h1>
<p style="color:#444">Những mẻ rang đầu tiên đã về. <a href="mailto:shop@banme.test" style="color:#00e">Viết cho chúng tôi</a>.</p>
<p style="background:#ffe9a8;padding:12px">Giảm giá đến hết tháng.</p><a href="%[1]s/shop" style="background:#b3401e;color:#fff;padding:10px 20px">Đặt hàng</a>
<img src="%[1]s/opened.gif" width="1" height="1"></td></tr></table>`

func showRemoteImages(p *page) {
	var requests atomic.Int32
	shop := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if r.URL.Path != "/banner.png" || !strings.Contains(r.UserAgent(), "image proxy") {
			p.t.Errorf("%s was asked for by %s", r.URL, r.UserAgent())
		}
		w.Write(banner())
	}))
	defer shop.Close()
	p.allowImagesFrom(shop)
	p.put("inbox", officeMail("Cà phê Ban Mê <shop@banme.test>", "Bản tin", fmt.Sprintf(newsletter, shop.URL)))
	p.goTo("mail/inbox")
	p.click(".thread a", "Bản tin")
	p.wait(`rig.mail('Mùa cà phê').documentElement.scrollWidth <= rig.find('.message iframe').clientWidth`)
	p.inspect("blocked")
	if requests.Load() != 0 {
		p.t.Error("an image was fetched before the user asked for it")
	}
	p.press("Show images", "Hiện hình ảnh")
	p.wait(`rig.mail().querySelector('img[src^="blob:"]').naturalWidth == 240`)
}

func readInTheDark(p *page) {
	green := func(selector, property string) string {
		return fmt.Sprintf(`getComputedStyle(rig.mail().querySelector(%q)).%s.split(',')[1]`, selector, property)
	}
	p.goTo("settings/general")
	p.choose(p.say("Theme", "Giao diện"), "dark")
	p.inspect("settings")
	p.eval("history.back()")
	p.wait(green("table", "backgroundColor") + " < 50 && " + green("h1", "color") + " > 200")
	p.inspect("dark")
	p.press("Message options", "Tùy chọn cho thư này")
	p.press("Show original colors", "Xem với màu gốc")
	p.wait(green("table", "backgroundColor") + " == 255")
}
