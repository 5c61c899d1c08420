package webhook

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/protocol/web/public"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	requestTimeout   = 15 * time.Second
	maxResponseBytes = 64 << 10 // of the header, and of the body
	maxErrorBytes    = 500
)

// endpoint is a webhook with its secrets decrypted. Its connections last for one batch, so a change
// of the address guard or of the DNS applies to the next one.
type endpoint struct {
	url     *url.URL
	secrets [][]byte
	client  *http.Client
}

func (s *Service) openEndpoint(h *storepb.Webhook) (*endpoint, error) {
	text, err := s.Sealer.Open(urlSealName(h), h.SealedUrl)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the URL (set it again with \"quorumail webhook set --url\"): %w", err)
	}
	secret, err := s.Sealer.Open(secretSealName(h), h.SealedSecret)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the secret (replace it with \"quorumail webhook rotate\"): %w", err)
	}
	e := &endpoint{secrets: [][]byte{secret}}
	// The old secret may have been replaced because it can no longer be decrypted.
	if old, err := s.Sealer.Open(secretSealName(h), h.SealedOldSecret); err == nil && s.Now().UnixMilli() < h.OldSecretUntilUnixMs {
		e.secrets = append(e.secrets, old)
	}
	if e.url, err = parseURL(string(text)); err != nil {
		return nil, err
	}
	pins, err := tlspin.ParseList(h.Fingerprints)
	if err != nil {
		return nil, err
	}
	e.client = &http.Client{
		Timeout:       requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext:            s.guard().DialContext,
			TLSClientConfig:        tlspin.Trust{Pins: pins}.Config(e.url.Hostname()),
			TLSHandshakeTimeout:    requestTimeout,
			IdleConnTimeout:        requestTimeout,
			MaxIdleConnsPerHost:    parallelRequests,
			MaxResponseHeaderBytes: maxResponseBytes,
			DisableCompression:     true,
		},
	}
	return e, nil
}

func (e *endpoint) close() { e.client.CloseIdleConnections() }

// post sends one event. The response body is never reported, because it may quote the URL.
func (e *endpoint) post(ctx context.Context, p payload, now time.Time) response {
	req, err := e.request(ctx, p, now)
	if err != nil {
		return response{err: e.explain(err)}
	}
	res, err := e.client.Do(req)
	if err != nil {
		return response{err: e.explain(err)}
	}
	defer res.Body.Close()
	_, _ = io.CopyN(io.Discard, res.Body, maxResponseBytes) // so that the connection can be reused
	r := response{status: res.StatusCode, retryAfter: parseRetryAfter(res.Header.Get("Retry-After"), now)}
	if r.status/100 == 3 {
		r.err = fmt.Errorf("HTTP status %d: redirects are not followed, so set the final URL", r.status)
	} else if r.status/100 != 2 {
		r.err = fmt.Errorf("HTTP status %d %s", r.status, http.StatusText(r.status))
	}
	return r
}

func (e *endpoint) request(ctx context.Context, p payload, now time.Time) (*http.Request, error) {
	var buf bytes.Buffer
	encoder := json.NewEncoder(&buf)
	encoder.SetEscapeHTML(false) // keeps Message-IDs searchable in the application's logs
	if err := encoder.Encode(p); err != nil {
		return nil, err
	}
	body := bytes.TrimSpace(buf.Bytes())
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	timestamp := strconv.FormatInt(now.Unix(), 10)
	req.Header = http.Header{
		"Content-Type":      {"application/json"},
		"User-Agent":        {"Quorumail"},
		"webhook-id":        {p.ID},
		"webhook-timestamp": {timestamp},
		"webhook-signature": {sign(e.secrets, p.ID, timestamp, body)},
		"Idempotency-Key":   nil, // not sent; lets net/http retry if the endpoint closed an idle connection
	}
	return req, nil
}

// explain returns the cause of a failed request without the URL.
func (e *endpoint) explain(err error) error {
	var quoting *url.Error
	switch {
	case errors.Is(err, public.ErrForbidden):
		return forbidden(e.url)
	case !errors.As(err, &quoting):
		return err
	case quoting.Timeout():
		return fmt.Errorf("the request to %s timed out", e.url.Host)
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%s closed the connection without a response", e.url.Host)
	case strings.Contains(err.Error(), "malformed"), strings.Contains(err.Error(), "Location header"):
		// net/http has no types for these errors. They quote the response, which may repeat the URL.
		return fmt.Errorf("%s sent an invalid HTTP response", e.url.Host)
	}
	return quoting.Err
}

// response is the result of one request.
type response struct {
	err        error // nil: the endpoint accepted the event
	status     int   // 0: there was no HTTP response
	retryAfter time.Duration
}

// unavailable reports whether the failure concerns the endpoint rather than this event.
func (r response) unavailable() bool {
	switch r.status {
	case 0, http.StatusGone, http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

// errorText returns the error in a form that a command can carry, or "".
func (r response) errorText() string {
	if r.err == nil {
		return ""
	}
	return plaintext.Truncate(plaintext.ToPrintableASCII(r.err.Error()), maxErrorBytes)
}

// parseRetryAfter reads seconds or a date (RFC 9110 §10.2.3), up to maxRetry. Anything else is 0.
func parseRetryAfter(value string, now time.Time) (wait time.Duration) {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		wait = time.Duration(seconds) * time.Second
	} else if date, err := http.ParseTime(value); err == nil {
		wait = date.Sub(now)
	}
	return min(max(wait, 0), maxRetry)
}
