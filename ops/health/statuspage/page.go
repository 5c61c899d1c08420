package statuspage

import (
	"cmp"
	"context"
	"embed"
	"encoding/json"
	"html/template"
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

//go:embed page.html
var source embed.FS

// Handler answers with 200 while there is a majority, and else with 503 and the same content.
func Handler(report func(context.Context) health.Report) http.Handler {
	page := template.Must(template.New("page.html").Funcs(template.FuncMap{"size": health.Size, "split": strings.Split, "odd": func(i int) bool { return i%2 == 1 }}).ParseFS(source, "page.html"))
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
		_ = page.Execute(w, v)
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

// view is what the template sees.
type view struct {
	health.Report
	Language string
}

// Label returns one of labels in the reader's language.
func (v view) Label(name string) string { return labels["status-page."+name].In(v.Language) }

// Role returns a node's role in the reader's language, with the recovery point of a replica.
func (v view) Role(n health.Node) string {
	role := labels["status-page.role-"+cmp.Or(n.Role, "store")]
	if age, ok := n.RecoveryPoint(); ok {
		role = i18n.New("status-page.recovery-point", "%s (recovery point: %s)", role, health.ShortAge(age))
	}
	return role.In(v.Language)
}

// Languages returns the name of each language in that language, by its tag.
func (view) Languages() map[string]string {
	names := map[string]string{}
	for _, tag := range i18n.Languages() {
		names[tag] = view{Language: tag}.Label("language")
	}
	return names
}

var labels = byCode(
	i18n.New("status-page.language", "English"),
	i18n.New("status-page.remedy", "What to do:"),
	i18n.New("status-page.node", "Node"),
	i18n.New("status-page.role", "Role"),
	i18n.New("status-page.role-store", "Store node"),
	i18n.New("status-page.role-witness", "Witness"),
	i18n.New("status-page.role-replica", "Off-site replica"),
	i18n.New("status-page.state", "State"),
	i18n.New("status-page.lag", "Lag"),
	i18n.New("status-page.version", "Version"),
	i18n.New("status-page.free-disk", "Free disk space"),
	i18n.New("status-page.leader", "leader"),
	i18n.New("status-page.ready", "Ready"),
	i18n.New("status-page.not-ready", "Not ready"),
	i18n.New("status-page.unreachable", "Unreachable"),
	i18n.New("status-page.more", "This page only shows the nodes. To see all findings, run:"),
)

func byCode(messages ...i18n.Message) map[string]i18n.Message {
	all := map[string]i18n.Message{}
	for _, m := range messages {
		all[m.Code] = m
	}
	return all
}
