package ui_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestActionsOutlastLostAnswersAndLogins(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	p.fillOffice()
	var changes atomic.Int32
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte(`/set"`)) && changes.Add(1)%2 == 1 {
			nodes.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		nodes.ServeHTTP(w, r)
	})
	p.open("")
	p.click(".thread input", "Shipping")
	p.keys("v")
	p.fill("Find a folder", "Ships")
	p.click("button", "Create “Ships”")
	p.click(".toast span", "1 message moved to Ships") // it stays while the pointer is on it
	p.holds("Ships", 1)

	p.cdp("Network.clearBrowserCookies", nil)
	p.eval("rig.find('.toast button', 'Undo').click()")
	p.fill("Password", p.password)
	p.inspect("login")
	p.keys(kb.Enter)
	p.lists("Báo giá", "Lịch nghỉ", "Hóa đơn", "Shipping")
	p.holds("Ships", 0)
}

const bodyUnavailable = `{"methodResponses": [["error", {"type": "serverUnavailable", "cause": "bodyUnavailable"}, "0"]]}`

func TestUnavailableBodyLeavesTheRestUsable(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, onDesk)
	p.fillOffice()
	var outage atomic.Bool
	outage.Store(true)
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if outage.Load() && (bytes.Contains(body, []byte(`"preview"`)) || bytes.Contains(body, []byte("fetchHTMLBodyValues"))) {
			io.WriteString(w, bodyUnavailable)
			return
		}
		nodes.ServeHTTP(w, r)
	})
	p.open("")
	p.lists("Báo giá", "Lịch nghỉ", "Hóa đơn", "Shipping")
	p.click(".thread a", "Shipping")
	p.see(".message [role=alert]", "Tạm thời không đọc được nội dung thư")
	outage.Store(false)
	p.click(".message [role=alert] button", "Thử lại")
	p.see(".message-content", "")
}

func TestMessageStaysUnreadUntilItsBodyIsShown(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	p.put("inbox", officeMail("Sarah Miller <sarah@harbour.test>", "Shipping schedule", "The container leaves on the 12th."))
	var outage atomic.Bool
	outage.Store(true)
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if outage.Load() && bytes.Contains(body, []byte("fetchHTMLBodyValues")) {
			io.WriteString(w, bodyUnavailable)
			return
		}
		nodes.ServeHTTP(w, r)
	})
	p.open("")
	p.click(".thread a", "Shipping")
	p.see(".message [role=alert]", "temporarily unavailable")
	// Changes are sent in order, so once the star is stored, an earlier $seen would be too.
	p.click(".conversation-title .star", "")
	eventually(t, "the star", func() bool { return strings.Contains(js(p.emails("inbox")), "$flagged") })
	p.unreadIn("inbox", 1)
	outage.Store(false)
	p.click(".message [role=alert] button", "")
	p.unreadIn("inbox", 0)
}

func TestNewVersionIsOffered(t *testing.T) {
	onlyLong(t)
	p := parallelPage(t, inEnglish)
	var refused, upgraded atomic.Bool
	p.intercept(func(w http.ResponseWriter, r *http.Request, nodes http.Handler) {
		switch {
		case r.URL.Path == "/more.js" && !refused.Swap(true):
			w.WriteHeader(http.StatusConflict)
		case r.URL.Path == "/jmap/events":
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.URL.Path == "/version" && upgraded.Load():
			io.WriteString(w, "another")
		default:
			nodes.ServeHTTP(w, r)
		}
	})
	p.open("settings/general")
	p.choose("Language", "vi")
	upgraded.Store(true)
	p.click(".banners button", "Tải lại")
	p.wait("performance.getEntriesByType('navigation')[0].type == 'reload'")
	p.see("h1", "Chung")
}
