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

// Most tests use Chromium's engine alone, because the full program builds a window for each tab.
// Only the full program installs apps and shows notifications.
var (
	sharedEngine  = sync.OnceValues(func() (context.Context, error) { return startBrowser("chromium-headless-shell") })
	sharedBrowser = sync.OnceValues(func() (context.Context, error) { return startBrowser("chromium") })
)

func startBrowser(program string) (context.Context, error) {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.DisableGPU, chromedp.IgnoreCertErrors,
		chromedp.StartTimeout(10*time.Minute), // for what hangs: from a busy disk Chromium takes long to start
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("blink-settings", "primaryHoverType=2,availableHoverTypes=2"), // as with a mouse
		// Each window would start a process for an address bar that nobody sees, which costs more than a test.
		chromedp.Flag("disable-features", "Translate,InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,"+
			"WebUIReloadButton,SpareRendererForSitePerProcess,BackForwardCache"),
		// A page lives too briefly for optimized code to pay off.
		chromedp.Flag("js-flags", "--max-opt=1"), chromedp.Flag("in-process-gpu", true),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1"))
	allocator, endAllocator := chromedp.NewExecAllocator(context.Background(), options...)
	browser, endBrowser := chromedp.NewContext(allocator)
	atExit = append(atExit, endAllocator, endBrowser)
	return browser, chromedp.Do(browser)
}

// needProgram skips a test if a browser is missing.
func needProgram(t *testing.T, program string) {
	if _, err := exec.LookPath(program); err != nil || testing.Short() {
		t.Skipf("needs %s on PATH, and no -short", program)
	}
}

// whileParsing is what Chromium says of <base> and <body onload> even in the inert document in which DOMPurify removes them.
var whileParsing = regexp.MustCompile(`^(Executing inline event handler|Setting the document's base URI)`)

// variant is one way in which a feature is tried.
type variant struct {
	language string
	phone    bool
}

// A scenario uses the phone unless it is about the desktop layout: Vietnamese labels on the small
// screen are the hardest case for the layout and for axe-core. The tours show the other variants.
var (
	onDesk           = variant{language: "vi"}
	onPhone          = variant{language: "vi", phone: true}
	inEnglish        = variant{language: "en"}
	inEnglishOnPhone = variant{language: "en", phone: true}
)

// smallLatency is added in the long form. It is enough to let keys and clicks overtake responses,
// which they rarely do on loopback.
const smallLatency = 30 * time.Millisecond

// page is a tab with cookies and an address of its own, and a new account.
type page struct {
	*account
	variant
	ctx      context.Context // of the tab, as chromedp wants it
	proxy    *proxy
	gathered bool // see nearMidway
}

// scenario runs a test in parallel with the others. It must keep to its own accounts and domains,
// and to settings that no other parallel test depends on. One node may be down.
func scenario(t *testing.T, v variant, test func(p *page)) {
	parallel(t)
	inVariants(t, v, test)
}

// scenarioAlone runs a test that needs all nodes or changes the whole site. Go runs such tests one
// after the other, before the parallel ones.
func scenarioAlone(t *testing.T, v variant, test func(p *page)) {
	inVariants(t, v, func(p *page) {
		p.cluster.restartKilled(p.t)
		test(p)
	})
}

// inVariants runs a test once. With QUORUMAIL_SOAK it uses both languages and both layouts instead.
func inVariants(t *testing.T, v variant, test func(p *page)) {
	if !soak {
		test(newPage(t, v))
		return
	}
	t.Run("vi-desk", func(t *testing.T) { test(newPage(t, onDesk)) })
	t.Run("en-phone", func(t *testing.T) { test(newPage(t, inEnglishOnPhone)) })
}

// parallelPage is scenario for a test that is written for one variant.
func parallelPage(t *testing.T, v variant) *page {
	parallel(t)
	return newPage(t, v)
}

// onlyLong skips a test in the short form.
func onlyLong(t *testing.T) {
	if !long {
		t.Skip("runs with QUORUMAIL_LONG=1")
	}
}

// newPage opens an empty tab. An error on its console fails the test.
func newPage(t *testing.T, v variant) *page {
	needProgram(t, "chromium-headless-shell")
	browser, err := sharedEngine()
	must(t, err)
	p := &page{account: newAccount(t), variant: v}
	p.proxy = startProxy(p.account)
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
	p.setLatency(0)
	if long {
		p.setLatency(smallLatency)
	}
	return p
}

// useAccount makes the page act for another account, which the next open logs in.
func (p *page) useAccount(a *account) {
	a.route, p.account = p.route, a
}

// useOwnDomain gives the page a new account in a new domain, which it returns.
func (p *page) useOwnDomain(prefix string) string {
	domain := p.addDomain(prefix)
	p.useAccount(newNamedAccount(p.t, "Trần Thị Mai", "mai%d@"+domain))
	return domain
}

// resize changes between a phone's screen and a desktop's.
func (p *page) resize(phone bool) {
	p.phone = phone
	screen := object{"width": 1360, "height": 820, "deviceScaleFactor": 1, "mobile": phone}
	if phone {
		screen["width"], screen["height"] = 375, 740
	}
	p.cdp("Emulation.setTouchEmulationEnabled", object{"enabled": phone})
	p.cdp("Emulation.setDeviceMetricsOverride", screen)
}

func (p *page) emulate() {
	for _, domain := range []string{"Network", "CSS", "DOM"} { // chromedp turns on these events, which no test reads
		p.cdp(domain+".disable", object{})
	}
	p.resize(p.phone)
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
	// While a change is on its way, leaving would open a dialog that blocks the tab.
	eventually(p.t, "the page to allow leaving", func() bool {
		allowed, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool]("dispatchEvent(new Event('beforeunload', {cancelable: true}))"))
		return err == nil && allowed
	})
	p.do(chromedp.Navigate(p.proxy.url + path))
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
