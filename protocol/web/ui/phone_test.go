package ui_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/emersion/go-imap/v2/imapclient"
)

// scanScreen reads a QR code off the screen, as a camera does.
func (p *page) scanScreen() string {
	p.t.Helper()
	if _, err := exec.LookPath("zbarimg"); err != nil {
		p.t.Skip(err)
	}
	var text []byte
	path := filepath.Join(p.t.TempDir(), "screen.png")
	eventually(p.t, "a code on the screen", func() bool {
		picture, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
		must(p.t, err)
		must(p.t, os.WriteFile(path, picture, 0o600))
		text, err = exec.Command("zbarimg", "--nodbus", "--raw", "-Sdisable", "-Sqrcode.enable", path).Output()
		return err == nil
	})
	return strings.TrimSpace(string(text))
}

func TestSetUpMyPhone(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.open("settings/phone")
		p.fill(p.say("Device name", "Tên thiết bị"), "iPhone của Mai")
		p.inspect("settings")
		p.nearMidway()
		p.press("Show QR code", "Hiện mã QR")
		p.givePasswordAgain()
		p.see(".security-secret", "")
		link := strings.TrimPrefix(p.scanScreen(), p.proxy.url) + p.say("&lang=en", "&lang=vi")
		p.inspect("code")
		p.choose(p.say("Scan with", "Quét bằng"), "thunderbirdCode")
		eventually(p.t, "Thunderbird's code", func() bool { return strings.Contains(p.scanScreen(), p.address) })
		answers := func(status int) func() bool {
			return func() bool {
				res, err := p.cluster.client.Get(p.proxy.url + link)
				return err == nil && res.Body.Close() == nil && res.StatusCode == status
			}
		}

		p.midway()
		eventually(p.t, "the link at another node", answers(200))
		p.visit(link)
		p.see("a", p.say("Download the profile", "Tải hồ sơ"))
		p.inspect("scanned")
		phone, err := imapclient.DialInsecure(p.node().IMAP, nil)
		must(p.t, err)
		defer phone.Close()
		must(p.t, phone.Login(p.address, p.eval("document.querySelector('code').innerText").(string)).Wait())

		p.visit("/#/settings/security")
		p.click("li button", "iPhone của Mai")
		p.click("dialog button.danger", "")
		eventually(p.t, "the link ends with its password", answers(410))

		p.visit(p.say("/setup?lang=en", "/setup?lang=vi"))
		p.click("#address", "")
		p.keys(p.address + "\r")
		p.see("dd", p.address)
		p.inspect("public")
	})
}
