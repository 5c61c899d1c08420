package webhook

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/web/public"
	"github.com/quorumail/quorumail/store"
)

const maxURLBytes = 2048

var defaultPorts = map[string]string{"http": "80", "https": "443"}

// parseURL keeps the text out of its errors, because a URL may hold a credential.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || len(text) > maxURLBytes || defaultPorts[u.Scheme] == "" || u.Hostname() == "" {
		return nil, store.Errorf(store.ErrInvalid, "the URL must look like https://app.example.org/hooks/mail, and have at most %d bytes", maxURLBytes)
	}
	if port, err := strconv.ParseUint(portOf(u), 10, 16); err != nil || port == 0 {
		return nil, store.Errorf(store.ErrInvalid, "the URL's port must be between 1 and 65535")
	}
	if name := u.Hostname(); !plaintext.IsASCII(name) { // the DNS and certificates have A-labels
		ascii, err := smtp.ParseASCIIDomain(name)
		if err != nil {
			return nil, store.Errorf(store.ErrInvalid, "the URL's host name is invalid")
		}
		u.Host = strings.Replace(u.Host, name, ascii, 1)
	}
	return u, nil
}

func portOf(u *url.URL) string   { return cmp.Or(u.Port(), defaultPorts[u.Scheme]) }
func hostPort(u *url.URL) string { return net.JoinHostPort(u.Hostname(), portOf(u)) }

// guard returns the dialer without its link-local exceptions, because hosting providers serve a
// machine's credentials at such addresses.
func (s *Service) guard() public.Dialer {
	d := s.Dialer
	d.Exceptions = func() []netip.AddrPort {
		linkLocal := func(server netip.AddrPort) bool { return server.Addr().IsLinkLocalUnicast() }
		return slices.DeleteFunc(slices.Clone(s.Dialer.Exceptions()), linkLocal)
	}
	return d
}

// checkAddress tells the administrator at once if the guard would refuse a URL. It connects to
// nothing. A name that does not resolve yet passes, since every connection is checked again.
func (s *Service) checkAddress(ctx context.Context, u *url.URL) error {
	dry := s.guard()
	dry.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }
	if _, err := dry.DialContext(ctx, "tcp", hostPort(u)); errors.Is(err, public.ErrForbidden) {
		return forbidden(u)
	}
	return nil
}

func forbidden(u *url.URL) error {
	return store.Errorf(store.ErrInvalid, "%s is not an external, public address with port 80 or 443; "+
		"to allow it, add its IP address and port to the setting webhook.private_servers (link-local addresses are always refused)", hostPort(u))
}
