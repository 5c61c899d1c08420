package web

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Logins are tested with the real directory, in ops/directory.

func testServer(page http.HandlerFunc) *Server {
	lender := httptest.NewTLSServer(nil)
	defer lender.Close()
	return New(Config{TLS: &tls.Config{Certificates: lender.TLS.Certificates, SessionTicketsDisabled: true}, Page: page, PageVersion: "v1",
		MaxConnections: 3, PerAddress: func() int { return 2 }, Metrics: NewMetrics(), Logger: slog.New(slog.DiscardHandler)})
}

func TestGuards(t *testing.T) {
	routes := testServer(func(http.ResponseWriter, *http.Request) {}).routes()
	for _, tt := range []struct {
		request, header, body string
		status                int
		offersBasic           bool
	}{
		{request: "GET /", header: "Sec-Fetch-Site: cross-site", status: 200},
		{request: "GET /.well-known/jmap", header: "Accept: */*", status: 401, offersBasic: true},
		{request: "GET /jmap/session", header: "Sec-Fetch-Site: same-origin", status: 401},
		{request: "POST /jmap/api", header: "Sec-Fetch-Site: same-site", status: 403},
		{request: "GET /jmap/ws", header: "Origin: https://elsewhere.test", status: 403},
		{request: "GET /jmap/download/A1/B1/x", header: "Sec-Fetch-Site: cross-site", status: 403},
		{request: "POST /proxy/image", header: "Origin: null", status: 403},
		{request: "POST /auth/login", header: "Sec-Fetch-Site: cross-site", status: 403},
		{request: "POST /auth/logout", header: "Content-Type: text/plain", body: "{}", status: 415},
		{request: "POST /auth/logout", header: "Content-Type: application/json; charset=utf-8", body: "{}", status: 200},
		{request: "POST /auth/login", header: "Content-Type: application/json", body: `{"address": 1}`, status: 400},
		{request: "POST /auth/code", header: "Content-Type: application/json", body: "{}" + strings.Repeat(" ", maxJSONBytes), status: 400},
	} {
		method, path, _ := strings.Cut(tt.request, " ")
		name, value, _ := strings.Cut(tt.header, ": ")
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, strings.NewReader(tt.body))
		r.Header.Set(name, value)
		routes.ServeHTTP(w, r)
		h := w.Header()
		if w.Code != tt.status || strings.HasPrefix(h.Get("WWW-Authenticate"), "Basic") != tt.offersBasic ||
			h.Get("Content-Security-Policy") != contentPolicy || h.Get("X-Content-Type-Options") != "nosniff" || h.Get("Quorumail-Page") != "v1" {
			t.Errorf("%s with %s: %d, want %d; %v", tt.request, tt.header, w.Code, tt.status, h)
		}
	}
}

// pipes is a listener in memory, so that synctest's clock can run.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }
func (p pipes) Close() error   { close(p); return nil }

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

type connFrom struct {
	net.Conn
	host byte
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IP{192, 0, 2, c.host}, Port: 1} }

func (p pipes) dial(host byte) *tls.Conn {
	client, server := net.Pipe()
	p <- connFrom{server, host}
	return tls.Client(client, &tls.Config{InsecureSkipVerify: true})
}

func whileServing(t *testing.T, page http.HandlerFunc, test func(t *testing.T, l pipes, stop func())) {
	s := testServer(page)
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		l, served := make(pipes), make(chan error)
		go func() { served <- s.Serve(ctx, l) }()
		test(t, l, stop)
		stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
		<-time.After(time.Minute) // TLS tries to say goodbye
	})
}

func TestConnectionsAreLimited(t *testing.T) {
	whileServing(t, http.NotFound, func(t *testing.T, l pipes, _ func()) {
		for range 2 {
			var served []bool
			for _, host := range []byte{1, 1, 1, 2, 3} {
				served = append(served, l.dial(host).Handshake() == nil)
			}
			if fmt.Sprint(served) != "[true true false true false]" {
				t.Errorf("served: %v", served)
			}
			<-time.After(2 * headerTime) // they say nothing, and lose their places
		}
	})
}

