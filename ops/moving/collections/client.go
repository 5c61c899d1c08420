package collections

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/html/charset"

	"github.com/quorumail/quorumail/internal/linklocal"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/internal/tlspin"
)

const (
	maxRedirects     = 8
	maxResponseBytes = 64 << 20
	requestTimeout   = 5 * time.Minute
	// maxThrottled bounds how often one request waits for a server that throttles it.
	maxThrottled = 5
	maxPause     = 2 * time.Minute
)

// Source is an account on another CalDAV and CardDAV server.
type Source struct {
	// URL is that of the server, of the user's principal or home, or of one collection.
	URL            *url.URL
	User, Password string
	// Trust applies to the host of URL. Other hosts need a certificate from Trust.Roots or the system.
	Trust tlspin.Trust
	// OtherHosts may get the password too, over HTTPS. "*.example.org" matches all subdomains.
	OtherHosts []string
}

// errLogin means that the server rejected the user name or password.
var errLogin = errors.New("the server rejected the user name or password (HTTP 401); an account with 2FA needs an app password")

// statusError is a response that is not a success.
type statusError struct {
	method, url string
	code        int
}

func (e *statusError) Error() string {
	return fmt.Sprintf("%s %s: the server answered %d %s", e.method, e.url, e.code, http.StatusText(e.code))
}

// client sends the requests of one migration.
type client struct {
	Source
	named, others *http.Client
}

func newClient(s Source) *client {
	withTrust := func(t *http.Transport) *http.Client {
		t.DialContext = (&net.Dialer{Timeout: 30 * time.Second, Control: linklocal.Refuse}).DialContext
		// net/http would turn a redirected PROPFIND into a GET, and keep the password for subdomains.
		return &http.Client{Transport: t, Timeout: requestTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	}
	others := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: s.Trust.Roots}}
	return &client{s, withTrust(&http.Transport{TLSClientConfig: s.Trust.Config(s.URL.Hostname())}), withTrust(others)}
}

func (c *client) close() {
	c.named.CloseIdleConnections()
	c.others.CloseIdleConnections()
}

// CheckCertificate connects to the server without sending the password. An untrusted certificate
// causes a *tlspin.RejectedError.
func CheckCertificate(ctx context.Context, s Source) error {
	c := newClient(s)
	defer c.close()
	req, err := http.NewRequestWithContext(ctx, http.MethodOptions, s.URL.String(), nil)
	if err != nil {
		return err
	}
	resp, err := c.named.Do(req)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

func hostAndPort(u *url.URL) string {
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	return strings.ToLower(net.JoinHostPort(u.Hostname(), port))
}

// clientFor refuses a URL, from a redirect or a response, that must not get the password.
func (c *client) clientFor(u *url.URL) (*http.Client, error) {
	host := strings.ToLower(u.Hostname())
	listed := slices.ContainsFunc(c.OtherHosts, func(pattern string) bool {
		suffix, isWildcard := strings.CutPrefix(strings.ToLower(pattern), "*.")
		return isWildcard && strings.HasSuffix(host, "."+suffix) || strings.EqualFold(pattern, host)
	})
	switch {
	case u.Scheme == c.URL.Scheme && hostAndPort(u) == hostAndPort(c.URL):
		return c.named, nil
	case u.Scheme != "https":
		return nil, fmt.Errorf("the server refers to %s, which is not encrypted, so the password was not sent there", u.Redacted())
	case !listed:
		return nil, fmt.Errorf("the server refers to %s, so the password was not sent there; if you trust that host, use that URL or add --allow-host %s", u.Redacted(), host)
	case strings.EqualFold(host, c.URL.Hostname()):
		return c.named, nil
	}
	return c.others, nil
}

// do follows redirects, and returns the body of the successful response and its URL.
func (c *client) do(ctx context.Context, method string, u *url.URL, depth, body string) ([]byte, *url.URL, error) {
	for redirects, throttled := 0, 0; ; {
		resp, text, err := c.send(ctx, method, u, depth, body)
		if err != nil {
			return nil, nil, err
		}
		switch code := resp.StatusCode; {
		case code/100 == 2:
			return text, u, nil
		case code == http.StatusUnauthorized:
			return nil, nil, errLogin
		case code/100 == 3 && resp.Header.Get("Location") != "" && redirects < maxRedirects:
			redirects++
			u, err = resp.Location()
		case (code == http.StatusTooManyRequests || code == http.StatusServiceUnavailable) && throttled < maxThrottled:
			throttled++
			task.Sleep(ctx, pauseAfter(resp, throttled))
		default:
			err = &statusError{method, u.Redacted(), code}
		}
		if err != nil {
			return nil, nil, err
		}
	}
}

func pauseAfter(resp *http.Response, attempt int) time.Duration {
	seconds, err := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 16)
	if err != nil {
		seconds = 1 << attempt
	}
	return min(time.Duration(seconds)*time.Second, maxPause)
}

func (c *client) send(ctx context.Context, method string, u *url.URL, depth, body string) (*http.Response, []byte, error) {
	httpClient, err := c.clientFor(u)
	if err != nil {
		return nil, nil, err
	}
	req, err := http.NewRequestWithContext(ctx, method, u.String(), strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	req.SetBasicAuth(c.User, c.Password)
	req.Header.Set("User-Agent", "Quorumail migration")
	if body != "" {
		req.Header.Set("Content-Type", "application/xml; charset=utf-8")
		req.Header.Set("Depth", depth)
	}
	resp, err := httpClient.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes+1))
	if len(text) > maxResponseBytes {
		err = errTooLarge
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s %s: %w", method, u.Redacted(), err)
	}
	return resp, text, nil
}

var (
	errTooLarge = fmt.Errorf("the response is larger than %d MiB", maxResponseBytes>>20)
	errNotDAV   = errors.New("the response is not a WebDAV multistatus")
)

// isLocalFailure reports whether an error is about one URL, so that other requests may succeed.
func isLocalFailure(err error) bool {
	_, isStatus := errors.AsType[*statusError](err)
	return isStatus || errors.Is(err, errNotDAV) || errors.Is(err, errTooLarge)
}

// query sends a PROPFIND or REPORT, and returns the resources of its multistatus (RFC 4918 §13).
func (c *client) query(ctx context.Context, method string, u *url.URL, depth, body string) ([]resource, error) {
	text, u, err := c.do(ctx, method, u, depth, xml.Header+body)
	if err != nil {
		return nil, err
	}
	var all multistatus
	decoder := xml.NewDecoder(bytes.NewReader(text))
	decoder.CharsetReader = charset.NewReaderLabel
	if err := decoder.Decode(&all); err != nil {
		return nil, fmt.Errorf("%s %s: %w: %v", method, u.Redacted(), errNotDAV, err)
	}
	return all.resources(u)
}
