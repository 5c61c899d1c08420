package ui_test

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

// proxy is the address of one page, as a load balancer provides it. It repeats nothing: a request
// to a node that dies breaks off, and only the next one goes to another node.
type proxy struct {
	url     string
	route   *route
	between atomic.Pointer[interceptor]
	latency atomic.Int64 // a time.Duration
	stream  atomic.Pointer[eventStream]
}

// interceptor stands between the browser and the nodes.
type interceptor func(w http.ResponseWriter, r *http.Request, nodes http.Handler)

// eventStream is a page's open connection for push events.
type eventStream struct {
	node string
	body io.Closer
}

// startProxy serves until the account's test ends.
func startProxy(a *account) *proxy {
	x := &proxy{route: a.route}
	nodes := &httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "https", x.route.node().HTTPS },
		Transport:    a.cluster.client.Transport,
		ErrorLog:     log.New(io.Discard, "", 0),
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
		ModifyResponse: func(response *http.Response) error {
			if to := response.Request.URL; to.Path == "/jmap/events" {
				x.stream.Store(&eventStream{to.Host, response.Body})
			}
			return replaceUIFile(response)
		},
	}
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x.delay(r)
		if between := x.between.Load(); between != nil {
			(*between)(w, r, nodes)
			return
		}
		nodes.ServeHTTP(w, r)
	}))
	front.EnableHTTP2, front.Config.ErrorLog = true, nodes.ErrorLog
	front.StartTLS()
	a.t.Cleanup(func() { front.Config.Close(); front.Close() })     // Close alone waits for event streams
	x.url = strings.Replace(front.URL, "127.0.0.1", "localhost", 1) // passkeys need a name
	return x
}

// delay holds a request back as a slow network does.
func (x *proxy) delay(r *http.Request) {
	select {
	case <-time.After(time.Duration(x.latency.Load())):
	case <-r.Context().Done():
	}
}

// setLatency delays every request of the page. QUORUMAIL_LATENCY sets a minimum for all tests.
func (p *page) setLatency(latency time.Duration) {
	if text := os.Getenv("QUORUMAIL_LATENCY"); text != "" {
		minimum, err := time.ParseDuration(text)
		must(p.t, err)
		latency = max(latency, minimum)
	}
	p.proxy.latency.Store(int64(latency))
}

// intercept puts a handler between the page and the nodes, until the test or the step ends.
func (p *page) intercept(between interceptor) {
	p.proxy.between.Store(&between)
	p.t.Cleanup(func() { p.proxy.between.Store(nil) })
}

// serveFrom moves the page to a node, with its event stream if it is showing webmail.
func (p *page) serveFrom(at int) {
	p.t.Helper()
	p.proxy.route.at.Store(int32(at))
	if p.eval("!!document.querySelector('.shell:not(.admin)') && !document.querySelector('.gate')") == false {
		return
	}
	eventually(p.t, "the event stream to move", func() bool {
		stream := p.proxy.stream.Load()
		moved := stream != nil && stream.node == p.cluster.Nodes[at].HTTPS
		if stream != nil && !moved {
			stream.body.Close()
		}
		return moved
	})
}
