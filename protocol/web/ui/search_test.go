package ui_test

import (
	"os"
	"testing"

	"github.com/chromedp/chromedp/kb"

	mt "github.com/quorumail/quorumail/internal/mimetest"
)

func (p *page) searchFor(text string, rows ...string) {
	p.t.Helper()
	p.fill(p.say("Search mail", "Tìm kiếm thư"), text)
	p.keys(kb.Enter)
	p.lists(rows...)
}

func TestSearchOperators(t *testing.T) {
	onlyLong(t)
	contract, err := os.ReadFile("../../../internal/doctext/testdata/contract.pdf")
	must(t, err)
	scenario(t, onPhone, func(p *page) {
		p.put("inbox", "From: an@gmail.test\nSubject: Balance\nContent-Type: text/plain; charset=utf-8\n\nTài khoản có 5 triệu đồng\n")
		p.put("inbox", "From: Mai <le.mai@x.test>\nTo: "+p.address+"\nSubject: May invoice\nContent-Type: text/plain; charset=utf-8\n\nHóa đơn\n", "$label1")
		p.put("inbox", "From: le."+p.address+"\nSubject: Lease\n"+mt.Mixed(mt.Part(`application/octet-stream; name="kho_2026.pdf"`, string(contract))))
		p.put("archive", "From: "+p.address+"\nSubject: Invoice notes\n\nMay\n")
		p.open("")
		p.searchFor("hoa don", "May invoice")
		p.searchFor("from:mai", "Invoice notes", "Lease", "May invoice")
		p.searchFor("from:me", "Invoice notes")
		p.searchFor("subject:(invoice may)", "May invoice")
		p.searchFor(`xi mang "thuê kho"`, "Lease")
		p.searchFor("to:me", "May invoice")
		p.searchFor("filename:pdf OR subject:(balance OR notes -invoice)", "Lease", "Balance")
		p.searchFor(p.say("label:archive", `nhãn:"luu tru"`), "Invoice notes")
		p.searchFor("form:mai")
		p.see("[role=alert]", "from:")
		p.inspect("hint")
	})
}
