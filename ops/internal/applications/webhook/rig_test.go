package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/web/public"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// rig is a real state with two accounts, and a mock application. statetest checks the state's
// invariants when the test ends.
type rig struct {
	*Service
	t        *testing.T
	state    *statetest.Alone
	an, binh uint64
	app      *httptest.Server
	allowed  []netip.AddrPort
	workers  map[uint64]*worker
	log      strings.Builder

	mu       sync.Mutex
	respond  func(http.ResponseWriter, request)
	requests []request
}

type request struct {
	ID, Type string
	Data     mailData
	header   http.Header
	body     []byte
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func ptr[T any](value T) *T { return &value }

func newRig(t *testing.T) *rig {
	r := &rig{t: t, state: statetest.New(t), workers: map[uint64]*worker{}}
	r.an, r.binh = r.state.AddAccount("an@a.test"), r.state.AddAccount("binh@b.test")
	r.serve(httptest.NewServer)
	r.answer(http.StatusNoContent)
	r.Service = &Service{Store: r.state, Sealer: &seal.Sealer{}, Now: func() time.Time { return r.state.Now },
		Logger: slog.New(slog.NewTextHandler(&r.log, nil)),
		Dialer: public.Dialer{
			Lookup: func(context.Context, string, string) ([]netip.Addr, error) {
				return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
			},
			Dial:       r.dial,
			Own:        func(context.Context) ([]netip.Prefix, error) { return nil, nil },
			Exceptions: r.exceptions,
		}}
	r.replaceKey()
	return r
}

func (r *rig) replaceKey() { r.Sealer.Use(must(seal.ParseKey(seal.RandomKey()))) }

func (r *rig) serve(start func(http.Handler) *httptest.Server) {
	r.app = start(r)
	r.t.Cleanup(r.app.Close)
	r.allow(netip.MustParseAddrPort(r.app.Listener.Addr().String()))
}

func (r *rig) allow(servers ...netip.AddrPort) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.allowed = servers
}

func (r *rig) exceptions() []netip.AddrPort {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.allowed
}

// dial connects to nothing but the mock, even if the guard is broken.
func (r *rig) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if address != r.app.Listener.Addr().String() {
		r.t.Errorf("the guard allowed %s", address)
		return nil, errors.ErrUnsupported
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (r *rig) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	got := request{header: req.Header, body: must(io.ReadAll(req.Body))}
	if err := json.Unmarshal(got.body, &got); err != nil {
		r.t.Error(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.requests = append(r.requests, got)
	r.respond(w, got)
}

func (r *rig) answerWith(respond func(http.ResponseWriter, request)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.respond = respond
}

// answer sets the application's status, and optionally the name and value of a header field.
func (r *rig) answer(status int, field ...string) {
	r.answerWith(func(w http.ResponseWriter, _ request) {
		if len(field) > 0 {
			w.Header().Set(field[0], field[1])
		}
		w.WriteHeader(status)
	})
}

// subscribe adds the webhook "app". Every credential in its URL contains "hidden".
func (r *rig) subscribe(req admin.MailWebhookRequest) admin.MailWebhook {
	req.Name, req.URL = "app", ptr(strings.Replace(r.app.URL, "127.0.0.1", "user:hidden@app.test", 1)+"/hidden?key=hidden")
	return must(r.add(r.t.Context(), req))
}

func (r *rig) resume() {
	must(r.set(r.t.Context(), admin.MailWebhookRequest{Name: "app", Paused: ptr(false)}))
}

func (r *rig) status() admin.MailWebhook {
	return must(r.show(r.t.Context(), admin.MailWebhookName{Name: "app"}))
}

// receive delivers n external messages to binh.
func (r *rig) receive(prefix string, n int) {
	for i := range n {
		r.state.Send(statetest.Queued{ID: fmt.Sprint(prefix, i), From: "x@far.test", Accounts: []uint64{r.binh}})
	}
}

// submit sends the message q1 from an.
func (r *rig) submit(accounts []uint64, entries ...*storepb.QueueEntry) {
	r.state.Send(statetest.Queued{ID: "q1", From: "an@a.test", Accounts: accounts, To: entries,
		Origin: &storepb.Origin{Listener: "submission", Account: r.an, MessageId: "<1@a.test>"}})
}

// after advances the clock, lets the workers send what is due, and returns the new requests.
func (r *rig) after(d time.Duration) (requests []request) {
	r.state.Now = r.state.Now.Add(d)
	for _, h := range must(r.webhooks()) {
		if r.workers[h.Id] == nil {
			r.workers[h.Id] = &worker{Service: r.Service, id: h.Id}
		}
		for more := true; more; {
			more, _ = r.workers[h.Id].step(r.t.Context())
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	requests, r.requests = r.requests, nil
	return requests
}

func (r *rig) wantRequests(d time.Duration, n int) []request {
	r.t.Helper()
	got := r.after(d)
	if len(got) != n {
		r.t.Fatalf("%d requests after %v, want %d; %+v", len(got), d, n, r.status())
	}
	return got
}

// wantEvents compares the due events, sorted, as "type recipient status [original recipient]".
func (r *rig) wantEvents(want ...string) {
	r.t.Helper()
	var got []string
	for _, e := range r.after(0) {
		fields := []string{strings.TrimPrefix(e.Type, typePrefix), e.Data.Recipient, e.Data.Status, e.Data.OriginalRecipient}
		got = append(got, strings.TrimSpace(strings.Join(fields, " ")))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.t.Errorf("events %q, want %q", got, want)
	}
}

func (r *rig) wantFindings(want ...string) {
	r.t.Helper()
	var got []string
	for _, f := range r.Findings() {
		got = append(got, f.Code)
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("findings %q, want %q", got, want)
	}
}
