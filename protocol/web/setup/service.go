package setup

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/autoconfig"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

// Service answers. All of it is required.
type Service struct {
	Describe    func() autoconfig.Description
	Accounts    Accounts
	Sealer      Sealer
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error) // signs profiles
	Now         func() time.Time
	Logger      *slog.Logger
}

// Accounts is the site's directory.
type Accounts interface {
	// HasDomain asks no other node.
	HasDomain(domain string) bool
	// User is the address and name of an account. It asks no other node.
	User(store.AccountID) (autoconfig.User, error)
	// HasAppPassword tells whether it can be used now, as the whole cluster sees it.
	HasAppPassword(ctx context.Context, account store.AccountID, id string) (bool, error)
}

// Sealer encrypts under a key that all nodes have.
type Sealer interface {
	Seal(name string, secret []byte) ([]byte, error)
	Open(name string, sealed []byte) ([]byte, error)
}

const (
	outlookPath = "/autodiscover/autodiscover.xml"
	pagePath    = "/setup"
	textPath    = "/setup.txt"
	profilePath = "/setup.mobileconfig"
)

var (
	errNoAddress = errors.New("invalid email address")
	errForeign   = errors.New("not a local domain")
	errExpired   = errors.New("the link has expired")
)

type endpoint func(http.ResponseWriter, *http.Request) error

// route ignores case, as Microsoft's servers do. Plain: the answer may go without TLS.
func (s *Service) route(r *http.Request) (answer endpoint, plain bool) {
	switch path := strings.TrimSuffix(strings.ToLower(r.URL.Path), "/"); {
	case path == outlookPath:
		return s.outlook, false
	case strings.HasPrefix(path+"/", "/autodiscover/autodiscover.json/"):
		return s.outlookJSON, false
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
	case strings.TrimPrefix(path, "/.well-known/autoconfig") == "/mail/config-v1.1.xml":
		return s.thunderbird, true
	case path == pagePath:
		return s.page, false
	case path == textPath:
		return s.text, !r.URL.Query().Has("key")
	case path == profilePath:
		return s.profile, false
	}
	return nil, false
}

// Before answers its own requests by HTTPS, and leaves the others to next.
func (s *Service) Before(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if answer, _ := s.route(r); answer != nil {
			s.serve(w, r, answer)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

// Plain answers by HTTP, to which programs fall back when the certificate lacks the name that they tried. Outlook wants a 302 there.
func (s *Service) Plain(w http.ResponseWriter, r *http.Request) {
	answer, plain := s.route(r)
	switch web := s.Describe().Web; {
	case plain:
		s.serve(w, r, answer)
	case web == "" || !strings.HasPrefix(r.URL.Path, "/"):
		http.NotFound(w, r)
	default:
		http.Redirect(w, r, web+r.URL.RequestURI(), http.StatusFound)
	}
}

func (s *Service) serve(w http.ResponseWriter, r *http.Request, answer endpoint) {
	if err := answer(w, r); err != nil {
		status, text := s.refusal(err, languageOf(r))
		http.Error(w, text, status)
	}
}

func (s *Service) refusal(err error, l lang) (status int, text string) {
	switch {
	case errors.Is(err, errNoAddress):
		return http.StatusBadRequest, l.say(i18n.New("client-setup.invalid-address", "Enter your full email address, including the @."))
	case errors.Is(err, errForeign):
		return http.StatusNotFound, l.say(i18n.New("client-setup.unknown-domain", "This server does not host mail for that domain."))
	case errors.Is(err, autoconfig.ErrNotOffered):
		return http.StatusNotFound, l.say(i18n.New("client-setup.not-offered", "This server does not support mail clients."))
	case errors.Is(err, errExpired):
		return http.StatusGone, l.say(i18n.New("client-setup.link-expired", "This link has expired. Create a new one in the webmail settings."))
	case errors.Is(err, store.ErrUnavailable):
		return http.StatusServiceUnavailable, l.say(i18n.New("client-setup.busy", "The server is busy. Try again in a moment."))
	}
	s.Logger.Error("failed to serve mail client settings", "pkg", "setup", "err", err)
	return http.StatusInternalServerError, l.say(i18n.New("client-setup.internal-error", "An internal error occurred. The server log has details."))
}

// ownAddress takes every address of our domains, whether somebody has it or not.
func (s *Service) ownAddress(text string) (smtp.Address, error) {
	a, err := smtp.ParseAddress(strings.ToLower(strings.TrimSpace(text)))
	if err != nil || a.Domain == "" {
		return a, errNoAddress
	}
	if !s.Accounts.HasDomain(a.Domain) {
		return a, errForeign
	}
	return a, nil
}

// parameter ignores the case of the name.
func parameter(r *http.Request, name string) string {
	for key, values := range r.URL.Query() {
		if strings.EqualFold(key, name) {
			return values[0]
		}
	}
	return ""
}

func send(w http.ResponseWriter, status int, contentType string, body []byte) error {
	w.Header().Set("Content-Type", contentType)
	w.WriteHeader(status)
	_, _ = w.Write(body) // a client that has left needs no more
	return nil
}
