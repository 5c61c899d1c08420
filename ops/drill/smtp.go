package drill

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/smtp"
	"slices"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
)

// Send delivers a message from and to address through the SMTP listener of this node that is bound
// to listen. proxies is listeners.proxy_from. An SMTP error reply is a *textproto.Error.
func Send(ctx context.Context, listen string, proxies []netip.Prefix, address string, message []byte) error {
	conn, err := dialLocal(ctx, listen, proxies)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	c, err := smtp.NewClient(conn, smtpd.ProbeDomain)
	if err != nil {
		return err
	}
	if err := c.Mail(address); err != nil {
		return err
	}
	if err := c.Rcpt(address); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(message); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	_ = c.Quit() // the message has been acknowledged
	return nil
}

// dialLocal connects from a loopback address, which is exempt from the greeting delay and from the
// limit on connections per address.
func dialLocal(ctx context.Context, listen string, proxies []netip.Prefix) (net.Conn, error) {
	to, err := netip.ParseAddrPort(listen)
	if err != nil {
		return nil, fmt.Errorf("parse the address of the SMTP listener: %w", err)
	}
	from, family := netip.AddrFrom4([4]byte{127, 0, 0, 1}), "TCP4"
	if to.Addr().IsUnspecified() { // Go binds both families
		to = netip.AddrPortFrom(from, to.Port())
	} else if to.Addr().Is6() {
		from, family = netip.IPv6Loopback(), "TCP6"
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}}
	conn, err := dialer.DialContext(ctx, "tcp", to.String())
	if err != nil || !slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(from) }) {
		return conn, err
	}
	// The listener takes this client for a proxy, and waits for the PROXY protocol header.
	if _, err := fmt.Fprintf(conn, "PROXY %[1]s %[2]s %[2]s %[3]d %[3]d\r\n", family, from, to.Port()); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}
