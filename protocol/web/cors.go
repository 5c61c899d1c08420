package web

import (
	"cmp"
	"context"
	"net/http"
	"path"
	"slices"
	"strings"
)

// corsKey marks the context of a cross-origin request from an allowed origin.
type corsKey struct{}

// withCORS lets JMAP clients on the origins of Config.AllowedOrigins read our responses. It wraps
// the routes, so that errors and the redirects of ServeMux carry the CORS headers too.
//
// An allowed origin must never act with a webmail session. Its cookies are removed, because a
// browser sends them with WebSockets and simple requests whatever the CORS headers say.
func (s *Server) withCORS(next http.Handler) http.HandlerFunc {
	preflight := s.guard("jmap", servePreflight)
	return func(w http.ResponseWriter, r *http.Request) {
		if !isJMAPPath(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Add("Vary", "Origin") // downloads are cached
		origin := r.Header.Get("Origin")
		// Webmail keeps its cookie even if its own origin is listed.
		if !s.isCrossOrigin(r) || s.cfg.AllowedOrigins == nil || !slices.Contains(s.cfg.AllowedOrigins(), origin) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Access-Control-Allow-Origin", origin)
		if r.Method == http.MethodOptions {
			preflight(w, r)
			return
		}
		w.Header().Set("Access-Control-Expose-Headers", "Accept-Ranges, Content-Disposition, Content-Range, Retry-After, WWW-Authenticate")
		r = r.Clone(context.WithValue(r.Context(), corsKey{}, true))
		r.Header.Del("Cookie")
		next.ServeHTTP(w, r)
	}
}

// servePreflight needs no login: browsers send none with a preflight request.
func servePreflight(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Add("Vary", "Access-Control-Request-Headers")
	h.Set("Access-Control-Allow-Methods", "GET, POST")
	h.Set("Access-Control-Allow-Headers", cmp.Or(r.Header.Get("Access-Control-Request-Headers"), "Authorization, Content-Type"))
	h.Set("Access-Control-Max-Age", "7200") // each request is checked again, so a removed origin loses access at once
	w.WriteHeader(http.StatusNoContent)
}

func isJMAPPath(p string) bool {
	p = path.Clean(p)
	return p == "/.well-known/jmap" || strings.HasPrefix(p+"/", "/jmap/")
}

// isCrossOrigin reports whether a page of another origin made a browser send the request. That
// includes GET, by which WebSockets are opened.
func (s *Server) isCrossOrigin(r *http.Request) bool {
	asPost := *r
	asPost.Method = http.MethodPost
	return s.origins.Check(&asPost) != nil
}

// fromAllowedOrigin reports whether withCORS has admitted the request.
func fromAllowedOrigin(r *http.Request) bool { return r.Context().Value(corsKey{}) != nil }
