package serving

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/listen"
	"github.com/quorumail/quorumail/store"
)

// Ports opens listeners and records their addresses.
type Ports struct {
	Node    *config.Config
	Logger  *slog.Logger
	Sockets listen.Sockets // all listeners and their connections

	mu        sync.Mutex
	addresses map[string]string // by listener name; guarded by mu
}

// Listener describes a listener for clients.
type Listener struct {
	Name        string // in the configuration
	Server      func(*tls.Config) (Server, error)
	ImplicitTLS bool // the listener terminates TLS, and the server sees plain text
	// Optional is a default address that earlier releases did not use, so another program may have
	// it. In that case the node runs without this listener.
	Optional string
	// OpenWhile, if not nil, closes the port whenever it returns false.
	OpenWhile func() bool
}

// Server serves the clients of one listener.
type Server interface {
	Serve(context.Context, net.Listener) error // until the context ends and all sessions are notified
	Drain(context.Context, drain.Limits)       // before that: until the sessions are idle and have ended
	EndSessions(store.AccountID)               // after a password change or a suspension
	Cut() int                                  // operations that Serve did not wait for
}

// Addresses returns the addresses of the listeners that have been opened, by name.
func (p *Ports) Addresses() map[string]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.addresses)
}

func (p *Ports) note(name, address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.addresses == nil {
		p.addresses = map[string]string{}
	}
	p.addresses[name] = address
}

// Listen opens a TCP listener.
func (p *Ports) Listen(name, address string) (net.Listener, error) {
	l, err := listen.TCP(address)
	if err != nil {
		return nil, fmt.Errorf("listen for %s: %s", name, config.PortTrouble(address, err))
	}
	p.note(name, l.Addr().String())
	return p.Sockets.Listener(l), nil
}

// ListenAdmin opens a listener for the admin API, on a TCP address or a Unix socket.
func (p *Ports) ListenAdmin(name, address string) (net.Listener, error) {
	l, err := admin.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("listen for %s: %s", name, config.PortTrouble(address, err))
	}
	p.note(name, address)
	return l, nil
}

// ListenClients opens a listener that can be drained, and that accepts the PROXY protocol if that
// is configured. See [Listener] for openWhile.
func (p *Ports) ListenClients(name, address string, openWhile func() bool) (*listen.Drained, error) {
	l, err := p.Listen(name, address)
	if err != nil {
		return nil, err
	}
	if openWhile != nil {
		l = listen.NewGated(l, openWhile, func(bound string) (net.Listener, error) { return p.Listen(name, bound) }, p.Logger)
	}
	if len(p.Node.Listeners.ProxyFrom) > 0 {
		l = listen.NewProxied(l, p.Node.Listeners.ProxyFrom, p.Logger)
	}
	return listen.NewDrained(l), nil
}

// Skip logs that the node runs without an optional listener.
func (p *Ports) Skip(name string, err error) {
	p.Logger.Warn("failed to open an optional listener; running without it. Set another address in the configuration, or turn it off", "pkg", "node", "listener", name, "err", err)
}

// Configured returns the configured listeners in the form "imap=host:port smtp=host:port".
func (p *Ports) Configured(listeners []Listener) string {
	var out []string
	for _, l := range listeners {
		if address := p.Node.Listeners.ByName()[l.Name]; address != "" {
			out = append(out, l.Name+"="+address)
		}
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

// openListener is an open listener and its server.
type openListener struct {
	name   string
	port   *listen.Drained // nil for the sessions of front ends
	accept net.Listener    // port, or TLS over it
	server Server
}

// openAll opens all configured listeners or none, because a client would hang on an open port that
// nobody serves.
func (p *Ports) openAll(listeners []Listener, tc *tls.Config) (open []openListener, err error) {
	defer func() {
		if err != nil {
			for _, o := range open {
				_ = o.port.Close()
			}
		}
	}()
	for _, l := range listeners {
		address := p.Node.Listeners.ByName()[l.Name]
		if address == "" {
			continue
		}
		o := openListener{name: l.Name}
		if o.server, err = l.Server(tc); err != nil {
			return open, err
		}
		if o.port, err = p.ListenClients(l.Name, address, l.OpenWhile); err != nil {
			if address == l.Optional {
				p.Skip(l.Name, err)
				err = nil
				continue
			}
			return open, err
		}
		o.accept = o.port
		if l.ImplicitTLS {
			o.accept = tls.NewListener(o.port, tc)
		}
		open = append(open, o)
	}
	return open, nil
}
