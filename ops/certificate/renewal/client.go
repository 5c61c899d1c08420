package renewal

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/quorumail/quorumail/ops/admin"
)

const (
	requestTimeout = 30 * time.Second
	issueTimeout   = 5 * time.Minute // for which an order that is finalized is followed in one attempt
	maxAnswerBytes = 256 << 10
)

// client speaks to the server for one piece of work.
type client struct {
	*acme.Client
	account acme.Account
	wire    *wire
}

func (s *Service) newClient(server admin.ACMEServer) *client {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if server.Roots != "" {
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM([]byte(server.Roots)) // they were checked when they were named
	}
	w := &wire{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config}}
	return &client{wire: w, Client: &acme.Client{Directory: server.Directory, UserAgent: "quorumail/" + s.cfg.Version, PollTimeout: issueTimeout,
		HTTPClient: &http.Client{Transport: w, Timeout: requestTimeout}}}
}

// clientOf speaks for the record's account.
func (s *Service) clientOf(r *record) (*client, error) {
	key, err := s.openKey(accountSeal, r.AccountKey)
	if err != nil {
		return nil, err
	}
	c := s.newClient(r.Server)
	c.account = acme.Account{Location: r.Account, PrivateKey: key}
	return c, nil
}

func (c *client) close() { c.wire.CloseIdleConnections() }

// wire does what the library leaves out: it bounds answers, and notes how long the server wants to be left alone.
type wire struct {
	*http.Transport
	wait atomic.Int64 // a time.Duration, from the last refusal that named one
}

func (w *wire) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, errors.New("ACME requires HTTPS") // RFC 8555 §6.1
	}
	answer, err := w.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode == http.StatusTooManyRequests || answer.StatusCode == http.StatusServiceUnavailable {
		w.wait.Store(int64(retryAfter(answer.Header)))
	}
	answer.Body = http.MaxBytesReader(nil, answer.Body, maxAnswerBytes)
	return answer, nil
}

// retryAfter reads RFC 9110 §10.2.3. No limit of a known server lasts longer than a week.
func retryAfter(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 32); err == nil {
		return min(time.Duration(seconds)*time.Second, week)
	}
	if at, err := http.ParseTime(text); err == nil {
		return min(max(time.Until(at), 0), week)
	}
	return 0
}

// limitedUntil is the zero time unless the server has asked for a pause (RFC 8555 §6.6).
func (c *client) limitedUntil(now time.Time) time.Time {
	if wait := time.Duration(c.wire.wait.Load()); wait > 0 {
		return now.Add(wait)
	}
	return time.Time{}
}

// problemOf is the server's own word in an error, if it has one.
func problemOf(err error) (acme.Problem, bool) {
	if p, ok := errors.AsType[*acme.Problem](err); ok && p != nil {
		return *p, true
	}
	return errors.AsType[acme.Problem](err)
}

// explain is an error without the library's count of attempts, and with what to do where that is known.
func explain(err error) string {
	if p, ok := problemOf(err); ok {
		return describe(p)
	}
	if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return fmt.Sprintf("the ACME server's TLS certificate is not trusted (%v); specify its CA: quorumail certificate on --ca FILE", bad.Err)
	}
	text := err.Error()
	if _, cause, found := strings.Cut(text, "performing request: "); found {
		return cause
	}
	return text
}

func describe(p acme.Problem) string {
	text := fmt.Sprintf("%s (%s)", cmp.Or(p.Detail, p.Title, "the server gave no reason"), strings.TrimPrefix(p.Type, acme.ProblemTypeNamespace))
	switch p.Type {
	case acme.ProblemTypeAccountDoesNotExist, acme.ProblemTypeUserActionRequired:
		return "run \"quorumail certificate on\" again: " + text
	case acme.ProblemTypeBadCSR, acme.ProblemTypeBadPublicKey: // servers block a key that is known to others, and ours stays over renewals
		return `if the key was rejected, run "quorumail certificate new-key", then "renew": ` + text
	}
	return text
}
