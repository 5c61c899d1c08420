package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/coder/websocket"
)

// servesAllowedOrigins checks that a client on another origin can use its password, but not the
// browser's webmail session.
func (f *front) servesAllowedOrigins() {
	const origin = "https://app.example.test"
	ctx, cancel := context.WithDeadline(f.t.Context(), givesUp(f.t))
	defer cancel()
	browser, site := f.browser(false)
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, site+"/.well-known/jmap", nil)
	check := func(login string, sessionStatus, socketStatus int) {
		req.Header.Set("Origin", origin)
		res, err := browser.Do(req.Clone(ctx))
		if err != nil {
			f.t.Fatal(err)
		}
		if res.Body.Close(); res.StatusCode != sessionStatus || res.Header.Get("Access-Control-Allow-Origin") != origin {
			f.t.Errorf("the session with %s: %+v", login, res)
		}
		socket, res, err := websocket.Dial(ctx, site+"/jmap/ws", &websocket.DialOptions{HTTPClient: browser, Subprotocols: []string{"jmap"}, HTTPHeader: req.Header})
		if err == nil {
			defer socket.CloseNow()
		}
		if res == nil || res.StatusCode != socketStatus {
			f.t.Errorf("a WebSocket with %s: %+v, %v", login, res, err)
		}
	}
	check("a cookie", http.StatusUnauthorized, http.StatusUnauthorized)
	req.SetBasicAuth(f.c.Accounts[0].Address, f.c.Accounts[0].Password)
	check("a password", http.StatusOK, http.StatusSwitchingProtocols)
}

// carriesWebSockets asks, hears of news, and sees the socket end with its login.
func (f *front) carriesWebSockets() {
	ctx, cancel := context.WithDeadline(f.t.Context(), givesUp(f.t))
	defer cancel()
	browser, site := f.browser(false)
	open := func(origin string) (*websocket.Conn, *http.Response, error) {
		return websocket.Dial(ctx, site+"/jmap/ws", &websocket.DialOptions{HTTPClient: browser, Subprotocols: []string{"jmap"}, HTTPHeader: http.Header{"Origin": {origin}}})
	}
	if _, res, _ := open("https://elsewhere.test"); res == nil || res.StatusCode != http.StatusForbidden {
		f.t.Errorf("a page of another site opens a WebSocket: %+v", res)
	}
	socket, _, err := open(site)
	if err != nil {
		f.t.Fatal(err)
	}
	defer socket.CloseNow()
	socket.SetReadLimit(-1)
	hear := func(part string) {
		for {
			_, message, err := socket.Read(ctx)
			if err != nil {
				f.t.Fatalf("the WebSocket ends before %.40q: %v", part, err)
			}
			if strings.Contains(string(message), part) {
				return
			}
		}
	}
	long := strings.Repeat("0123456789", 50_000)
	for _, message := range []string{`{"@type": "WebSocketPushEnable"}`,
		fmt.Sprintf(`{"@type": "Request", "using": ["urn:ietf:params:jmap:core"], "methodCalls": [["Core/echo", {"s": %q}, "c"]]}`, long)} {
		if err := socket.Write(ctx, websocket.MessageText, []byte(message)); err != nil {
			f.t.Fatal(err)
		}
	}
	hear(long)
	f.logIn(0).imap("APPEND INBOX {14+}\r\nSubject: s\r\n\r\n")
	hear("StateChange")
	res, err := browser.Post(site+"/auth/logout", "application/json", strings.NewReader("{}"))
	if err != nil {
		f.t.Fatal(err)
	}
	res.Body.Close()
	for err == nil {
		_, _, err = socket.Read(ctx)
	}
	if ctx.Err() != nil {
		f.t.Error("the WebSocket outlives its login")
	}
}

// carriesManyTabs has event streams, which have no end, on the one connection of HTTP/2 that all tabs of a browser share.
func (f *front) carriesManyTabs() {
	browser, site := f.browser(true)
	ctx, cancel := context.WithDeadline(f.t.Context(), givesUp(f.t))
	defer cancel()
	for tab := range 20 {
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, site+"/jmap/events?types=*&closeafter=no&ping=0", nil)
		res, err := browser.Do(req)
		if err != nil || res.StatusCode != http.StatusOK {
			f.t.Fatalf("the event stream of tab %d: %+v, %v", tab, res, err)
		}
		defer res.Body.Close()
	}
	if code, text := get(browser, site+"/jmap/session"); code != http.StatusOK {
		f.t.Errorf("beside the event streams a request gets %d %s", code, text)
	}
}

// countsConnectionsToTheInside has one connection of a stranger ask for what takes a new one to the store node each time.
func (f *front) countsConnectionsToTheInside() {
	f.c.command(0, "set", "frontends.connections_per_minute", "5")
	defer f.c.command(0, "set", "frontends.connections_per_minute", "3000")
	f.c.until("the front end knows the limit", func() bool {
		d := f.dial("smtp", "10.1.2.5")
		defer d.Close()
		return strings.HasPrefix(d.say("", ""), "421 ")
	})
	stranger := &http.Client{Transport: &http.Transport{ForceAttemptHTTP2: true, DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		tc := f.tlsConfig()
		tc.NextProtos = []string{"h2"}
		c := tls.Client(f.dial("https", "10.1.2.6").Conn, tc)
		return c, c.HandshakeContext(ctx)
	}}}
	defer stranger.CloseIdleConnections()
	for range 200 {
		if code, _ := get(stranger, "https://"+f.at("https")+"/jmap/events"); code == http.StatusTooManyRequests {
			return
		}
	}
	f.t.Error("one connection of a stranger makes any number of them to the store node")
}
