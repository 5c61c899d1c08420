package ldapclient

import (
	"context"
	"crypto/tls"
	"errors"
	"net/url"
	"sync"

	"github.com/quorumail/quorumail/internal/tlspin"
)

// Presented is the certificate that a server showed in a TLS handshake.
type Presented struct {
	tlspin.Certificate
	Rejected error // why it is not trusted; nil if it is
}

// Certificates returns the certificate of each server, in the order of Config.URLs, or nil for a
// server that presented none. It sends no password.
func (c *Client) Certificates(ctx context.Context) []*Presented {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	list := make([]*Presented, len(c.cfg.URLs))
	var wg sync.WaitGroup
	for i, u := range c.cfg.URLs {
		wg.Go(func() {
			h := c.newHandshake(u)
			if l, err := c.dialWith(ctx, u, h); err == nil {
				l.close()
			}
			list[i] = h.presented
		})
	}
	wg.Wait()
	return list
}

// handshake records the certificate of one connection, because the library's StartTLS keeps only
// the text of an error.
type handshake struct {
	config    *tls.Config
	presented *Presented
}

func (c *Client) newHandshake(u *url.URL) *handshake {
	h := &handshake{config: tlspin.Trust{Pins: c.cfg.Pins, Roots: c.cfg.Roots}.Config(u.Hostname())}
	verify := h.config.VerifyConnection
	h.config.VerifyConnection = func(s tls.ConnectionState) error {
		err := verify(s)
		if rejected, ok := errors.AsType[*tlspin.RejectedError](err); ok {
			h.presented = &Presented{rejected.Certificate, stableReason(rejected.Err)}
		} else if err == nil {
			h.presented = &Presented{Certificate: tlspin.Describe(s.PeerCertificates[0])}
		}
		return err
	}
	return h
}
