package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// MicrosoftScope is the scope of application tokens for Exchange Online in the global cloud.
const MicrosoftScope = "https://outlook.office365.com/.default"

// MicrosoftTokenURL returns the token endpoint of a tenant in Microsoft's global cloud.
func MicrosoftTokenURL(tenant string) string {
	return "https://login.microsoftonline.com/" + url.PathEscape(tenant) + "/oauth2/v2.0/token"
}

const applicationAdvice = "check that the application has the permission IMAP.AccessAsApp and full access to the mailbox, and that IMAP is enabled for the mailbox"

// renewBefore is how long before its expiry a token is no longer used for new logins.
const renewBefore = 5 * time.Minute

// Application obtains and renews access tokens with the OAuth 2.0 client credentials grant.
// All accounts of an import share one Application.
type Application struct {
	TokenURL string
	ClientID string
	Secret   string
	Scope    string
	RootCAs  *x509.CertPool // for the token endpoint; nil for the system's

	mu      sync.Mutex
	current string    // guarded by mu
	renewAt time.Time // zero if the token has no known expiry; guarded by mu
}

// CheckTokenURL returns an error unless the client secret can be sent to address safely.
func CheckTokenURL(address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	ip, _ := netip.ParseAddr(u.Hostname()) // a host name is not a loopback address
	if u.Scheme == "https" && u.Host != "" || u.Scheme == "http" && (ip.IsLoopback() || u.Hostname() == "localhost") {
		return nil
	}
	return fmt.Errorf("%q is not an https:// URL", address)
}

// token returns a valid access token.
func (a *Application) token(ctx context.Context) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.current != "" && (a.renewAt.IsZero() || time.Now().Before(a.renewAt)) {
		return a.current, nil
	}
	t, err := a.request(ctx)
	if err != nil {
		return "", fmt.Errorf("get an access token from %s: %w", a.TokenURL, err)
	}
	if a.current, a.renewAt = t.AccessToken, t.Expiry; !t.Expiry.IsZero() {
		a.renewAt = t.Expiry.Add(-min(renewBefore, time.Until(t.Expiry)/2))
	}
	return a.current, nil
}

// discard makes the next login request a new token, unless that has already happened.
func (a *Application) discard(token string) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.current == token {
		a.current = ""
	}
}

func (a *Application) request(ctx context.Context) (*oauth2.Token, error) {
	if err := CheckTokenURL(a.TokenURL); err != nil {
		return nil, fatalError{err}
	}
	client := &http.Client{
		Timeout:   time.Minute,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: a.RootCAs}},
		// A redirect could send the secret to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	grant := clientcredentials.Config{ClientID: a.ClientID, ClientSecret: a.Secret, TokenURL: a.TokenURL,
		Scopes: strings.Fields(a.Scope), AuthStyle: oauth2.AuthStyleInParams}
	t, err := grant.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
	if answer, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return nil, tokenRefusal(answer)
	}
	if err != nil {
		return nil, unreachableError{err}
	}
	return t, nil
}

// busyError is a temporary refusal of the token endpoint.
type busyError struct {
	error
	retryAfter time.Duration // 0 if the endpoint names no time
}

func tokenRefusal(e *oauth2.RetrieveError) error {
	description, _, _ := strings.Cut(e.ErrorDescription, "\n") // the other lines are trace ids
	err := errors.New(plaintext.Truncate(strings.TrimSpace(cmp.Or(e.ErrorCode, e.Response.Status)+" "+description), 500))
	if status := e.Response.StatusCode; status != http.StatusTooManyRequests && status < 500 {
		return fatalError{err}
	}
	seconds, _ := strconv.ParseUint(e.Response.Header.Get("Retry-After"), 10, 31) // it is optional
	return busyError{err, time.Duration(seconds) * time.Second}
}

// token returns the access token for a login, or "" if the login uses a password.
func (c Config) token(ctx context.Context) (string, error) {
	if c.Application != nil {
		return c.Application.token(ctx)
	}
	if c.TokenFile == "" {
		return "", nil
	}
	text, err := os.ReadFile(c.TokenFile)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err != nil {
		return "", fatalError{fmt.Errorf("read the token: %w", err)}
	}
	token := strings.TrimSpace(string(text))
	if token == "" { // retried, because the file may be being rewritten
		return "", fmt.Errorf("read the token: %s is empty", c.TokenFile)
	}
	return token, nil
}

// xoauth2 is the SASL mechanism that Gmail and Exchange Online use for access tokens.
type xoauth2 struct{ user, token string }

// Start implements sasl.Client.
func (x *xoauth2) Start() (mechanism string, first []byte, err error) {
	return "XOAUTH2", []byte("user=" + x.user + "\x01auth=Bearer " + x.token + "\x01\x01"), nil
}

// Next implements sasl.Client. A server that refuses says why, and waits for an empty answer.
func (x *xoauth2) Next([]byte) ([]byte, error) { return []byte{}, nil }
