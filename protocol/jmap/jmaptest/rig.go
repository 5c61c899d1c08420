package jmaptest

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Rig is a real state and replica in memory. When the test ends, every invariant must hold.
type Rig struct {
	Store   *replica.Replica
	Machine *state.Machine
	Server  *jmapd.Server // after Serve
	// Memory is the budget that Serve gives the server. All of it must be free when the test ends.
	Memory *membudget.Budget

	t     testing.TB
	log   *alone
	blobs *hidingBlobs
	web   *httptest.Server
}

// SessionHeader, in Client.Header, makes the rig take a request for one of the mail page, with that jmapd.User.Session.
const SessionHeader = "Test-Session"

// New starts a rig whose commands are of the newest version.
func New(t testing.TB) *Rig { return NewAt(t, "", state.CommandVersion) }

// NewAt starts one whose state is in a folder ("": in memory), and whose commands are of some version.
func NewAt(t testing.TB, dir string, version uint32) *Rig {
	t.Helper()
	r, blobs := &Rig{t: t, Memory: membudget.New(256 << 20)}, blob.NewMemory()
	var err error
	r.Machine, err = state.Open(state.Config{Dir: dir, Self: Self, Blobs: blobs, OnFatal: func(err error) { t.Error(err) }})
	r.must(err)
	r.log, r.blobs = &alone{machine: r.Machine}, &hidingBlobs{Store: blobs}
	r.Store, err = replica.New(replica.Config{Self: Self, DataIncarnation: [16]byte{1}, Machine: r.Machine, Blobs: r.blobs, Log: r.log, Peers: r.log, Name: "n1",
		FreeBytes: func() (int64, error) { return 1 << 40, nil }, SpoolDir: t.TempDir()})
	r.must(err)
	r.must(r.log.apply(state.Entry{Configuration: &storepb.LogPosition{ConfigurationIndex: 1, Servers: []*storepb.ConfiguredServer{{Id: Self, Voter: true}}}}))
	var running sync.WaitGroup
	running.Go(func() { _ = r.Store.Run(t.Context()) })
	t.Cleanup(func() {
		running.Wait()
		if used := r.Memory.Used(); used != 0 { // all servers of the rig have stopped by now
			t.Errorf("requests did not give back %d bytes of memory", used)
		}
		r.must(r.Store.Close())
		r.must(r.Machine.Check())
		r.must(r.Machine.Close())
	})
	for r.Store.Ready() != nil {
		time.Sleep(time.Millisecond) // the replica has no signal for it
	}
	r.Do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: version}}})
	return r
}

func (r *Rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// CutOff takes the majority away from readers.
func (r *Rig) CutOff() { r.log.cutOff.Store(true) }

// Do carries out the operation of a command, which must succeed.
func (r *Rig) Do(c *storepb.Command) *storepb.Result {
	r.t.Helper()
	res, err := r.Store.Propose(r.t.Context(), func(to *storepb.Command) { to.Op = c.Op })
	r.must(err)
	return res
}

// Serve starts a server with some modules, to which clients go from now on. Any password is right there.
func (r *Rig) Serve(modules ...jmapd.Module) *Rig {
	r.t.Helper()
	server, err := jmapd.New(jmapd.Config{Store: r.Store, Modules: modules, Memory: r.Memory, Logger: slog.New(slog.NewTextHandler(r.t.Output(), nil))})
	r.must(err)
	var serving sync.WaitGroup // the HTTP server does not wait for WebSockets
	r.Server, r.web = server, httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		serving.Add(1)
		defer serving.Done()
		address, password, _ := req.BasicAuth()
		server.Serve(w, req, jmapd.User{Account: r.Account(address), Address: address, Remote: netip.IPv6Loopback(), Credential: password,
			Session: req.Header.Get(SessionHeader)})
	}))
	r.t.Cleanup(serving.Wait)
	r.t.Cleanup(r.web.Close)
	return r
}

// Account is that of an address. It is made if need be, with its domain.
func (r *Rig) Account(address string) store.AccountID {
	r.t.Helper()
	v := r.Store.View()
	defer v.Close()
	if a, err := v.AccountByAddress(address); err == nil {
		return store.AccountID(a.Id)
	}
	_, domain, _ := strings.Cut(address, "@")
	if _, err := v.Domain(domain); err != nil {
		r.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: domain}, Create: true}}})
	}
	put := &storepb.PutAccount{Account: &storepb.Account{Address: address}, Create: true}
	return store.AccountID(r.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: put}}).Id)
}

// Client logs in to the account of an address.
func (r *Rig) Client(address string) *Client {
	r.t.Helper()
	r.Account(address)
	return Connect(r.t, r.web.Client(), r.web.URL, address, "password")
}

// Deliver puts a message into the INBOX of an address.
func (r *Rig) Deliver(address, message string) *storepb.PlacedMessage {
	r.t.Helper()
	return r.Place(&storepb.Target{Account: uint64(r.Account(address)), InternalDateUnix: time.Now().Unix()}, message)
}

// Place puts a message into any mailbox.
func (r *Rig) Place(target *storepb.Target, message string) *storepb.PlacedMessage {
	r.t.Helper()
	body, err := r.Store.NewBody()
	r.must(err)
	summarizer := mime.NewSummarizer()
	_, err = io.WriteString(io.MultiWriter(body, summarizer), message)
	r.must(err)
	res, err := r.Store.AddMessage(r.t.Context(), body, &storepb.AddMessage{Summary: summarizer.Summary().Marshal(), Targets: []*storepb.Target{target}})
	r.must(err)
	return res.Placed[0]
}
