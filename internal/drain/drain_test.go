package drain

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// The tests run on synctest's clock.

func TestWhenAConnectionIsEnded(t *testing.T) {
	l := DefaultLimits()
	const second = time.Second
	type pause func(time.Duration) bool // false once the connection has been ended
	wait := func(a *Activity, p pause, d time.Duration) bool {
		a.BeginRead()
		defer a.EndRead()
		return p(d)
	}
	commands := func(a *Activity, p pause, n int) {
		for a.MarkIdle(); n > 0 && wait(a, p, second); n-- {
			a.MarkRunning()
			a.MarkIdle()
		}
	}
	for _, tt := range []struct {
		name   string
		client func(*Activity, pause)
		want   string
		at     time.Duration
	}{
		{"idle", func(a *Activity, p pause) { a.MarkIdle(); wait(a, p, time.Hour) }, "end", l.Idle},
		{"short session", func(a *Activity, p pause) { commands(a, p, 5) }, "", 5 * second},
		{"never pauses", func(a *Activity, p pause) { commands(a, p, 1000) }, "end", l.Grace + closingOperations*second},
		{"stalled", func(a *Activity, p pause) { wait(a, p, time.Hour) }, "abort", l.Stall},
		{"long command, then logout", func(a *Activity, p pause) { p(40 * second); commands(a, p, 2) }, "", 42 * second},
		{"endless upload", func(a *Activity, p pause) {
			for range 30 {
				wait(a, p, 7*second)
			}
		}, "", l.Total},
	} {
		synctest.Test(t, func(t *testing.T) {
			var g Group
			ended, done, got := make(chan string, 1), make(chan struct{}), ""
			a := g.Add(func() { ended <- "end" }, func() { ended <- "abort" })
			go func() {
				defer close(done)
				defer a.Remove()
				tt.client(a, func(d time.Duration) bool {
					select {
					case got = <-ended:
						return false
					case <-time.After(d):
						return true
					}
				})
			}()
			began := time.Now()
			aborted := g.Drain(t.Context(), l)
			took := time.Since(began)
			if <-done; got != tt.want || took < tt.at || took > tt.at+second+pollInterval || (aborted == 1) != (got == "abort") {
				t.Errorf("%s: %q after %v with %d aborted; want %q after %v", tt.name, got, took, aborted, tt.want, tt.at)
			}
		})
	}
}

func TestSilentHandshakeIsCancelled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Group
		l, began := DefaultLimits(), time.Now()
		a := g.Add(func() {}, func() {})
		go func() {
			defer a.Remove()
			ctx, done := a.BeginHandshake(t.Context())
			defer done()
			<-ctx.Done()
		}()
		task.Sleep(t.Context(), l.Grace/2)
		aborted := g.Drain(t.Context(), l)
		if took := time.Since(began).Truncate(time.Second); took != l.Grace || aborted != 0 {
			t.Errorf("the drain ended after %v with %d aborted", took, aborted)
		}
	})
}

func TestHTTPDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Requests
		l, began := DefaultLimits(), time.Now()
		handler := q.Handler(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/ws" {
				done := BeginRequest(r.Context())
				task.Sleep(t.Context(), time.Minute)
				done()
				<-t.Context().Done()
			}
		}), "/ws")
		get := func(path string) string {
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
			return w.Header().Get("Connection")
		}
		conn := &net.TCPConn{}
		q.ConnState(conn, http.StateNew)
		go func() {
			if get("/") != "" {
				t.Error("a short series of requests loses its connection")
			}
			task.Sleep(t.Context(), 2*l.Idle) // a slow TLS handshake
			q.ConnState(conn, http.StateActive)
			if get("/") != "close" {
				t.Error("a busy client is not told to reconnect")
			}
			get("/ws")
		}()
		q.Drain(t.Context(), l)
		if took := time.Since(began).Truncate(time.Second); took != 2*l.Idle+time.Minute {
			t.Errorf("the drain took %v", took)
		}
	})
}
