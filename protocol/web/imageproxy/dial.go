package imageproxy

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	dialTime     = 4 * time.Second // for one address
	maxAddresses = 4               // that are tried for one name
)

// dial is the only way out, for the first request as for redirects. It connects to the address that it has checked, never to a name, so a second answer
// of the DNS changes nothing.
func (p *Proxy) dial(ctx context.Context, _, target string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTime) // net/http goes on dialling when the request has ended
	defer cancel()
	allowed, err := p.allowed(ctx, target)
	if err != nil {
		return nil, err
	}
	for _, to := range allowed[:min(len(allowed), maxAddresses)] {
		one, cancel := context.WithTimeout(ctx, dialTime)
		var c net.Conn
		c, err = p.cfg.Dial(one, "tcp", to.String())
		cancel()
		if err == nil {
			return c, nil
		}
	}
	return nil, err
}

// allowed are the addresses of "host:port" that may be dialled; ErrForbidden if there is none.
func (p *Proxy) allowed(ctx context.Context, target string) (list []netip.AddrPort, err error) {
	host, port, err := net.SplitHostPort(target)
	if err != nil {
		return nil, err
	}
	addresses, err := p.addresses(ctx, host)
	if err != nil {
		return nil, err
	}
	for _, a := range addresses {
		to, err := netip.ParseAddrPort(net.JoinHostPort(a.Unmap().String(), port))
		if err == nil && p.permits(ctx, to) {
			list = append(list, to)
		}
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s: %w", target, ErrForbidden)
	}
	return list, nil
}

func (p *Proxy) permits(ctx context.Context, to netip.AddrPort) bool {
	if slices.Contains(p.cfg.Exceptions(), to) {
		return true
	}
	if to.Port() != 80 && to.Port() != 443 {
		return false
	}
	own, err := p.cfg.Own(ctx)
	return err == nil && public(to.Addr(), own)
}

func (p *Proxy) addresses(ctx context.Context, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	return p.cfg.Lookup(ctx, "ip", host)
}
