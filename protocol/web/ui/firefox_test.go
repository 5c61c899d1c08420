package ui_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// firefox is a tab of Firefox ESR, driven by WebDriver BiDi.
type firefox struct {
	t       *testing.T
	conn    *websocket.Conn
	tab     string
	command int
}

// firefoxPrefs keep Firefox on loopback.
const firefoxPrefs = `user_pref("network.dns.forceResolve", "127.0.0.1");
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("intl.accept_languages", "en-GB");
`

func startFirefox(t *testing.T) *firefox {
	if _, err := exec.LookPath("firefox-esr"); err != nil {
		t.Skip("needs firefox-esr on PATH")
	}
	profile := t.TempDir()
	must(t, os.WriteFile(filepath.Join(profile, "user.js"), []byte(firefoxPrefs), 0o600))
	cmd := exec.Command("firefox-esr", "--headless", "--no-remote", "--profile", profile, "--remote-debugging-port", "0")
	cmd.Env = append(os.Environ(), "HOME="+profile)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	log, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL); cmd.Wait() })
	conn, _, err := websocket.Dial(t.Context(), bidiAddress(log)+"/session", nil)
	must(t, err)
	t.Cleanup(func() { conn.CloseNow() })
	conn.SetReadLimit(-1)

	f := &firefox{t: t, conn: conn}
	f.call("session.new", object{"capabilities": object{"alwaysMatch": object{"acceptInsecureCerts": true}}})
	f.tab = f.call("browsingContext.create", object{"type": "tab"})["context"].(string)
	f.call("session.subscribe", object{"events": []string{"log.entryAdded"}, "contexts": []string{f.tab}})
	f.call("script.addPreloadScript", object{"functionDeclaration": "() => {" + rigScript + "}"})
	return f
}

func bidiAddress(log io.Reader) string {
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if _, address, ok := strings.Cut(lines.Text(), "WebDriver BiDi listening on "); ok {
			go io.Copy(io.Discard, log)
			return address
		}
	}
	return ""
}

// call runs a command. An uncaught exception of the page fails the test.
func (f *firefox) call(method string, params object) object {
	f.t.Helper()
	f.command++
	must(f.t, wsjson.Write(f.t.Context(), f.conn, object{"id": f.command, "method": method, "params": params}))
	for {
		var message struct {
			Type, Message  string
			Result, Params object
		}
		must(f.t, wsjson.Read(f.t.Context(), f.conn, &message))
		switch {
		case message.Type == "success":
			return message.Result
		case message.Type == "error":
			f.t.Fatalf("%s: %s", method, message.Message)
		case message.Params["type"] == "javascript" && message.Params["level"] == "error" && message.Params["stackTrace"] != nil:
			f.t.Errorf("on the console: %v", message.Params["text"])
		}
	}
}

func (f *firefox) eval(expression string) any {
	f.t.Helper()
	result, _ := f.call("script.evaluate", object{"expression": expression, "target": object{"context": f.tab}, "awaitPromise": true})["result"].(object)
	return result["value"]
}

func (f *firefox) wait(expression string) {
	f.t.Helper()
	eventually(f.t, expression, func() bool { return f.eval("!!("+expression+")") == true })
}

func (f *firefox) perform(source string, actions ...object) {
	f.t.Helper()
	f.call("input.performActions", object{"context": f.tab, "actions": []object{{"type": source, "id": source, "actions": actions}}})
}

func (f *firefox) click(selector, text string) {
	f.t.Helper()
	f.wait("rig.aim(" + element(selector, text) + ")")
	f.perform("pointer", object{"type": "pointerMove", "x": f.eval("Math.round(rig.aimed[0])"), "y": f.eval("Math.round(rig.aimed[1])")},
		object{"type": "pointerDown", "button": 0}, object{"type": "pointerUp", "button": 0})
}

// The codes of WebDriver for special keys.
const (
	webDriverTab   = "\uE004"
	webDriverEnter = "\uE007"
)

func (f *firefox) keys(text string) {
	f.t.Helper()
	var actions []object
	for _, key := range text {
		actions = append(actions, object{"type": "keyDown", "value": string(key)}, object{"type": "keyUp", "value": string(key)})
	}
	f.perform("key", actions...)
}

func (f *firefox) visit(url string) {
	f.t.Helper()
	f.call("browsingContext.navigate", object{"context": f.tab, "url": url, "wait": "interactive"})
}

func TestFirefoxSmoke(t *testing.T) {
	onlyLong(t)
	parallel(t)
	a := newAccount(t)
	url, f := startProxy(a).url, startFirefox(t)
	a.put("inbox", fmt.Sprintf("From: %s\nSubject: Delivery\nContent-Type: text/html; charset=utf-8\n\n<p>Giao hàng<script>top.hacked = 1</script>\n", a.address))
	f.visit(url + "/")
	f.wait("document.activeElement.name === 'address'")
	f.keys(a.address + webDriverTab + password + webDriverEnter)
	f.click(".thread a", "Delivery")
	f.wait("rig.mail('Giao hàng') && !top.hacked")

	f.keys("rYes! Đồng ý") // without waiting for the editor
	f.wait(element(".editor-text", "Yes! Đồng ý"))
	f.click(".composer button", "Send")
	bodyMatches(t, a.newest("sent", 1), "textBody", "^Yes! Đồng ý")

	f.click("input", "Search mail")
	f.keys("giao in:sent" + webDriverEnter)
	f.wait(element("mark", "Giao"))

	a.put("inbox", messageWithFiles())
	f.click(".sidebar a", "Inbox")
	f.click(".thread a", "Hóa đơn")
	f.click(".message-files a", "Hóa đơn.pdf")
	f.wait(element(".pdf-preview[data-state=shown]", ""))

	a.giveRole()
	f.visit(url + "/admin/#/accounts")
	f.wait(element(".screen table", "@example.test"))
}
