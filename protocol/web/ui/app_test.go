package ui_test

import (
	"context"
	"fmt"
	"image/png"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/cdproto/serviceworker"
	"github.com/chromedp/chromedp"

	"github.com/quorumail/quorumail/protocol/web/ui"
)

func TestIconsHaveTheirSizes(t *testing.T) {
	for name, size := range map[string]int{"192": 192, "512": 512, "maskable": 512, "apple": 180, "badge": 96} {
		if image, err := png.DecodeConfig(served("/icons/"+name+".png", nil).Body); err != nil || image.Width != size || image.Height != size {
			t.Errorf("%s is %dx%d (%v), want %d", name, image.Width, image.Height, err, size)
		}
	}
}

func TestHostCannotWidenThePolicy(t *testing.T) {
	for host, want := range map[string]string{
		"mail.example.org:8443": "img-src https://mail.example.org:8443/icons/ data:; manifest-src 'self'",
		"*":                     "img-src data:; manifest-src 'self'",
		"a; script-src *":       "img-src data:; manifest-src 'self'",
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		r.Host = host
		w.Header().Set("Content-Security-Policy", "img-src data:")
		if ui.Handler().ServeHTTP(w, r); w.Header().Get("Content-Security-Policy") != want {
			t.Errorf("host %q: %s", host, w.Header().Get("Content-Security-Policy"))
		}
	}
}

// useMainProfile moves the page to a tab of the full browser's main profile. In a private window,
// Chromium neither installs apps nor shows notifications.
func (p *page) useMainProfile() {
	needProgram(p.t, "chromium")
	browser, err := sharedBrowser()
	must(p.t, err)
	private := p.ctx
	ctx, closeTab := chromedp.NewContext(browser)
	p.ctx = ctx
	p.t.Cleanup(func() {
		if p.t.Failed() {
			p.screenshot("main-failed")
		}
		p.cdp("Storage.clearDataForOrigin", object{"origin": p.proxy.url, "storageTypes": "all"})
		closeTab()
		p.ctx = private
	})
	p.emulate()
}

// reportingWorker makes the service worker report each notification that the browser has accepted.
// A test cannot poll getNotifications: Chromium then forgets one that it is about to display.
const reportingWorker = `{
	const show = registration.showNotification.bind(registration);
	registration.showNotification = async (title, options) => {
		await show(title, options);
		if (options.tag !== 'status') await fetch('/shown', {method: 'POST', body: title + '|' + options.body});
	};
}`

// watchNotifications returns a function that waits for the next notification of mail, as "title|body".
func (p *page) watchNotifications() (expect func(string)) {
	shown := make(chan string, 100)
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		switch r.URL.Path {
		case "/shown":
			line, _ := io.ReadAll(r.Body)
			shown <- string(line)
		case "/worker.js":
			script := httptest.NewRecorder()
			r.Header = http.Header{} // neither compressed nor conditional
			nodes.ServeHTTP(script, r)
			maps.Copy(w.Header(), script.Header())
			w.Header().Del("Content-Length")
			io.WriteString(w, reportingWorker+script.Body.String())
		default:
			nodes.ServeHTTP(w, r)
		}
	})
	return func(want string) {
		p.t.Helper()
		eventually(p.t, "the notification "+want, func() bool { return len(shown) > 0 })
		if got := <-shown; got != want {
			p.t.Fatalf("the notification is %q, want %q", got, want)
		}
	}
}

