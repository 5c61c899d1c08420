package renewal

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
)

const (
	challengePath = "/.well-known/acme-challenge/"
	maxTokenBytes = 300
	// catchUpTimeout is how long a node that is asked for a challenge waits for the log.
	catchUpTimeout = 3 * time.Second
)

// challenges holds the key authorizations (RFC 8555 §8.1) of pending challenges, keyed by the
// challenge type and by the token or name that the ACME server will ask for.
var challenges = storerecord.DeclareStrings("acme-challenge", storerecord.OfSite, storerecord.Transient).Expiring(time.Hour)

// Tables lists the tables of this package.
var Tables = storerecord.Tables{challenges, acmeRecords}

func memoKey(kind, asked string) string { return kind + " " + asked }

func memoKeyOf(ch acme.Challenge) string {
	if ch.Type == acme.ChallengeTypeHTTP01 {
		return memoKey(ch.Type, ch.Token)
	}
	return memoKey(ch.Type, ch.Identifier.Value)
}

// present has every node answer a challenge.
func (s *Service) present(ctx context.Context, ch acme.Challenge) error {
	switch {
	case len(ch.Token) > maxTokenBytes || len(ch.Identifier.Value) > maxTokenBytes:
		return errors.New("the server's token or name is too long")
	case ch.Type != acme.ChallengeTypeDNS01:
		_, err := s.change(ctx, challenges.Put(storerecord.Site, memoKeyOf(ch), ch.KeyAuthorization))
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, validationTimeout)
	defer cancel()
	return s.cfg.Zone.Publish(ctx, ch.DNS01TXTRecordName(), ch.DNS01KeyAuthorization())
}

func (s *Service) withdraw(ctx context.Context, ch acme.Challenge) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var err error
	if ch.Type == acme.ChallengeTypeDNS01 {
		err = s.cfg.Zone.Withdraw(ctx, ch.DNS01TXTRecordName(), ch.DNS01KeyAuthorization())
	} else {
		_, err = s.change(ctx, challenges.Delete(storerecord.Site, memoKeyOf(ch)))
	}
	if err != nil {
		s.cfg.Logger.Debug("failed to remove an ACME challenge; it will expire", "err", err)
	}
}

// answer is the key authorization for a challenge; "": there is none. The server may reach this node before the log does.
func (s *Service) answer(ctx context.Context, kind, asked string) string {
	if len(asked) > maxTokenBytes {
		return ""
	}
	_ = storerecord.BarrierWithin(ctx, catchUpTimeout, s.cfg.Store) // without a majority, what this node has is the best there is

	row, _ := challenges.Local(s.cfg.Store, storerecord.Site, memoKey(kind, asked)) // a state that cannot be read is a finding of its own
	if row.Exists() {
		s.cfg.Metrics.Answered.WithLabelValues(kind).Inc()
	}
	return row.Value
}

// Before answers HTTP-01 (RFC 8555 §8.3), and leaves other requests to next. It serves by HTTPS too, to where a web server on port 80 may redirect.
func (s *Service) Before(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		token, ours := strings.CutPrefix(r.URL.Path, challengePath)
		if !ours {
			next.ServeHTTP(w, r)
		} else if answer := s.answer(r.Context(), acme.ChallengeTypeHTTP01, token); answer == "" {
			http.NotFound(w, r)
		} else {
			w.Header().Set("Content-Type", "application/octet-stream")
			_, _ = w.Write([]byte(answer)) // a server that has left needs no more
		}
	}
}

// Handshake is a tls.Config's GetConfigForClient that answers TLS-ALPN-01 (RFC 8737 §3), and leaves other clients alone.
func (s *Service) Handshake(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	if !slices.Equal(hello.SupportedProtos, []string{acmez.ACMETLS1Protocol}) {
		return nil, nil
	}
	c, err := s.ChallengeCertificate(hello.Context(), hello.ServerName)
	if err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*c}, NextProtos: hello.SupportedProtos, SessionTicketsDisabled: true}, nil
}

// ChallengeCertificate is what TLS-ALPN-01 wants to see for a name. store.ErrNotFound.
func (s *Service) ChallengeCertificate(ctx context.Context, host string) (*tls.Certificate, error) {
	host = strings.ToLower(host)
	answer := s.answer(ctx, acme.ChallengeTypeTLSALPN01, host)
	if answer == "" {
		return nil, store.Errorf(store.ErrNotFound, "no ACME challenge is pending for %.300q", host)
	}
	return acmez.TLSALPN01ChallengeCert(acme.Challenge{Identifier: acme.Identifier{Type: "dns", Value: host}, KeyAuthorization: answer})
}
