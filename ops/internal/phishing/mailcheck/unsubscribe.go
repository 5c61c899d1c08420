package mailcheck

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/internal/phishing/deception"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

const (
	oneClickBody = "List-Unsubscribe=One-Click"
	maxURLBytes  = 8 << 10
	maxListURLs  = 10
	// postTimeout is below the 15 seconds after which webmail repeats a request at another node.
	postTimeout = 10 * time.Second
)

// unsubscribeWays are the usable addresses of a List-Unsubscribe field (RFC 2369 §3.2).
type unsubscribeWays struct {
	Mailto string `json:"mailto,omitempty"`
	URL    string `json:"url,omitempty"` // HTTPS if there is such a URL, or else HTTP
	// OneClick says that MessageCheck/unsubscribe may post to URL.
	OneClick bool `json:"oneClick"`
}

var bracketed = lazy.Regexp(`<([^<>]+)>`)

func waysToUnsubscribe(m *deception.Message) (ways unsubscribeWays) {
	secure := false
	for _, match := range bracketed().FindAllStringSubmatch(m.Header.Get("List-Unsubscribe"), maxListURLs) {
		address := strings.Join(strings.Fields(match[1]), "") // RFC 2369 §2: whitespace is ignored
		switch u, err := url.Parse(address); {
		case err != nil || len(address) > maxURLBytes:
		case u.Scheme == "mailto" && ways.Mailto == "":
			ways.Mailto = address
		case u.Hostname() == "" || u.User != nil || secure:
		case u.Scheme == "https" || u.Scheme == "http" && ways.URL == "":
			ways.URL, secure = address, u.Scheme == "https"
		}
	}
	// RFC 8058 §3.1, §4: the URL is HTTPS, and a valid DKIM signature covers both fields.
	ways.OneClick = secure && strings.EqualFold(strings.TrimSpace(m.Header.Get("List-Unsubscribe-Post")), oneClickBody) &&
		m.Arrival.Signed("List-Unsubscribe", "List-Unsubscribe-Post")
	return ways
}

// unsubscribe makes the request of RFC 8058 §3.2. Repeating it does no harm.
func (s *Service) unsubscribe(ctx context.Context, c *jmapd.Call, m *message) (struct{}, error) {
	ways := waysToUnsubscribe(m.Message)
	if !ways.OneClick {
		return struct{}{}, jmap.Fail("forbidden", "this message has no signed one-click unsubscribe address")
	}
	release, allowed := s.posts.Acquire(c.User.Account, s.cfg.Now())
	if !allowed {
		return struct{}{}, jmap.Fail("rateLimit", "too many requests to unsubscribe: try again in a minute")
	}
	defer release()
	if !s.post(ctx, ways.URL) { // the cause would tell the user about the node's network
		return struct{}{}, jmap.Fail("unsubscribeFailed", "the sender's server did not accept the request")
	}
	return struct{}{}, nil
}

// post reports whether the server accepted the request. It sends no cookies and no credentials. RFC 8058
// §3.1 forbids redirects, so a redirect counts as a failure and is not followed.
func (s *Service) post(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(oneClickBody))
	if err != nil {
		return false
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("User-Agent", "Mozilla/5.0 (compatible; Quorumail unsubscribe)")
	response, err := s.cfg.Transport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode/100 == 2
}
