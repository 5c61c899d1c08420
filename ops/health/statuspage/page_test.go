package statuspage

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/health"
)

func TestWhoSeesWhat(t *testing.T) {
	page := Handler(func(context.Context) health.Report {
		return health.Judge(health.Facts{Nodes: []health.Node{{Name: "<n1>", Voter: true}}, DNS: []health.DomainDNS{{Domain: "private.test"}}})
	})
	for name, c := range map[string]struct {
		change func(*http.Request)
		status int
		text   string
	}{
		"here":           {func(*http.Request) {}, 503, "&lt;n1&gt; cannot be reached"},
		"IPv6":           {func(r *http.Request) { r.Host, r.RemoteAddr = "[::1]", "[::1]:9" }, 503, "</html>"},
		"Vietnamese":     {func(r *http.Request) { r.Header.Set("Accept-Language", "vi-VN,en;q=0.5") }, 503, "Mất quorum"},
		"chosen":         {func(r *http.Request) { r.URL.RawQuery = "lang=vi" }, 503, "Mất quorum"},
		"labels":         {func(r *http.Request) { r.URL.RawQuery = "lang=vi" }, 503, "<th>Nút</th><th>Trạng thái</th><th>Độ trễ</th><th>Phiên bản</th><th>Đĩa trống"},
		"JSON":           {func(r *http.Request) { r.URL.Path += ".json" }, 503, `"majority":false`},
		"from elsewhere": {func(r *http.Request) { r.RemoteAddr = "192.0.2.1:9" }, 403, "own machine"},
		"another name":   {func(r *http.Request) { r.Host = "localhost.example.test:7402" }, 403, "own machine"},
		"a proxy":        {func(r *http.Request) { r.Header.Set("X-Forwarded-For", "127.0.0.1") }, 403, "own machine"},
		"a bare proxy":   {func(r *http.Request) { r.ProtoMinor = 0 }, 403, "own machine"},
	} {
		r, w := httptest.NewRequest("GET", "http://localhost:7402/status", nil), httptest.NewRecorder()
		r.RemoteAddr = "127.0.0.1:9"
		c.change(r)
		page.ServeHTTP(w, r)
		if body := w.Body.String(); w.Code != c.status || !strings.Contains(body, c.text) || strings.Contains(body, "private.test") {
			t.Errorf("%s: %d %s", name, w.Code, body)
		}
	}
}
