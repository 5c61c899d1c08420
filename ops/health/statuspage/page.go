package statuspage

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/text/language"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/health"
)

// Handler answers with 200 while there is a majority, and else with 503 and the same content.
func Handler(report func(context.Context) health.Report) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Cache-Control", "no-store")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
		if !local(r) {
			refusal := i18n.New("status-page.local-only", "The status page is only available on the node's own machine, at localhost and without a proxy.")
			http.Error(w, refusal.In(languageOf(r)), http.StatusForbidden)
			return
		}
		v, status := view{report(r.Context()).WithoutLogin(), languageOf(r)}, http.StatusOK
		if !v.Verdict.Majority {
			status = http.StatusServiceUnavailable
		}
		// Writing fails only when the reader has gone.
		if strings.HasSuffix(r.URL.Path, ".json") {
			h.Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_ = json.NewEncoder(w).Encode(v.Report)
			return
		}
		h.Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(status)
		_ = v.document().Render(w)
	})
}

// local tells whether a request was made on this machine. Its address is not enough: a reverse proxy here passes on those of anybody, and a browser here
// those of any page whose name was pointed at 127.0.0.1 (DNS rebinding).
func local(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded-") || slices.Contains([]string{"Forwarded", "Via", "X-Real-Ip"}, name) {
			return false
		}
	}
	if !r.ProtoAtLeast(1, 1) { // no browser, but a proxy that was told to add no field
		return false
	}
	if _, unix := r.Context().Value(http.LocalAddrContextKey).(*net.UnixAddr); unix {
		return true
	}
	return loopback(r.RemoteAddr) && loopback(r.Host)
}

func loopback(hostPort string) bool {
	host := (&url.URL{Host: hostPort}).Hostname()
	a, err := netip.ParseAddr(host)
	return err == nil && a.IsLoopback() || strings.EqualFold(host, "localhost")
}

func languageOf(r *http.Request) string {
	var tags []language.Tag
	for _, name := range i18n.Languages() {
		tags = append(tags, language.Make(name))
	}
	_, i := language.MatchStrings(language.NewMatcher(tags), r.URL.Query().Get("lang"), r.Header.Get("Accept-Language"))
	return i18n.Languages()[i]
}
