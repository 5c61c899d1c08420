package web

import (
	"net/http"
	"net/url"
	"runtime/debug"
	"strconv"
	"time"
)

// contentPolicy holds for the page, and for the frames in which it shows mail: no script but ours runs, and nothing is fetched from elsewhere.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src data: blob:; connect-src 'self'; " +
	"frame-src 'self'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'"

// guard is what every request passes. The part names it in metrics.
func (s *Server) guard(part string, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		began := time.Now()
		defer s.logPanic(part)
		s.setHeaders(w.Header(), r)
		answer := &statusWriter{w, http.StatusOK}
		next(answer, r)
		s.cfg.Metrics.Requests.WithLabelValues(part, strconv.Itoa(answer.status)).Inc()
		if part != "stream" {
			s.cfg.Metrics.Seconds.WithLabelValues(part).Observe(time.Since(began).Seconds())
		}
	}
}

// setHeaders sets what a handler may replace: a download has a stricter policy, and the page's files are cached.
func (s *Server) setHeaders(h http.Header, r *http.Request) {
	h.Set("Content-Security-Policy", contentPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-DNS-Prefetch-Control", "off")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	h.Set("Quorumail-Page", s.cfg.PageVersion)
	if s.cfg.StrictTransport != nil && s.cfg.StrictTransport((&url.URL{Host: r.Host}).Hostname()) {
		h.Set("Strict-Transport-Security", "max-age=31536000")
	}
}

func (s *Server) logPanic(part string) {
	p := recover()
	if p == nil {
		return
	}
	if p != http.ErrAbortHandler {
		s.cfg.Metrics.Panics.Inc()
		s.cfg.Logger.Error("request failed with a panic", "part", part, "err", p, "stack", string(debug.Stack()))
	}
	panic(http.ErrAbortHandler) // so that half an answer does not pass for a whole one
}

// endpoint returns an error only if it has not begun to answer.
type endpoint func(http.ResponseWriter, *http.Request) error

// api rejects cross-origin requests, except JMAP requests from an allowed origin.
func (s *Server) api(part string, next endpoint) http.HandlerFunc {
	return s.guard(part, func(w http.ResponseWriter, r *http.Request) {
		if s.isCrossOrigin(r) && (!fromAllowedOrigin(r) || part != "jmap" && part != "stream") {
			s.fail(w, r, errCrossOrigin)
		} else if err := next(w, r); err != nil {
			s.fail(w, r, err)
		}
	})
}
