package ui_test

import (
	"bytes"
	"flag"
	"fmt"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

var manualImages = flag.String("images", "", "write the screenshots for the manual to this directory")

// TestScreenshots shows the screens that the manual has pictures of. With -images it saves them;
// run it alone then, because it also removes the domain that the other tests use.
func TestScreenshots(t *testing.T) {
	onlyLong(t)
	desk, phone := parallelPage(t, inEnglish), newPage(t, inEnglishOnPhone)
	user := exampleOffice(desk)
	desk.account, phone.account = user, user
	fillExampleInbox(user)
	if *manualImages != "" {
		makeHealthy(desk)
	}

	phone.open("")
	phone.see(".thread", "Office chairs")
	phone.saveImage("webmail-phone")

	desk.open("")
	desk.click(".thread a", "Office chairs")
	desk.wait("rig.mail('signed quote')")
	desk.see(".message-files a", "Quote")
	desk.gone(".thread.unread", "Office chairs")
	desk.saveImage("webmail")

	// The overview is cut off above its DNS card, because loopback nodes have no public records.
	desk.cdp("Emulation.setDeviceMetricsOverride", object{"width": 1360, "height": 740, "deviceScaleFactor": 1, "mobile": false})
	desk.openAdmin("accounts")
	desk.see("td", user.address)
	desk.saveImage("admin-accounts")

	desk.goTo("overview")
	desk.see(".machines", "Leader")
	if *manualImages != "" {
		desk.press("Run health checks", "")
		desk.see(".toast", "")
		desk.see(".site-verdict.tone-good", "")
		desk.closeToasts()
	}
	desk.saveImage("admin-overview")
}

// exampleOffice creates the accounts of example.org and returns the first.
func exampleOffice(p *page) *account {
	p.run("domain", "add", "example.org")
	addressOf := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, " ", ".")) + "@example.org" }
	names := []string{"Anna Nguyen", "Ben Carter", "Chloe Martin", "David Kim", "Elena Rossi", "Farid Haddad",
		"Grace Okafor", "Linh Tran", "Tom Becker"}
	for i, name := range names {
		p.administer("account.add", object{"address": addressOf(name), "name": name,
			"quota_bytes": []int64{10, 5, 5}[i%3] << 30, "password": password}, nil)
	}
	p.run("account", "set", addressOf("Tom Becker"), "--suspended")
	return p.logIn(addressOf(names[0]))
}

const quoteParts = `--m
Content-Type: text/html

<p>Hi Anna,</p>
<p>Good news: we can offer <b>8% off</b> for all 40 chairs. The signed quote is attached.</p>
<p>If you confirm by Friday, we will deliver and assemble them next week.</p>
<p>Best regards,<br>Sarah Miller<br>Harbor Furniture</p>
--m
Content-Type: application/pdf
Content-Disposition: attachment; filename="Quote 2041.pdf"

QUOTE
--m--`

func fillExampleInbox(a *account) {
	for _, name := range []string{"Customers", "Invoices", "Projects"} {
		a.call("Mailbox/set", object{"create": object{"m": object{"name": name, "isSubscribed": true}}})
	}
	const sarah, me = "Sarah Miller <sarah@harbor.example>", "Anna Nguyen <anna.nguyen@example.org>"
	quote := strings.Replace(quoteParts, "QUOTE", strings.Repeat("a line of the quote\n", 4000), 1)
	messages := []struct{ mailbox, from, subject, body, keywords, header string }{
		{"inbox", "Farid Haddad <farid.haddad@example.org>", "Network maintenance on Saturday", "The office Wi-Fi will be down from 8 to 10.", "$seen", ""},
		{"inbox", "Elena Rossi <elena.rossi@example.org>", "Notes from the planning meeting", "Here are the decisions and who follows up on each.", "$seen", ""},
		{"inbox", "Northwind Travel <booking@northwind.example>", "Your trip to Da Nang", "Your flight and hotel are confirmed.", "$seen $flagged", ""},
		{"inbox", "David Kim <david.kim@example.org>", "Website draft", "The new home page is ready for your review.", "$seen", ""},
		{"inbox", sarah, "Office chairs", "Thank you for your inquiry. Our list price is $180 per chair.", "$seen", "Message-ID: <1@harbor.example>\n"},
		{"sent", me, "Re: Office chairs", "Could you offer a discount if we order 40?", "$seen", "Message-ID: <2@example.org>\nReferences: <1@harbor.example>\n"},
		{"inbox", "Grace Okafor <grace.okafor@example.org>", "Expense reports due Friday", "Please submit your receipts by the end of the week.", "$seen $flagged", ""},
		{"inbox", "Ben Carter <ben.carter@example.org>", "Welcome lunch for Chloe", "Does Thursday at noon work for everyone?", "", ""},
		{"inbox", "Linh Tran <linh.tran@example.org>", "Budget for next quarter", "I have updated the forecast with the latest figures.", "", ""},
		{"inbox", sarah, "Re: Office chairs", quote, "", "References: <1@harbor.example> <2@example.org>\nContent-Type: multipart/mixed; boundary=m\n"},
	}
	for i, m := range messages {
		age := len(messages) - i
		date := time.Now().Add(-time.Duration(age*age) * 47 * time.Minute).Format(time.RFC1123Z)
		to := me
		if m.from == me {
			to = sarah
		}
		a.put(m.mailbox, fmt.Sprintf("Received: by mail.example.org; %s\nDate: %[1]s\nFrom: %s\nTo: %s\nSubject: %s\n%s\n%s\n",
			date, m.from, to, m.subject, m.header, m.body), strings.Fields(m.keywords)...)
	}
}

// makeHealthy leaves only example.org, makes a backup, and ignores findings that need a real network.
func makeHealthy(p *page) {
	for _, name := range []string{"an", "binh", "mai1", "mai2"} {
		p.run("account", "remove", name+"@example.test", "--yes")
	}
	p.run("domain", "remove", "example.test", "--yes")
	p.run("dkim", "create", "example.org")
	p.run("set", "health.ignore", "disk.filling, dns, postmaster, setup")
	dir, err := os.MkdirTemp("", "backup") // shorter than the name of t.TempDir, which would be shown
	must(p.t, err)
	p.t.Cleanup(func() { os.RemoveAll(dir) })
	p.run("backup", dir)
	p.run("backup", "verify", dir)
}

// saveImage writes a screenshot for the manual, if -images asks for it.
func (p *page) saveImage(name string) {
	if *manualImages == "" {
		return
	}
	p.wait("!document.querySelector('.pending')")
	p.eval("document.activeElement.blur(), new Promise(drawn => requestAnimationFrame(() => requestAnimationFrame(drawn)))")
	raw, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	must(p.t, err)
	picture, err := png.Decode(bytes.NewReader(raw))
	must(p.t, err)
	var small bytes.Buffer
	must(p.t, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&small, picture))
	must(p.t, os.MkdirAll(*manualImages, 0o755))
	must(p.t, os.WriteFile(filepath.Join(*manualImages, name+".png"), small.Bytes(), 0o644))
}
