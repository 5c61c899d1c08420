package web

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

func TestCORS(t *testing.T) {
	const app, own = "https://app.test", "https://example.com"
	s := testServer(func(http.ResponseWriter, *http.Request) {})
	s.cfg.AllowedOrigins = func() []string { return []string{app, own} }
	routes := s.routes()
	for _, tt := range []struct {
		request, origin string
		status          int
		allowed         bool
	}{
		{request: "OPTIONS /.well-known/jmap", origin: app, status: 204, allowed: true},
		{request: "OPTIONS /jmap/upload/A1", origin: app, status: 204, allowed: true},
		{request: "GET /.well-known/jmap", origin: app, status: 401, allowed: true},
		{request: "POST /jmap/api", origin: app, status: 401, allowed: true},
		{request: "GET /jmap/download/A1/B1/x", origin: app, status: 401, allowed: true},
		{request: "GET /jmap/events", origin: app, status: 401, allowed: true},
		{request: "GET /jmap/ws", origin: app, status: 401, allowed: true},
		{request: "GET //.well-known/jmap", origin: app, status: 307, allowed: true},
		{request: "OPTIONS /jmap/api", origin: "https://app.test.evil.test", status: 403},
		{request: "POST /jmap/api", origin: "http://app.test", status: 403},
		{request: "GET /jmap/ws", origin: "null", status: 403},
		{request: "POST /auth/login", origin: app, status: 403},
		{request: "POST /proxy/image", origin: app, status: 403},
		{request: "OPTIONS /admin/v1/status", origin: app, status: 403},
	} {
		method, path, _ := strings.Cut(tt.request, " ")
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, own+path, nil)
		// The server has no Config.Access, so looking up this cookie would panic.
		r.Header = http.Header{"Origin": {tt.origin}, "Sec-Fetch-Site": {"same-site"}, "Cookie": {cookieName + "=secret"},
			"Access-Control-Request-Headers": {"authorization,last-event-id"}}
		routes.ServeHTTP(w, r)
		h, want := w.Header(), ""
		if tt.allowed {
			want = tt.origin
		}
		if w.Code != tt.status || h.Get("Access-Control-Allow-Origin") != want || h.Get("Access-Control-Allow-Credentials") != "" ||
			slices.Contains(h.Values("Vary"), "Origin") != strings.Contains(path, "jmap") || strings.Contains(h.Get("WWW-Authenticate"), "Basic") {
			t.Errorf("%s from %s: %d, want %d; %v", tt.request, tt.origin, w.Code, tt.status, h)
		}
		if w.Code == http.StatusNoContent && h.Get("Access-Control-Allow-Headers") != "authorization,last-event-id" {
			t.Errorf("%s: %v", tt.request, h)
		}
	}
}

func TestWebmailKeepsItsCookieIfItsOriginIsListed(t *testing.T) {
	s := testServer(nil)
	s.cfg.AllowedOrigins = func() []string { return []string{"https://example.com"} }
	r := httptest.NewRequest(http.MethodPost, "https://example.com/jmap/api", nil)
	r.Header = http.Header{"Origin": {"https://example.com"}, "Sec-Fetch-Site": {"same-origin"}, "Cookie": {"a=b"}}
	var cookie string
	s.withCORS(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { cookie = r.Header.Get("Cookie") }))(httptest.NewRecorder(), r)
	if cookie != "a=b" {
		t.Errorf("the cookie is %q", cookie)
	}
}