func TestRequestsWithoutLoginAreLimited(t *testing.T) {
	var served atomic.Int32
	whileServing(t, func(http.ResponseWriter, *http.Request) { served.Add(1); <-time.After(time.Second) }, func(t *testing.T, l pipes, _ func()) {
		first, second := l.dialHTTP2(t, 1), l.dialHTTP2(t, 2)
		defer first.Close()
		defer second.Close()
		flood := func(c *http.ClientConn) int32 {
			for range 20 {
				r, _ := http.NewRequest("GET", "https://mail.example.test/", nil)
				go c.RoundTrip(r)
				synctest.Wait()
			}
			return served.Swap(0)
		}
		for range 2 {
			if a, b := flood(first), flood(second); a != 4 || b != 2 {
				t.Errorf("%d requests of one address and %d of the next were served at once", a, b)
			}
			<-time.After(2 * time.Second)
		}
	})
}

func TestColleaguesDoNotShareTheLimitOfRequests(t *testing.T) {
	var served atomic.Int32
	page := func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery == "login" {
			placeOf(r).LogIn(7, 1)
			return
		}
		served.Add(1)
		<-time.After(time.Second)
	}
	whileServing(t, page, func(t *testing.T, l pipes, _ func()) {
		user, colleague := l.dialHTTP2(t, 1), l.dialHTTP2(t, 1)
		defer user.Close()
		defer colleague.Close()
		get := func(c *http.ClientConn, query string, times int) int32 {
			for range times {
				r, _ := http.NewRequest("GET", "https://mail.example.test/?"+query, nil)
				go c.RoundTrip(r)
				synctest.Wait()
			}
			return served.Swap(0)
		}
		get(user, "login", 1)
		if a, b := get(user, "", 4), get(colleague, "", 20); a != 4 || b != 2 {
			t.Errorf("%d requests of a logged-in connection and %d of another from its address were served at once", a, b)
		}
		<-time.After(2 * time.Second)
	})
}

func (p pipes) dialHTTP2(t *testing.T, host byte) *http.ClientConn {
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(context.Context, string, string) (net.Conn, error) { return p.dial(host).NetConn(), nil }}
	c, err := transport.NewClientConn(t.Context(), "https", "mail.example.test:443")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSlowClientsAreDropped(t *testing.T) {
	const unfinished = " HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{"
	whileServing(t, http.NotFound, func(t *testing.T, l pipes, _ func()) {
		for request, limit := range map[string]time.Duration{"GET / HTTP/1.1\r\nHost": headerTime, "GET / HTTP/1.1\r\nHost: a\r\n\r\n": idleTime,
			"POST /auth/login" + unfinished: bodyTime, "POST /jmap/api" + unfinished: bodyTime, "POST /jmap" + unfinished: bodyTime} {
			c, began := l.dial(1), time.Now()
			io.WriteString(c, request)
			io.Copy(io.Discard, c)
			if took := time.Since(began).Truncate(time.Second); took != limit {
				t.Errorf("%q: dropped after %v, want %v", request, took, limit)
			}
		}
		deaf := l.dial(1)
		io.WriteString(deaf, "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
		<-time.After(2 * answerTime)
		if answer, _ := io.ReadAll(deaf); len(answer) > 0 {
			t.Error("the server waits for ever for a client that does not read")
		}
	})
}

func TestRequestUnderWayIsAnsweredWhenTheNodeStops(t *testing.T) {
	whileServing(t, func(http.ResponseWriter, *http.Request) { <-time.After(time.Second) }, func(t *testing.T, l pipes, stop func()) {
		c := l.dial(1)
		io.WriteString(c, "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
		synctest.Wait()
		stop()
		if res, err := http.ReadResponse(bufio.NewReader(c), nil); err != nil || res.StatusCode != 200 || !res.Close {
			t.Errorf("%v, %v", res, err)
		}
	})
}
