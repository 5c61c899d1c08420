package ui_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"
)

// typeLogin uses the keyboard alone.
func (p *page) typeLogin(password string) {
	p.t.Helper()
	p.wait("document.activeElement.name === 'address'")
	p.keys(p.address + "\t" + password + "\r")
}

func (p *page) givePasswordAgain() {
	p.t.Helper()
	p.see("dialog", p.say("Verify your identity", "Xác minh danh tính"))
	p.fill(p.say("Password", "Mật khẩu"), password)
	p.keys("\r")
}

func (p *page) leaveByMenu() {
	p.t.Helper()
	p.click("header button", p.say("Account", "Tài khoản"))
	p.press("Log out", "Đăng xuất")
	p.wait("!document.querySelector('main') && document.querySelector('.login')")
}

func (p *page) seeMailPage() {
	p.t.Helper()
	p.wait("document.querySelector('main') && !document.querySelector('.login')")
}

// takeSecret reads what is shown once, and closes its dialog.
func (p *page) takeSecret(name string) []string {
	p.t.Helper()
	p.see("dialog button", p.say("Copy", "Sao chép"))
	p.inspect(name)
	secret := p.eval("document.querySelector('.security-secret').innerText").(string)
	p.press("Done", "Xong")
	return strings.Fields(secret)
}

// loseFirstAnswerTo lets a node carry a method out, and keeps the page from hearing so.
func (p *page) loseFirstAnswerTo(method string) {
	var lost atomic.Bool
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte(method)) && !lost.Swap(true) {
			nodes.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		nodes.ServeHTTP(w, r)
	})
}

func TestLoginAndPasskey(t *testing.T) {
	scenario(t, onPhone, func(p *page) {
		p.cdp("WebAuthn.enable", object{})
		p.cdp("WebAuthn.addVirtualAuthenticator", object{"options": object{"protocol": "ctap2", "transport": "internal",
			"hasResidentKey": true, "hasUserVerification": true, "isUserVerified": true}})
		p.visit("/#/settings/security")
		p.typeLogin(password + "x")
		p.see("[role=alert]", p.say("Incorrect", "không đúng"))
		p.inspect("login")
		p.keys("\b\r")
		p.see("main", "")
		p.nearMidway()
		p.press("Add passkey", "Thêm khóa truy cập")
		p.givePasswordAgain()
		p.fill(p.say("Name", "Tên"), "Máy của Mai")
		p.midway() // between the challenge and its answer
		p.keys("\r")
		p.takeSecret("recovery")
		p.see("li", "Máy của Mai")
		p.inspect("security")
		p.leaveByMenu()
		p.press("Use a passkey", "Dùng khóa truy cập")
		p.seeMailPage()
		if long {
			p.leaveByMenu()
			p.typeLogin(password)
			p.see("h1", p.say("Two-factor", "hai yếu tố"))
			p.press("Use a passkey", "Dùng khóa truy cập")
			p.seeMailPage()
		}
	})
}

func TestAuthenticatorApp(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.open("settings/security")
		p.press("Add authenticator app", "Thêm ứng dụng xác thực")
		p.givePasswordAgain()
		p.wait("document.querySelector('.security-qr').naturalWidth")
		p.inspect("setup")
		secret := p.eval("document.querySelector('.security-secret').innerText.replaceAll(' ', '')").(string)
		typeCode := func(ahead time.Duration) {
			p.wait("document.activeElement.name === 'code'")
			code, err := totp.GenerateCode(secret, time.Now().Add(ahead))
			must(p.t, err)
			p.keys(code + "\r")
		}
		typeCode(0)
		recovery := p.takeSecret("recovery")
		p.nearMidway()
		p.leaveByMenu()
		p.typeLogin(password)
		p.see("input[name=code]", "")
		p.inspect("code")
		p.midway() // between the two steps
		typeCode(30 * time.Second)
		p.seeMailPage()
		p.leaveByMenu()
		p.typeLogin(password)
		p.press("Use a recovery code", "Dùng mã khôi phục")
		p.fill(p.say("Recovery code", "Mã khôi phục"), recovery[3])
		p.keys("\r")
		p.seeMailPage()
		if shown := p.run("account", "second-factor", "show", p.address); !bytes.HasSuffix(shown, []byte(" 9\n")) {
			p.t.Errorf("the administrator sees:\n%s", shown)
		}
		administrator := newPage(p.t, p.variant)
		administrator.openAdmin("accounts/" + p.address)
		administrator.press("Reset 2FA", "Đặt lại xác thực hai yếu tố")
		administrator.submit()
		p.see(".login", "")
		p.holds("inbox", 3) // letters: the factor was added, a recovery code used, the factor removed
	})
}

func TestSelfService(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.open("") // a session that is left behind
		p.open("settings/forwarding")
		p.press("Enable forwarding", "Bật chuyển tiếp")
		p.fill(p.say("Forward to", "Chuyển tiếp đến"), "binh@example.test")
		p.inspect("forwarding")
		p.nearMidway() // the confirmed password must still count afterwards
		p.keys("\r")
		p.givePasswordAgain()
		p.holds("inbox", 1) // the letter about it
		p.midway()

		p.goTo("settings/security")
		p.loseFirstAnswerTo("AppPassword/add")
		p.press("Create app password", "Tạo mật khẩu ứng dụng")
		p.fill(p.say("Name", "Tên"), "Điện thoại")
		p.keys("\r")
		p.password = p.takeSecret("app-password")[0]
		p.wait("document.querySelector('main').innerText.match(/Điện thoại/g).length === 1")
		p.press("Log out of all other sessions", "Đăng xuất khỏi mọi phiên khác")
		// The app password, this session and the forwarding are left.
		p.wait("document.querySelectorAll('.security-item').length === 3 && document.activeElement.tagName === 'H2'")
		p.inspect("sessions")

		p.loseFirstAnswerTo("Password/set")
		p.changePassword(password, "mật khẩu mới tinh")
		p.holds("inbox", 3) // read with the app password
		// This answer arrives. Whether it is notified too depends on the time: the limit is one a minute.
		p.changePassword("mật khẩu mới tinh", "mật khẩu mới nữa")
	})
}

// changePassword also logs in again.
func (p *page) changePassword(current, next string) {
	p.press("Change password", "Đổi mật khẩu")
	p.wait("document.activeElement.name === 'current'")
	p.inspect("password")
	p.keys(current + "\t" + next + "\t" + next + "\r")
	p.see(".login", p.say("Your password has been changed", "Đã đổi mật khẩu"))
	p.wait("document.activeElement.name === 'password'")
	p.keys(next + "\r")
	p.gone("dialog:modal", "")
}
