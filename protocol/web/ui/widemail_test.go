package ui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

const prose = `<p id="text">The quarterly figures are below. Please check the numbers of your department, and tell us by Friday if anything is wrong.</p>`

var wideTable = `<table border="1" cellpadding="6" style="border-collapse:collapse;width:1500px">` +
	strings.Repeat("<tr>"+strings.Repeat("<td>1,234,567.00</td>", 14)+"</tr>", 3) + "</table>"

// wideBodies are the ways in which mail is too wide, and the number of tables that must scroll.
var wideBodies = []struct {
	name, html string
	scrolling  int
}{
	{"table", prose + wideTable, 1},
	{"table in a layout", `<table width="900" cellpadding="20"><tr><td>` + prose + wideTable + `</td></tr></table>`, 1},
	{"media query", `<style>@media (max-width: 700px) { body[yahoo] .column { display: block; width: auto !important } }</style><body yahoo>
		<table width="100%"><tr><td class="column" style="width:400px">` + prose + `</td><td class="column" style="width:400px">Second</td></tr></table>`, 0},
	{"blocked images", `<center style="min-width:800px"><table style="width:800px" cellpadding="24" bgcolor="#f4f1ea"><tr><td>
		<img src="https://shop.test/a.png" width="752" height="200" alt="Banner">` + prose + `<table><tr>` +
		strings.Repeat(`<td><table style="width:250px"><tr><td><img src="https://shop.test/b.png" width="240" height="120" alt="Chair"><br>An office chair</td></tr></table></td>`, 3) +
		`</tr></table></td></tr></table></center>`, 0},
	{"long lines", `<table><tr><td>` + prose + `<a href="https://shop.test">https://shop.test/` + strings.Repeat("a1b2c3", 40) + `</a>
		<div style="white-space:nowrap">` + strings.Repeat("unbroken line ", 20) + `</div></td></tr></table>`, 0},
}

// fitsUnscaled is true once the open message is no wider than its frame, and nothing in it is scaled.
const fitsUnscaled = `rig.find('.message iframe[style]') && rig.mail().documentElement.scrollWidth <= rig.find('.message iframe').clientWidth &&
	[...rig.mail().querySelectorAll('*')].every(e => e.currentCSSZoom == 1)`

const tableFitsPaper = `(box => box.scrollWidth <= box.clientWidth + 2 && box.firstChild.style.zoom > 0)(
	document.querySelector('.paper').contentDocument.querySelector('section div').shadowRoot.querySelector('[data-scroll]'))`

func TestWideMailKeepsItsTextSize(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, onDesk)
	p.open("")
	showWideMail(p)
	p.resize(true)
	showWideMail(p)
	showRealMail(p)
}

func showWideMail(p *page) {
	for _, body := range wideBodies {
		p.showMessage(officeMail(hung, body.name, body.html))
		p.wait(fitsUnscaled)
		p.screenshot(body.name)
		const scrolling = "[...rig.mail().querySelectorAll('[data-scroll]')].filter(box => box.scrollWidth > box.clientWidth && box.clientWidth > 200).length"
		p.wait(fmt.Sprint(scrolling, " == ", body.scrolling))
		if body.name == "table" {
			p.keys("p", kb.ModifierCtrl)
			p.wait(tableFitsPaper)
		}
		if body.name == "media query" {
			p.wait("getComputedStyle(rig.mail().querySelector('.column')).display == 'block' && !rig.mail().querySelector('[data-fit]')")
		}
	}
}

// showMessage imports a message and opens it.
func (p *page) showMessage(message string) {
	p.t.Helper()
	p.goTo("mail/inbox")
	p.gone(".message", "")
	email := p.get("Email", object{"ids": []string{p.put("inbox", message, "$seen")}, "properties": []string{"threadId"}})[0]
	p.goTo(fmt.Sprint("mail/inbox/", email["threadId"]))
}

// showRealMail checks the messages of the corpus that have tables, if there is a corpus.
func showRealMail(p *page) {
	files, err := filepath.Glob(filepath.Join(os.Getenv("QUORUMAIL_CORPUS"), "eml", "*.eml"))
	must(p.t, err)
	for _, file := range files {
		message, err := os.ReadFile(file)
		must(p.t, err)
		if strings.Contains(strings.ToLower(string(message)), "<table") {
			p.showMessage(string(message))
			p.wait(fitsUnscaled)
			p.screenshot(filepath.Base(file))
		}
	}
}
