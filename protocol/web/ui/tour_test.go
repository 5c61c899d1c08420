package ui_test

import (
	"fmt"
	"strings"
	"testing"
)

// TestTourOfAllScreens opens every screen that the navigation links to, and the form of its main
// button. It uses English, on a phone and on a desktop screen; the scenarios use Vietnamese.
func TestTourOfAllScreens(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	shows := fillScreens(p)
	p.giveRole()

	p.open("settings")
	p.see(".settings nav a", "")
	p.tour(p.linksIn(".settings nav a, .sidebar > a:not([href$=settings])"), shows)

	p.visit("/admin/")
	p.see(".screen h1", "")
	p.tour(p.linksIn(".sidebar a"), shows)
	if len(shows) > 0 {
		t.Errorf("the navigation has no links to %v", shows)
	}
}

// fillScreens creates data that only the tour looks at. It returns a text for each such screen.
func fillScreens(p *page) map[string]string {
	domain := p.addDomain("tour")
	user, list := newNamedAccount(p.t, "An", "an%d@"+domain), "team@"+domain
	p.run("restriction", "set", user.address, "--internal-only")
	p.run("signature", "set", domain, "--text", "{name}")
	p.run("retention", "set", domain, "--days", "700", "--yes")
	p.run("account", "2fa", "require", domain)
	p.run("archive", "auditor", "set", p.address, "--domain", domain)
	p.administer("mailing-list.add", object{"address": list, "owners": []string{p.address}, "members": []string{user.address}}, nil)
	return map[string]string{"settings/lists": list, "mailing-lists": list, "restrictions": user.address,
		"signatures": domain, "retention": domain, "two-factor": domain, "archive": p.address}
}

// linksIn returns the places in this page that links lead to, including those in collapsed groups.
func (p *page) linksIn(selector string) []string {
	return strings.Fields(p.eval(fmt.Sprintf(`[...document.querySelectorAll(%q)].map(a => a.hash.slice(2)).join(' ')`, selector)).(string))
}

// tour inspects the places, and deletes each from shows once it has seen the text there.
func (p *page) tour(places []string, shows map[string]string) {
	for _, place := range places {
		p.step(place, func() {
			p.resize(false)
			p.goTo(place)
			link := fmt.Sprintf(`document.querySelector('nav a[href="#/%s"][aria-current=page]')`, place)
			p.wait(link + ".textContent.startsWith(rig.find('.screen h1').textContent)")
			p.see(".screen", shows[place])
			delete(shows, place)
			p.gone(".screen [aria-busy=true]", "")
			p.inspectLayout("desk")
			p.inspectMainForm(p.inspectLayout)

			p.resize(true)
			p.gone(".shell > .sidebar, .screen [aria-busy=true]", "")
			p.inspect("phone")
			p.inspectMainForm(p.inspect)
			// The overview's summary is no error of the screen: another test may have killed a node.
			if shown, _ := p.eval(element(".toast.error, .screen [role=alert]:not(.site-verdict strong)", "") + "?.textContent").(string); strings.TrimSpace(shown) != "" {
				p.t.Errorf("the screen shows an error: %s", shown)
			}
		})
	}
	p.resize(false)
}

// inspectMainForm inspects the dialog of the screen's main button, if it has one.
func (p *page) inspectMainForm(inspect func(name string)) {
	const mainButton = ".admin .screen button.primary:not([type=submit]):not(:disabled)"
	if p.eval("!!"+element(mainButton, "")) == true {
		p.click(mainButton, "")
		p.see("dialog", "")
		inspect("form")
		p.closeDialogs()
	}
}

// TestTourOnAPhone shows on a phone what the scenarios for the desktop layout open, and tries the
// gestures that only a phone has.
func TestTourOnAPhone(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglishOnPhone)
	for _, part := range []struct {
		name string
		tour func(*page)
	}{
		{"reading", readOnAPhone},
		{"list", arrangeOnAPhone},
		{"writing", writeOnAPhone},
		{"calendar", planOnAPhone},
	} {
		p.step(part.name, func() {
			p.useAccount(newAccount(p.t))
			part.tour(p)
		})
	}
}

func readOnAPhone(p *page) {
	p.fillOffice()
	p.open("")
	readConversation(p)
	openFilesAndSource(p)
	p.press("Back", "Quay lại")
	p.keys("?")
	p.see("dialog", "")
	p.inspect("shortcuts")
	p.closeDialogs()
	arrangeFolders(p)
	deleteMany(p)
	showRemoteImages(p)
	explainJunk(p)
}

func arrangeOnAPhone(p *page) {
	fillLongInbox(p)
	p.put("inbox", officeMail(hung, "Just in", "x"), "$seen")
	p.open("")
	turnOffAutoReply(p)
	changeDensity(p)
	swipeRows(p)
}

func writeOnAPhone(p *page) {
	friend := newAccount(p.t)
	p.put("sent", "To: Trần Văn Đức <"+friend.address+">, Dung <dung@elsewhere.test>\nSubject: by another program\n\nx\n")
	p.openToWrite("settings/writing", 600)
	writeSignature(p, p.address)
	p.closeToasts()
	p.goTo("")
	addressBySuggestion(p)
	p.insert("5 triệu")
	p.inComposer("Bold", "In đậm")
	p.pickFiles(p.fileNamed("a.txt"))
	p.see(".composer-files a[href]", "a.txt")
	p.inspect("composer")
	p.sendMessage()
	p.holds("sent", 2)
	p.inspect("undo")
	p.press("Undo", "Hoàn tác")
	p.see(".editor-text", "5 triệu")
	p.holds("sent", 1)
	p.inComposer("Minimize", "Thu nhỏ")
	p.inspect("minimized")
	p.click(".desk-tabs button", "Báo giá")
	p.inComposer("Save and close", "Lưu và đóng")
	p.gone(".composer", "")
}

func planOnAPhone(p *page) {
	p.openCalendar(tetWeek)
	p.dragInCalendar(p.atHour(1, 9.1), p.atHour(1, 10.4))
	p.fill(p.say("Title", "Tiêu đề"), "Giao ban")
	p.inspect("editor")
	if p.eval("rig.find('dialog [type=submit]').getBoundingClientRect().bottom > rig.find('dialog').getBoundingClientRect().bottom") == true {
		p.t.Error("the editor must be scrolled to show its buttons")
	}
	p.submit()
	p.see(".cal-event", "9:00 – 10:30")
	p.closeToasts()
	p.dragInCalendar(p.atHour(1, 9.5), p.atHour(1, 10.5))
	p.see(".cal-event", "10:00 – 11:30")
	p.closeToasts()
	p.dragInCalendar(p.atHour(1, 11.45), p.atHour(1, 12))
	p.hasEvents("30-01-29T10:00 PT2H Giao ban")
	p.see(".cal-event", "10:00 – 12:00")
	p.inspect("week")
	p.press("Agenda", "Lịch biểu")
	p.see(".cal-agenda", "Giao ban")
	p.inspect("agenda")
	crowdADay(p)
}
