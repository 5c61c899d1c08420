package ui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// Elements are named by a CSS selector and by a text that they have or are labelled with; "" is any. See testdata/rig.js.

func (p *page) do(steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	must(p.t, chromedp.Do(p.ctx, steps...))
}

// cdp calls any method of the DevTools protocol.
func (p *page) cdp(method string, params object) object {
	p.t.Helper()
	result, err := chromedp.Call(p.ctx, cdp.Command[object, object]{Method: method}, params)
	must(p.t, err)
	return result
}

// eval gives the value of JavaScript, and waits for a promise.
func (p *page) eval(script string) any {
	p.t.Helper()
	answer := p.cdp("Runtime.evaluate", object{"expression": script, "awaitPromise": true, "returnByValue": true})
	if answer["exceptionDetails"] != nil {
		p.t.Fatalf("%.200s: %v", script, answer["exceptionDetails"])
	}
	return answer["result"].(object)["value"]
}

// wait waits until an expression is true, also across a reload.
func (p *page) wait(expression string) { p.t.Helper(); p.waitAndGet(expression, "true") }

// waitAndGet is wait, and returns the value that another expression has at that moment.
func (p *page) waitAndGet(expression, result string) (value any) {
	p.t.Helper()
	script := fmt.Sprintf("rig.until(() => (%s), () => %s)", expression, result)
	eventually(p.t, expression, func() bool {
		var err error
		value, err = chromedp.Run(p.ctx, chromedp.Evaluate[any](script, chromedp.EvalAwaitPromise))
		return err == nil && value != false
	})
	return value
}

func element(selector, text string) string { return fmt.Sprintf("rig.find(%q, %q)", selector, text) }

func (p *page) see(selector, text string)  { p.t.Helper(); p.wait(element(selector, text)) }
func (p *page) gone(selector, text string) { p.t.Helper(); p.wait("!" + element(selector, text)) }

// point waits until an element can be hit, and says where.
func (p *page) point(selector, text string) (x, y float64) {
	p.t.Helper()
	at := p.waitAndGet("rig.aim("+element(selector, text)+")", "rig.aimed").([]any)
	return at[0].(float64), at[1].(float64)
}

func (p *page) click(selector, text string, options ...chromedp.MouseOption) {
	p.t.Helper()
	eventually(p.t, "a click that hits "+element(selector, text), func() bool {
		at := p.waitAndGet("rig.aim("+element(selector, text)+")", "rig.guard()").([]any)
		p.do(chromedp.MouseClickXY(at[0].(float64), at[1].(float64), options...))
		missed, err := chromedp.Run(p.ctx, chromedp.Evaluate[bool]("rig.missed()"))
		return err != nil || !missed // an error: the click has loaded another page
	})
}

// press clicks the button, link or label of a name.
func (p *page) press(english, vietnamese string) {
	p.t.Helper()
	p.click("button, a, summary, label", p.say(english, vietnamese))
}

// fill replaces the text of the field with a label.
func (p *page) fill(label, text string) {
	p.t.Helper()
	p.click("input, textarea, [contenteditable]", label)
	p.eval("document.execCommand('selectAll')")
	p.cdp("Input.insertText", object{"text": text})
}

// choose sets the select with a label to a value.
func (p *page) choose(label, value string) {
	p.t.Helper()
	p.wait(fmt.Sprintf("Object.assign(%s, {value: %q}).dispatchEvent(new Event('change', {bubbles: true}))", element("select", label), value))
}

// keys presses keys one by one; "\b" is Backspace, as Telex sends it, and package kb has the others.
func (p *page) keys(keys string, modifiers ...kb.Modifier) {
	p.t.Helper()
	p.do(chromedp.KeyEvent(keys, chromedp.KeyModifiers(modifiers...)))
}

// pressEnter sends the key and its character as one event, as a keyboard does. keys sends two, so if
// the first one opens an editor in time, the second types a line break into it.
func (p *page) pressEnter() {
	p.t.Helper()
	p.cdp("Input.dispatchKeyEvent", object{"type": "keyDown", "key": "Enter", "code": "Enter", "windowsVirtualKeyCode": 13, "text": "\r"})
	p.cdp("Input.dispatchKeyEvent", object{"type": "keyUp", "key": "Enter", "code": "Enter", "windowsVirtualKeyCode": 13})
}

// goTo goes to a place without loading the page again.
func (p *page) goTo(place string) { p.eval("location.hash = " + js("#/"+place)) }

// screenshot saves a picture in the folder that QUORUMAIL_SCREENSHOTS names, if it names one.
func (p *page) screenshot(name string) {
	dir := os.Getenv("QUORUMAIL_SCREENSHOTS")
	if dir == "" {
		return
	}
	picture, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	must(p.t, err)
	must(p.t, os.MkdirAll(dir, 0o755))
	must(p.t, os.WriteFile(filepath.Join(dir, strings.ReplaceAll(p.t.Name(), "/", "-")+"-"+name+".png"), picture, 0o644))
}

// inspect takes a screenshot and checks that nothing sticks out sideways. In the long form axe-core
// checks for WCAG 2.2 AA.
func (p *page) inspect(name string) { p.t.Helper(); p.inspectBy(name, "rig.allRules") }

// inspectLayout is inspect with only the rules that depend on the size of the screen.
func (p *page) inspectLayout(name string) { p.t.Helper(); p.inspectBy(name, "rig.layoutRules") }

func (p *page) inspectBy(name, rules string) {
	p.t.Helper()
	p.screenshot(name)
	if p.eval("document.documentElement.scrollWidth > document.documentElement.clientWidth") == true {
		p.t.Errorf("%s is wider than the screen", name)
	}
	if !long {
		return
	}
	if p.eval("typeof axe") == "undefined" {
		axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
		if err != nil {
			p.t.Logf("accessibility is not checked without \".ci/page packages\": %v", err)
			return
		}
		p.eval(string(axe) + ";0")
	}
	if found := p.eval("rig.violations(" + rules + ")"); found != "" {
		p.t.Errorf("%s is not accessible:\n%s", name, found)
	}
}
