// Package pebbletest runs Pebble, the ACME server of Let's Encrypt for tests, on loopback. It validates for real, at the addresses that a test's name server gives.
//
// Goroutines: those of an HTTP server, which ends with the test, and one of Pebble's that waits for work for ever.
package pebbletest

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
	"github.com/miekg/dns"
)

// How the paths begin that tests count or intercept.
const (
	NewOrder    = "/order-plz"
	Challenge   = "/chalZ/"
	Finalize    = "/finalize-order/"
	Certificate = "/certZ/"
	Revoke      = "/revoke-cert"
)

// Config says where Pebble validates, and whom it serves.
type Config struct {
	DNS               string // host:port of a name server that speaks TCP; required, so that none of the system is asked
	HTTPPort, TLSPort int
	Bindings          map[string]string // keys in Base64 by their ids; with any, each account needs one
	Blocked           []string          // names that it refuses to take into an order
}

// Server is a running Pebble. Its certificates last 90 days.
type Server struct {
	Directory string // its URL
	Roots     string // PEM, of its own certificate for HTTPS
	Issuer    string // PEM, the root of what it issues

	db *db.MemoryStore

	mu        sync.Mutex
	requests  []string // their paths; guarded by mu
	intercept func(w http.ResponseWriter, r *http.Request, next http.Handler)
}

// Start runs a server until the test ends.
func Start(t *testing.T, cfg Config) *Server {
	t.Helper()
	if cfg.DNS == "" {
		t.Fatal("Pebble needs a name server of the test's")
	}
	// Pebble takes these only from the environment. They are the same for all tests, which may so run side by side. But for one name in a hundred, every order is validated anew.
	if err := errors.Join(os.Setenv("PEBBLE_VA_NOSLEEP", "1"), os.Setenv("PEBBLE_WFE_NONCEREJECT", "0"), os.Setenv("PEBBLE_AUTHZREUSE", "0")); err != nil {
		t.Fatal(err)
	}
	quiet, s := log.New(io.Discard, "", 0), &Server{db: db.NewMemoryStore()}
	for id, key := range cfg.Bindings {
		if err := s.db.AddExternalAccountKeyByID(id, key); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range cfg.Blocked {
		if err := s.db.AddBlockedDomain(name); err != nil {
			t.Fatal(err)
		}
	}
	const day = 24 * 60 * 60
	authority := ca.New(quiet, s.db, "", "ecdsa", 0, 1, map[string]ca.Profile{"default": {ValidityPeriod: 90 * day}})
	validator := va.New(quiet, cfg.HTTPPort, cfg.TLSPort, true, cfg.DNS, s.db)
	// Pebble asks the name server once, waits 2 s, and has no setting for that.
	client := reflect.ValueOf(validator).Elem().FieldByName("dnsClient")
	reflect.NewAt(client.Type().Elem(), client.UnsafePointer()).Interface().(*dns.Client).Timeout = time.Minute
	front := wfe.New(quiet, s.db, validator, authority, []string{"pebble.test"}, true, len(cfg.Bindings) > 0, 0, 0)
	server := httptest.NewUnstartedServer(s.watched(front.Handler()))
	server.Config.ErrorLog = quiet
	server.StartTLS()
	t.Cleanup(server.Close)
	s.Directory, s.Issuer = server.URL+wfe.DirectoryPath, string(authority.GetRootCert(0).PEM())
	s.Roots = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	return s
}

func (s *Server) watched(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		s.requests = append(s.requests, r.URL.Path)
		intercept := s.intercept
		s.mu.Unlock()
		if intercept != nil {
			intercept(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

// Intercept has f answer the requests whose paths begin so, in the place of what intercepted before. It may pass them on to next. Nil: nothing is intercepted.
func (s *Server) Intercept(path string, f func(w http.ResponseWriter, r *http.Request, next http.Handler)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if f != nil && strings.HasPrefix(r.URL.Path, path) {
			f(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

// Count is how many requests had a path that begins so.
func (s *Server) Count(path string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.requests {
		if strings.HasPrefix(p, path) {
			n++
		}
	}
	return n
}

// Suggest has the server advise to renew a certificate within the hour from a time on.
func (s *Server) Suggest(c *x509.Certificate, from time.Time) error {
	advice, err := json.Marshal(map[string]any{"suggestedWindow": map[string]time.Time{"start": from, "end": from.Add(time.Hour)}})
	if err != nil {
		return err
	}
	return s.db.SetARIResponse(c.SerialNumber, string(advice))
}

// Revoked tells whether the server has revoked a certificate.
func (s *Server) Revoked(c *x509.Certificate) bool {
	return s.db.GetRevokedCertificateByDER(c.Raw) != nil
}
