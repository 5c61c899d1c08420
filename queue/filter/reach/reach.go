// Package reach connects to a program that checks mail, at the first of its addresses that answers.
//
// Data flow: a setting has [Parse] read its list of addresses; a check has its [Dialer] connect for each question. Goroutines: none. A Dialer may be
// used by any number of them.
package reach

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// Parse reads addresses with commas or blanks between them: "127.0.0.1:3310", "[::1]:3310", "scanner.example.org:3310", a socket's path, and the ways in
// which the programs' own configurations write them ("inet:3310@127.0.0.1", "unix:/run/clamd.sock", "tcp:..."). port is that of addresses without one.
func Parse(list string, port int) (addresses []string, err error) {
	for one := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == ' ' }) {
		a, err := parseOne(one, port)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(addresses, a) {
			addresses = append(addresses, a)
		}
	}
	return addresses, nil
}

func parseOne(s string, port int) (string, error) {
	kind, rest, _ := strings.Cut(s, ":")
	switch strings.ToLower(kind) {
	case "unix", "local":
		s = rest
		if !strings.HasPrefix(s, "/") {
			return "", i18n.Errorf(nil, "scan.relative-socket", "the socket path %q must be absolute", s)
		}
	case "inet", "inet6", "tcp":
		s = rest
		if number, host, ok := strings.Cut(rest, "@"); ok {
			s = net.JoinHostPort(strings.Trim(host, "[]"), number)
		} else if _, err := strconv.Atoi(rest); err == nil {
			s = net.JoinHostPort("127.0.0.1", rest)
		}
	}
	if strings.HasPrefix(s, "/") {
		return s, nil
	}
	host, number, err := net.SplitHostPort(s)
	if err != nil {
		host, number = strings.Trim(s, "[]"), strconv.Itoa(port)
	}
	if n, err := strconv.ParseUint(number, 10, 16); err != nil || n == 0 {
		return "", i18n.Errorf(nil, "scan.invalid-port", "%q has an invalid port: use an address such as 127.0.0.1:%d, or a socket path", s, port)
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.String()
	} else if host, err = smtp.ParseDomain(host); err != nil {
		return "", i18n.Errorf(nil, "scan.invalid-address", "%q is not a valid address: use an address such as 127.0.0.1:%d, or a socket path", s, port)
	}
	return net.JoinHostPort(host, number), nil
}

// Dialer connects to one of several addresses that are as good as each other.
type Dialer struct {
	addresses []string // as Parse made them
	worked    atomic.Int64
}

// NewDialer makes a Dialer for at least one address.
func NewDialer(addresses []string) *Dialer { return &Dialer{addresses: addresses} }

// connectTime bounds one try, so that there is time for the next address.
const connectTime = 2 * time.Second

// Dial connects: first where it worked the last time, then to the others in their order.
func (d *Dialer) Dial(ctx context.Context) (net.Conn, error) {
	var failed []error
	first := int(d.worked.Load())
	for i := range d.addresses {
		at := (first + i) % len(d.addresses)
		c, err := dialOne(ctx, d.addresses[at])
		if err == nil {
			d.worked.Store(int64(at))
			return c, nil
		}
		if failed = append(failed, err); ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(failed...)
}

func dialOne(ctx context.Context, address string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: connectTime}
	if strings.HasPrefix(address, "/") {
		return dialer.DialContext(ctx, "unix", address)
	}
	return dialer.DialContext(ctx, "tcp", address)
}

// Bind has a connection's reads and writes fail when ctx ends. The function that comes back unbinds it.
func Bind(ctx context.Context, c net.Conn) (unbind func() bool) {
	return context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) }) // a connection that cannot have deadlines is closed by its user
}
