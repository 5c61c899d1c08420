package ui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

func (a *account) importNumbered(count int) {
	var mbox []byte
	for i := range count {
		date := time.Date(2024, 1, 1, 0, i, 0, 0, time.UTC).Format(time.ANSIC)
		mbox = fmt.Appendf(mbox, "From x@x.test %s\nFrom: %s\nSubject: Order %d.\nMessage-ID: <%[3]d@x.test>\n\nThank you.\n\n", date, hung, i)
	}
	dir := a.t.TempDir()
	must(a.t, os.WriteFile(filepath.Join(dir, "Inbox"), mbox, 0o600))
	a.run("import", "mbox", dir, a.address)
}

// scrollFrames scrolls by 40 pixels a frame, and gives the median and the 95th percentile of the frames' times.
const scrollFrames = `(async () => {
	const list = rig.find('.threads'), times = [];
	for (let last = performance.now(); times.length < 200; last = performance.now()) {
		list.scrollTop += 40;
		await new Promise(requestAnimationFrame);
		times.push(Math.round(performance.now() - last));
	}
	times.sort((a, b) => a - b);
	return [times[100], times[190]];
})()`

func TestLargeFolder(t *testing.T) {
	onlyLong(t)
	count := 2_000
	if soak {
		count = 50_000
	}
	p := parallelPage(t, inEnglish)
	p.importNumbered(count)
	p.open("")
	p.see(".thread", fmt.Sprintf("Order %d.", count-1))
	t.Logf("%d messages: rows after %.0f ms; ms a frame while scrolling: %v", count, p.eval("performance.now()"), p.eval(scrollFrames))

	p.keys("j" + kb.End)
	p.see(".thread a:focus", "Order 0.")
	p.wait("document.querySelectorAll('.thread').length < 30")

	place := p.eval("document.activeElement.getBoundingClientRect().y")
	p.put("inbox", officeMail(hung, "One more", "It must not shift the rows."))
	p.see(fmt.Sprintf(".thread[aria-posinset='%d'] a:focus", count+1), "Order 0.")
	p.wait(fmt.Sprint("document.activeElement.getBoundingClientRect().y == ", place))

	p.midwayAfter(func() {
		p.keys("*axe") // all, but for this one, into the archive
		p.see(".toast", "")
	})
	p.holds("archive", count)
	p.lists("Order 0.")
	p.keys("z")
	p.holds("inbox", count+1)
	p.holds("archive", 0)
}
