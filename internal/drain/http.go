package drain

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// Requests tracks the work of HTTP servers. http.Server.Shutdown alone is not enough: it drops the
// first request of a new connection, and closes a keep-alive connection whose next request is in
// flight. The zero value is ready for use.
type Requests struct {
	mu        sync.Mutex
	running   int
	last      time.Time             // when a request last began or ended
	fresh     map[net.Conn]struct{} // connections before their first request
	closeFrom time.Time             // responses close their connection from then on; zero: never
}

type requestsKey struct{}

// Handler tracks the requests to next. A drain does not wait for requests to streamPaths, which
// have no end of their own.
func (q *Requests) Handler(next http.Handler, streamPaths ...string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, path := range streamPaths {
			if r.URL.Path == path {
				next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), requestsKey{}, q)))
				return
			}
		}
		if closing := q.count(1); closing {
			w.Header().Set("Connection", "close") // for HTTP/2, net/http sends GOAWAY instead
		}
		defer q.count(-1)
		next.ServeHTTP(w, r)
	})
}

// BeginRequest makes a drain wait for a request that arrives within a stream, such as a WebSocket,
// until done is called. ctx is the context of the stream.
func BeginRequest(ctx context.Context) (done func()) {
	q, tracked := ctx.Value(requestsKey{}).(*Requests)
	if !tracked {
		return func() {}
	}
	q.count(1)
	return func() { q.count(-1) }
}

func (q *Requests) count(delta int) (closing bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running, q.last = q.running+delta, time.Now()
	return !q.closeFrom.IsZero() && !q.last.Before(q.closeFrom)
}

// ConnState is for http.Server.ConnState. The server's ReadHeaderTimeout bounds the time for which
// a new connection can delay a drain.
func (q *Requests) ConnState(c net.Conn, state http.ConnState) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if state == http.StateNew {
		if q.fresh == nil {
			q.fresh = map[net.Conn]struct{}{}
		}
		q.fresh[c] = struct{}{}
	} else if _, fresh := q.fresh[c]; fresh {
		delete(q.fresh, c)
		if state != http.StateClosed {
			q.last = time.Now() // its first request follows
		}
	}
}

// Drain returns when no request is running or to be expected, when Limits.Total has passed or when
// ctx ends. A short series of requests may finish on its connection. After that, each response tells
// the client to reconnect, which cannot race with the client's next request.
func (q *Requests) Drain(ctx context.Context, l Limits) {
	ctx, cancel := context.WithTimeout(ctx, l.Total)
	defer cancel()
	began := time.Now()
	q.mu.Lock()
	q.closeFrom = began.Add(l.Idle)
	q.mu.Unlock()
	// Half the time is enough here, because HTTP clients expect idle connections to be closed.
	for q.busy(l.Idle/2, time.Since(began) >= l.Grace) && task.Sleep(ctx, pollInterval) {
	}
}

func (q *Requests) busy(idle time.Duration, overdue bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.running > 0 || !overdue && (len(q.fresh) > 0 || time.Since(q.last) < idle)
}
