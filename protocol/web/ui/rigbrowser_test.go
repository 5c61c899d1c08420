package ui_test

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

//go:embed testdata/rig.js
var rigScript string

var sharedBrowser = sync.OnceValues(func() (context.Context, error) {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"), chromedp.DisableGPU, chromedp.IgnoreCertErrors,
		chromedp.StartTimeout(10*time.Minute), // for what hangs: from a busy disk Chromium takes long to start
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("blink-settings", "primaryHoverType=2,availableHoverTypes=2"), // as with a mouse
		// Each window would start a process for an address bar that nobody sees, which costs more than a test.
		chromedp.Flag("disable-features", "Translate,InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,"+
			"WebUIReloadButton,SpareRendererForSitePerProcess"),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"))
	allocator, endAllocator := chromedp.NewExecAllocator(context.Background(), options...)
	browser, endBrowser := chromedp.NewContext(allocator)
	atExit = append(atExit, endAllocator, endBrowser)
	return browser, chromedp.Do(browser)
})

// whileParsing is what Chromium says of <base> and <body onload> even in the inert document in which DOMPurify removes them.
var whileParsing = regexp.MustCompile(`^(Executing inline event handler|Setting the document's base URI)`)

// variant is one way in which a feature is tried.
type variant struct {
	language        string
	phone, failover bool
	latency         time.Duration
}

// page is a tab with cookies of its own, and a new account.
type page struct {
	*account
	variant
	ctx context.Context // of the tab, as chromedp wants it
}

// eachVariant tries a feature in Vietnamese on a desk; the long form adds English on a phone with some latency,
// and in both kills the leader at page.midway.
func eachVariant(t *testing.T, test func(p *page)) {
	t.Run("vi-desk", func(t *testing.T) { test(newPage(t, variant{language: "vi", failover: long})) })
	if long {
		t.Run("en-phone", func(t *testing.T) {
			test(newPage(t, variant{language: "en", phone: true, failover: true, latency: smallLatency}))
		})
	}
}

// onlyLong skips a test in the short form.
func onlyLong(t *testing.T) {
	if !long {
		t.Skip("runs with QUORUMAIL_LONG=1")
	}
}

// newPage opens an empty tab. An error on its console fails the test.
func newPage(t *testing.T, v variant) *page {
	if _, err := exec.LookPath("chromium"); err != nil || testing.Short() {
		t.Skip("needs chromium on PATH, and no -short")
	}
	browser, err := sharedBrowser()
	must(t, err)
	p := &page{account: newAccount(t), variant: v}
	ctx, closeTab := chromedp.NewContext(browser, chromedp.WithNewBrowserContext())
	p.ctx = ctx
	console := chromedp.Console(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for m := range console {
			// Requests that fail are part of the game.
			if m.IsException() || m.Type == "error" && m.Source != "network" && !whileParsing.MatchString(m.Text) || m.Type == chromedp.ConsoleLog {
				t.Errorf("on the console: %s", m)
			}
		}
	})
	t.Cleanup(func() {
		defer watcher.Wait()
		defer closeTab()
		if t.Failed() {
			t.Logf("the page says:\n%.2000s", p.eval("document.body.innerText"))
			p.screenshot("failed")
		}
	})
	p.emulate()
	p.setLatency(v.latency)
	if v.failover {
		p.cluster.serveFromLeader(t)
	}
	return p
}

func (p *page) emulate() {
	screen := object{"width": 1360, "height": 820, "deviceScaleFactor": 1, "mobile": p.phone}
	if p.phone {
		screen["width"], screen["height"] = 375, 740
		p.cdp("Emulation.setTouchEmulationEnabled", object{"enabled": true})
	}
	p.cdp("Emulation.setDeviceMetricsOverride", screen)
	p.cdp("Emulation.setFocusEmulationEnabled", object{"enabled": true})
	p.cdp("Emulation.setUserAgentOverride", object{"userAgent": p.eval("navigator.userAgent"), "acceptLanguage": p.say("en-GB", "vi-VN")})
	p.cdp("Page.addScriptToEvaluateOnNewDocument", object{"source": rigScript})
}

// say chooses the words of the page's language.
func (p *page) say(english, vietnamese string) string {
	if p.language == "vi" {
		return vietnamese
	}
	return english
}

// visit loads a path such as "/#/settings" without logging in.
func (p *page) visit(path string) {
	p.t.Helper()
	p.do(chromedp.Navigate(p.cluster.url + path))
}

// open logs in past the form, and loads the page at a place such as "settings/general"; "" is the inbox.
func (p *page) open(place string) {
	p.t.Helper()
	p.takeCookie()
	p.visit("/#/" + place)
	p.see("main", "")
}

// takeCookie logs in past the form.
func (p *page) takeCookie() {
	p.t.Helper()
	p.visit("/version")
	p.wait(fmt.Sprintf("fetch('/auth/login', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: %s}).then(r => r.ok)",
		js(js(object{"address": p.address, "password": p.password}))))
}

// midway is where the leader, which serves the page, is killed, if the variant wants that.
func (p *page) midway() {
	if p.failover {
		p.failover = false
		p.cluster.killLeader(p.t)
	}
}

// intercept puts a handler between the browser and the nodes, until the test ends.
func (p *page) intercept(between interceptor) {
	p.cluster.between.Store(&between)
	p.t.Cleanup(func() { p.cluster.between.Store(nil) })
}
