package gateway

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/carry"
)

// Listeners are those of a front end, each with the server of a store node that gets its sessions. LMTP, which knows no login, is not among them.
var Listeners = map[string]string{"smtp": "smtp", "submission": "submission", "submissions": "submissions", "imap": "imap", "imaps": "imap",
	"pop3": "pop3", "pop3s": "pop3", "managesieve": "managesieve", "https": "https", "http": "http"}

// Sendmail is the server that takes the mail of a front end's own programs. It has no listener.
const Sendmail = "sendmail"

// openTime is how long a front end may take to say whose session a connection carries.
const openTime = 5 * time.Second

// maxOpening bounds the connections of one front end that have not said it yet. An honest one has a few for each of its links.
const maxOpening = 256

// maxConns bounds the connections of one front end, whatever the servers' own limits let in.
const maxConns = 100_000

// Nobody stands for a client whose address would give it rights. It is the dummy address of IPv4, which no host has.
var Nobody = netip.AddrFrom4([4]byte{192, 0, 0, 8})

func (g *Gateway) serveSession(ctx context.Context, line transport.Conn) {
	defer line.Close()
	leave := g.enter(line, 0)
	if leave == nil {
		return
	}
	defer leave()
	open, ok := g.readOpen(line)
	if !ok {
		return
	}
	c, to, err := g.accept(line, open)
	if err != nil {
		_ = carry.Write(line, carry.KindRefused, []byte(err.Error())) // the front end tries another node in any case
		return
	}
	if carry.Write(line, carry.KindAccepted) != nil || line.SetDeadline(time.Time{}) != nil {
		return
	}
	defer context.AfterFunc(ctx, func() { _ = line.Close() })()
	select {
	case to.conns <- c:
		c.Finish()
	case <-to.closed:
		c.Leave()
	}
}

func (g *Gateway) readOpen(line transport.Conn) (open carry.Open, ok bool) {
	g.mu.Lock()
	f := g.fronts[line.From]
	if f == nil || f.opening >= maxOpening {
		g.mu.Unlock()
		return open, false
	}
	f.opening++
	g.mu.Unlock()
	defer func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		f.opening--
	}()
	frames := carry.Reader{From: line}
	ok = line.SetDeadline(time.Now().Add(openTime)) == nil && frames.ReadJSON(carry.KindOpen, &open) == nil
	return open, ok
}

func (g *Gateway) accept(line transport.Conn, open carry.Open) (*carry.Conn, *feed, error) {
	g.mu.Lock()
	to, f := g.feeds[Listeners[open.Listener]], g.fronts[line.From]
	if open.Listener == Sendmail {
		to = g.feeds[Sendmail]
	}
	crowded := f == nil || len(f.conns) > maxConns
	g.mu.Unlock()
	if to == nil || crowded || g.cfg.Fitness() == Unfit {
		return nil, nil, errors.New("this node is not accepting sessions of this kind")
	}
	key, err := g.cfg.StateKey()
	if err != nil {
		return nil, nil, err
	}
	// A state is good for one client of one front end.
	mac := func(state []byte) []byte {
		h := hmac.New(sha256.New, key)
		fmt.Fprintf(h, "%s %q %s\n", line.From, open.Listener, open.Client)
		h.Write(state)
		return h.Sum(nil)
	}
	believed := open
	if believed.State = nil; len(open.State) > 0 {
		state := open.State[min(sha256.Size, len(open.State)):]
		if !hmac.Equal(open.State[:len(open.State)-len(state)], mac(state)) {
			g.cfg.Logger.Warn("rejected session state from a front end: invalid signature", "id", line.From[:idLength])
			return nil, nil, errors.New("the session state has an invalid signature")
		}
		believed.State = state
	}
	if believed.Client, err = g.client(open); err != nil {
		return nil, nil, err
	}
	return carry.NewConn(line, believed, func(state []byte) []byte { return append(mac(state), state...) }), to, nil
}

// client is the address that the servers see. It is replaced here, and not only distrusted, for what is decided later goes by a message's client, too.
func (g *Gateway) client(open carry.Open) (netip.AddrPort, error) {
	trusted := func(a netip.Addr) bool {
		return open.Listener == "smtp" && slices.ContainsFunc(config.SMTPTrustedNetworks.From(g.cfg.Lookup), func(p netip.Prefix) bool { return p.Contains(a) })
	}
	a := open.Client.Addr().Unmap().WithZone("")
	if !a.IsValid() || a.IsLoopback() || a.IsUnspecified() || trusted(a) {
		a = Nobody
	}
	if trusted(a) {
		return netip.AddrPort{}, fmt.Errorf("smtp.trusted_networks includes %s, which is reserved for untrusted clients of front ends", Nobody)
	}
	return netip.AddrPortFrom(a, open.Client.Port()), nil
}

// Listen gives the sessions for one of the servers in Listeners, as *carry.Conn, until the listener is closed.
func (g *Gateway) Listen(server string) net.Listener {
	f := &feed{conns: make(chan net.Conn), closed: make(chan struct{})}
	f.close = sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		delete(g.feeds, server)
		close(f.closed)
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	g.feeds[server] = f
	return f
}

// feed is a listener for the sessions of front ends.
type feed struct {
	conns  chan net.Conn
	closed chan struct{}
	close  func()
}

func (f *feed) Accept() (net.Conn, error) {
	select {
	case c := <-f.conns:
		return c, nil
	case <-f.closed:
		return nil, net.ErrClosed
	}
}

func (f *feed) Close() error   { f.close(); return nil }
func (f *feed) Addr() net.Addr { return &net.UnixAddr{Name: "front ends"} }
