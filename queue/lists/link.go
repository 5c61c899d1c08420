package lists

import (
	"context"
	"net/http"
	"strings"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

const (
	// unsubscribePath is followed by the list's address, a slash and a token.
	unsubscribePath = "/unsubscribe/"
	unsubscribeTime = 20 * time.Second
)

// Before serves the unsubscribe links, and passes all other requests to next. A link needs no login
// and works on every node.
func (s *Service) Before(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rest, found := strings.CutPrefix(r.URL.Path, unsubscribePath)
		if !found {
			next.ServeHTTP(w, r)
			return
		}
		list, token, _ := strings.Cut(rest, "/")
		status, text := s.followLink(r, list, token)
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Content-Security-Policy", "default-src 'none'; form-action 'self'; frame-ancestors 'none'")
		w.WriteHeader(status)
		ask := status == http.StatusOK && r.Method != http.MethodPost
		_ = unsubscribePage(languageOf(r), text, ask).Render(w) // the client may have gone
	})
}

// unsubscribePage shows text and, if ask is set, the button that confirms the request.
func unsubscribePage(language string, text i18n.Message, ask bool) g.Node {
	title := g.Text(i18n.New("mailing-list.page-title", "Unsubscribe").In(language))
	return h.Doctype(h.HTML(h.Lang(language),
		h.Meta(h.Charset("utf-8")),
		h.Meta(h.Name("viewport"), h.Content("width=device-width, initial-scale=1")),
		h.Meta(h.Name("color-scheme"), h.Content("light dark")),
		h.Meta(h.Name("robots"), h.Content("noindex")),
		h.TitleEl(title),
		h.Main(
			h.H1(title),
			h.P(g.Text(text.In(language))),
			g.If(ask, h.Form(h.Method("post"), h.Button(h.Name("List-Unsubscribe"), h.Value("One-Click"), title))),
		),
	))
}

// followLink unsubscribes only for a POST, because scanners fetch the links in mail (RFC 8058 §1).
func (s *Service) followLink(r *http.Request, list, token string) (status int, _ i18n.Message) {
	id, valid, err := s.openToken(list, store.ListLeave, token)
	if err == nil && !valid {
		return http.StatusNotFound, i18n.New("mailing-list.page-invalid", "This link is not valid. Use the link in a recent message from the list.")
	}
	if err == nil && r.Method != http.MethodPost {
		return http.StatusOK, i18n.New("mailing-list.page-ask", "Stop receiving messages from %s?", list)
	}
	if err == nil {
		ctx, cancel := context.WithTimeout(r.Context(), unsubscribeTime)
		defer cancel()
		err = s.unsubscribe(ctx, list, id)
	}
	if err != nil {
		return http.StatusServiceUnavailable, i18n.New("mailing-list.page-failed", "The request could not be completed. Try again later.")
	}
	return http.StatusOK, i18n.New("mailing-list.page-done", "You will no longer receive messages from %s.", list)
}

// languageOf returns the first of the browser's languages that has a translation.
func languageOf(r *http.Request) string {
	for choice := range strings.SplitSeq(r.Header.Get("Accept-Language"), ",") {
		tag, _, _ := strings.Cut(choice, ";")
		if language, ok := i18n.Match(strings.TrimSpace(tag)); ok {
			return language
		}
	}
	return i18n.English
}
