package s3proxy

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Fault is how the store seems to fail.
type Fault int

// The faults.
const (
	Healthy Fault = iota
	Down          // connections end without a response
	Hangs         // requests get no response, or only a part of it, until the fault is over
	Errors        // most requests get status 500 or 503, and half of those are carried out anyway
	Cuts          // the bodies of uploads and downloads end early
	Flips         // downloads of packs have a wrong bit
)

// Proxy forwards requests to one store. Its methods may be called concurrently.
type Proxy struct {
	upstream  string // host:port
	address   string
	server    *http.Server
	transport *http.Transport
	served    chan struct{}

	mu       sync.Mutex
	fault    Fault         // guarded by mu
	over     chan struct{} // closed when fault changes; guarded by mu
	trap     *Trap         // guarded by mu
	steps    *tracker      // guarded by mu
	packGets int           // guarded by mu
}

// Start serves a listener until Close. endpoint is the store's URL, http://HOST:PORT.
func Start(l net.Listener, endpoint string) *Proxy {
	p := &Proxy{upstream: strings.TrimPrefix(endpoint, "http://"), address: l.Addr().String(), served: make(chan struct{}), over: make(chan struct{}),
		transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 32, IdleConnTimeout: 10 * time.Second}, steps: newTracker()}
	p.server = &http.Server{Handler: http.HandlerFunc(p.serve), ReadTimeout: 2 * time.Minute}
	go func() {
		defer close(p.served)
		_ = p.server.Serve(l) // until Close
	}()
	return p
}

// Endpoint returns the URL that the nodes use in place of the store's.
func (p *Proxy) Endpoint() string { return "http://" + p.address }

// Close ends all connections.
func (p *Proxy) Close() error {
	err := p.server.Close()
	<-p.served
	p.transport.CloseIdleConnections()
	return err
}

// Fail makes the store fail in this way from now on.
func (p *Proxy) Fail(f Fault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.over)
	p.fault, p.over = f, make(chan struct{})
}

// PackReads returns how many GET requests for packs have arrived.
func (p *Proxy) PackReads() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.packGets
}

// Seen returns how often a step has begun.
func (p *Proxy) Seen(s Step) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.steps.seen[s]
}

// exchange is a request that has arrived whole.
type exchange struct {
	proxy *Proxy
	w     http.ResponseWriter
	r     *http.Request
	body  []byte
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		hangUp()
	}
	x := exchange{p, w, r, body}
	if fault, over, trap := p.admit(r); trap != nil {
		x.spring(trap)
	} else {
		x.serveWith(fault, over)
	}
}

// admit returns what is to be done to a request. It disarms a trap that it returns.
func (p *Proxy) admit(r *http.Request) (f Fault, over <-chan struct{}, trap *Trap) {
	from, _, _ := net.SplitHostPort(r.RemoteAddr) // a TCP address always has a port
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.Method == http.MethodGet && isPack(r.URL.Path) {
		p.packGets++
	}
	step := p.steps.next(from, r.Method, r.URL.Path)
	if t := p.trap; t != nil && t.Step == step && (t.From == "" || t.From == from) {
		trap, p.trap = t, nil
	}
	return p.fault, p.over, trap
}

func (x exchange) serveWith(f Fault, over <-chan struct{}) {
	switch download := x.r.Method == http.MethodGet; {
	case f == Down:
		hangUp()
	case f == Hangs:
		if download && rand.N(2) == 0 {
			x.respond(x.forward(), anyPart)
		}
		select {
		case <-over:
		case <-x.r.Context().Done():
		}
		hangUp()
	case f == Errors && rand.N(10) > 0:
		if rand.N(2) == 0 {
			x.forward()
		}
		x.w.WriteHeader([]int{http.StatusInternalServerError, http.StatusServiceUnavailable}[rand.N(2)])
	case f == Cuts && download:
		x.respond(x.forward(), anyPart)
		hangUp()
	case f == Cuts && len(x.body) > 0:
		x.forwardPart()
		hangUp()
	case f == Flips && download && isPack(x.r.URL.Path):
		x.respond(x.forward(), flipBit)
	default:
		x.respond(x.forward(), whole)
	}
}

// hangUp ends the handler, and closes its connection without completing the response.
func hangUp() { panic(http.ErrAbortHandler) }

// response is the store's, read whole.
type response struct {
	status int
	header http.Header
	body   []byte
}

// forward has the store carry the request out, even if the node has left meanwhile.
func (x exchange) forward() response {
	res, err := x.send(x.body)
	if err != nil {
		hangUp()
	}
	return res
}

// forwardPart gives the store less of the body than the request announces.
func (x exchange) forwardPart() {
	_, _ = x.send(anyPart(x.body)) // it must fail
}

func (x exchange) send(body []byte) (response, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(x.r.Context()), time.Minute)
	defer cancel()
	out := x.r.Clone(ctx) // keeps the Host header, which is signed
	out.RequestURI, out.URL.Scheme, out.URL.Host, out.Body = "", "http", x.proxy.upstream, http.NoBody
	if len(x.body) > 0 {
		out.Body = io.NopCloser(bytes.NewReader(body))
	}
	res, err := x.proxy.transport.RoundTrip(out)
	if err != nil {
		return response{}, err
	}
	defer res.Body.Close()
	content, err := io.ReadAll(res.Body)
	return response{res.StatusCode, res.Header, content}, err
}

// respond announces the whole body, and sends what edit makes of it.
func (x exchange) respond(res response, edit func([]byte) []byte) {
	for name, values := range res.header {
		x.w.Header()[name] = values
	}
	if len(res.body) > 0 {
		x.w.Header().Set("Content-Length", strconv.Itoa(len(res.body)))
	}
	x.w.WriteHeader(res.status)
	_, _ = x.w.Write(edit(res.body))            // the node may have left
	_ = http.NewResponseController(x.w).Flush() // the same
}

func whole(body []byte) []byte { return body }

// anyPart returns nothing half of the time, because a client that makes progress resumes without limit.
func anyPart(body []byte) []byte {
	if len(body) == 0 || rand.N(2) == 0 {
		return nil
	}
	return body[:rand.N(len(body))]
}

func flipBit(body []byte) []byte {
	if len(body) > 0 {
		body[rand.N(len(body))] ^= 1 << rand.N(8)
	}
	return body
}
