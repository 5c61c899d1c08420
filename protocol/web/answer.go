package web

import (
	"bufio"
	"net"
	"net/http"
	"time"
)

// What slow clients get. JMAP, whose transfers have any length, sets a deadline for each piece instead.
const (
	bodyTime   = 30 * time.Second
	answerTime = 2 * time.Minute
	turnTime   = 10 * time.Minute // for a body that waits until JMAP reads it
)

// withDeadlines stands in front of the routes, since ServeMux answers some requests itself.
func withDeadlines(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		limitBody(w, r, bodyTime)
		limitAnswer(w, time.Now().Add(answerTime))
		next.ServeHTTP(w, r)
	}
}

// limitBody also holds for a body that no handler wants, since net/http reads that itself. Without a body a deadline would cancel the request.
func limitBody(w http.ResponseWriter, r *http.Request, d time.Duration) {
	if r.ContentLength != 0 {
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(d)) // if the connection is closed, reading says so
	}
}

// limitAnswer takes the zero time for no limit.
func limitAnswer(w http.ResponseWriter, until time.Time) {
	_ = http.NewResponseController(w).SetWriteDeadline(until) // if the connection is closed, writing says so
}

// statusWriter notes the status of an answer.
type statusWriter struct {
	http.ResponseWriter
	status int
}

// WriteHeader implements http.ResponseWriter.
func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Hijack implements http.Hijacker, for WebSockets.
func (w *statusWriter) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(w.ResponseWriter).Hijack()
}

// Unwrap is for http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