func TestInstallableAppWithNotifications(t *testing.T) {
	onlyLong(t)
	scenario(t, onPhone, func(p *page) {
		p.useMainProfile()
		service := newPushService(p.account)
		p.cdp("Page.addScriptToEvaluateOnNewDocument", object{"source": service.script() + "; navigator.setAppBadge = async n => { globalThis.badge = n }"})
		p.cdp("Browser.grantPermissions", object{"origin": p.proxy.url, "permissions": []string{"notifications"}})
		registration, seeNotification := p.watchServiceWorker(), p.watchNotifications()
		push := func(message string) {
			p.cdp("ServiceWorker.deliverPushMessage", object{"origin": p.proxy.url, "registrationId": registration(), "data": message})
		}
		old := p.put("inbox", "From: an@elsewhere.test\nSubject: Old\nDate: Mon, 1 Jan 2024 10:00:00 +0000\nReceived: by x; Mon, 1 Jan 2024 10:00:00 +0000\n\nold")

		p.open("settings/notifications")
		p.wait("document.title.startsWith('(1) ') && badge === 1")
		if found := js(p.cdp("Page.getInstallabilityErrors", object{})["installabilityErrors"]); found != "[]" {
			p.t.Errorf("the app is not installable: %s", found)
		}
		p.see("button", p.say("Turn on notifications", "Bật thông báo"))
		p.inspect("off")
		p.press("Turn on notifications", "Bật thông báo")
		push(service.next(p.t))
		p.see("[role=status]", p.say("Notifications are on", "Thông báo đang bật"))
		p.inspect("on")

		p.visit("/version") // webmail is closed
		id := p.subscription()["id"].(string)
		p.callInSession("PushSubscription/set", object{"update": object{id: object{"expires": inDays(2)}}})
		p.put("junk", "From: spam@elsewhere.test\nSubject: Junk\n\nx")
		p.call("Email/set", object{"update": object{old: object{"keywords/$flagged": true}}})
		p.put("inbox", "From: =?utf-8?q?=3Cimg_src=3Dx=3E=E2=80=AE_An?= <an@elsewhere.test>\nSubject: =?utf-8?q?=3Cb=3EB=C3=A1o=0D=0A_gi=C3=A1=E2=80=AE=3C/b=3E?=\n\nGiá tháng này")
		message := service.next(p.t)
		push(message)
		seeNotification("<img src=x> An|<b>Báo giá</b>")
		eventually(p.t, "the renewal", func() bool { return p.subscription()["expires"].(string) > inDays(29) })
		push(message) // as a new leader may repeat it
		p.put("inbox", "From: binh@elsewhere.test\n\nx")
		push(service.next(p.t))
		seeNotification("binh@elsewhere.test|" + p.say("(no subject)", "(không có tiêu đề)"))
		textMatches(p.t, js(p.subscription()["types"]), "CalendarAlert")
		const start = "2030-01-29T02:00:00Z"
		push(js(object{"@type": "CalendarAlert", "uid": "u", "quorumail:title": "Giao\nban", "quorumail:utcStart": start}))
		seeNotification(p.eval(`'Giao ban|' + new Date('` + start + `').toLocaleString(navigator.language, {dateStyle: 'medium', timeStyle: 'short'})`).(string))
		p.wait("caches.keys().then(names => !names.length)")

		p.visit("/#/settings/notifications")
		p.see("[role=status]", p.say("Notifications are on", "Thông báo đang bật"))
		p.clickNotification("<img src=x> An")
		p.see(".reader-pane", "Báo")
		p.wait("document.title.startsWith('(2) ') && badge === 2")

		p.visit("/version")
		p.call("Snooze/add", object{"emailIds": []string{old}, "until": "2024-01-02T00:00:00Z"})
		push(service.next(p.t))
		seeNotification("an@elsewhere.test|Old")
		p.visit("/#/settings/notifications")
		p.see("[role=status]", p.say("Notifications are on", "Thông báo đang bật"))

		p.run("account", "session", "revoke", p.address, "--all")
		p.see(".login", "")
		p.logInAgain()
		push(service.next(p.t)) // the verification of the new session's subscription
		p.goTo("settings/notifications")
		p.see("[role=status]", p.say("Notifications are on", "Thông báo đang bật"))
		p.leaveByMenu()
		p.wait("navigator.serviceWorker.getRegistration().then(found => !found)")
		p.wait("indexedDB.databases().then(all => !all.some(d => d.name === 'notifications'))")
	})
}

// callInSession calls a JMAP method with the page's cookie. Other logins cannot see its subscriptions.
func (p *page) callInSession(method string, args object) object {
	p.t.Helper()
	request := js(object{"using": p.using, "methodCalls": [][3]any{{method, args, "0"}}})
	return p.eval(`fetch('/jmap/api', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: ` + js(request) +
		`}).then(r => r.json()).then(r => r.methodResponses[0][1])`).(object)
}

func (p *page) subscription() object {
	p.t.Helper()
	return p.callInSession("PushSubscription/get", object{})["list"].([]any)[0].(object)
}

func inDays(days int) string { return time.Now().AddDate(0, 0, days).UTC().Format(time.RFC3339) }

// watchServiceWorker returns a function that waits for the id of the service worker's registration.
func (p *page) watchServiceWorker() func() string {
	ctx, stop := context.WithCancel(p.ctx)
	p.t.Cleanup(stop)
	ids := make(chan string, 100)
	updates := chromedp.Events(ctx, serviceworker.WorkerRegistrationUpdated)
	go func() {
		for update, err := range updates {
			if err != nil {
				return
			}
			for _, r := range update.Registrations {
				if !r.IsDeleted {
					ids <- string(r.RegistrationID)
				}
			}
		}
	}()
	p.cdp("ServiceWorker.enable", object{})
	var id string
	return func() string {
		eventually(p.t, "a service worker", func() bool {
			for len(ids) > 0 {
				id = <-ids
			}
			return id != ""
		})
		return id
	}
}

// clickNotification fires the event of a click in the service worker. DevTools cannot click one.
func (p *page) clickNotification(title string) {
	p.t.Helper()
	targets, err := chromedp.Targets(p.ctx)
	must(p.t, err)
	for _, target := range targets {
		if target.Type != "service_worker" {
			continue
		}
		session := p.cdp("Target.attachToTarget", object{"targetId": target.TargetID})["sessionId"]
		script := fmt.Sprintf("registration.getNotifications().then(all => dispatchEvent(new NotificationEvent('notificationclick', {notification: all.find(n => n.title === %s)})))", js(title))
		p.cdp("Target.sendMessageToTarget", object{"sessionId": session, "message": js(object{"id": 1, "method": "Runtime.evaluate", "params": object{"expression": script}})})
		return
	}
	p.t.Fatal("the service worker is not running")
}
