package renewal

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mholt/acmez/v3/acme"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

const (
	registerTimeout = time.Minute
	maxRootsBytes   = 16 << 10
	maxURLBytes     = 1000
)

func invalid(format string, args ...any) error {
	return store.Errorf(store.ErrInvalid, format, args...)
}

// checkServer returns what an administrator typed as it is kept.
func checkServer(s admin.ACMEServer) (_ admin.ACMEServer, err error) {
	s.Directory, s.Profile = strings.TrimSpace(s.Directory), strings.TrimSpace(s.Profile)
	if u, err := url.Parse(s.Directory); err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil || len(s.Directory) > maxURLBytes {
		return s, invalid("%.100q is not an ACME directory URL: use the form https://ca.example.org/acme/directory", s.Directory)
	}
	if s.Contact = strings.TrimPrefix(strings.TrimSpace(s.Contact), "mailto:"); s.Contact != "" {
		if a, err := smtp.ParseAddress(s.Contact); err != nil || a.Domain == "" {
			return s, invalid("the contact %.100q is not an email address", s.Contact)
		}
	}
	var challenges []string
	for _, typed := range s.Challenges {
		kind := strings.TrimSuffix(strings.ToLower(strings.TrimSpace(typed)), "-01") + "-01"
		if !slices.Contains(challengeTypes(), kind) {
			return s, invalid("unknown challenge type %.100q: choose from %s", typed, strings.Join(challengeTypes(), ", "))
		}
		if !slices.Contains(challenges, kind) {
			challenges = append(challenges, kind)
		}
	}
	s.Challenges = challenges
	s.Roots, err = checkRoots(s.Roots)
	return s, err
}

// checkRoots keeps nothing but certificates: a key that was in the same file must not be replicated.
func checkRoots(text string) (roots string, err error) {
	for block, rest := pem.Decode([]byte(text)); block != nil && len(roots) <= maxRootsBytes; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		if _, err := x509.ParseCertificate(block.Bytes); err != nil {
			return "", invalid("cannot parse a CA certificate of the ACME server (%v)", err)
		}
		roots += string(pem.EncodeToMemory(&pem.Block{Type: block.Type, Bytes: block.Bytes}))
	}
	switch {
	case len(roots) > maxRootsBytes:
		return "", invalid("too many CA certificates: give only the CA of the ACME server")
	case roots == "" && text != "":
		return "", invalid("no PEM certificate found in the CA file for the ACME server")
	}
	return roots, nil
}

// checkBinding is nil where none is given. Servers hand out the key in either alphabet of Base64.
func checkBinding(r admin.ACMERequest) (*acme.EAB, error) {
	id, key := strings.TrimSpace(r.BindingID), strings.NewReplacer("+", "-", "/", "_", "=", "").Replace(strings.TrimSpace(r.BindingKey))
	if id == "" && key == "" {
		return nil, nil
	}
	if id == "" || key == "" {
		return nil, invalid("an external account binding requires both an ID and a key")
	}
	if _, err := base64.RawURLEncoding.DecodeString(key); err != nil {
		return nil, invalid("the external account binding key is not valid Base64")
	}
	return &acme.EAB{KeyID: id, MACKey: key}, nil
}

// Terms asks a server what it wants of those who register. Nothing is changed.
func (s *Service) Terms(ctx context.Context, server admin.ACMEServer) (admin.ACMETerms, error) {
	server, err := checkServer(server)
	if err != nil {
		return admin.ACMETerms{}, err
	}
	c := s.newClient(server)
	defer c.close()
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	meta, err := c.meta(ctx)
	return admin.ACMETerms{URL: meta.TermsOfService, NeedsBinding: meta.ExternalAccountRequired}, err
}

func (c *client) meta(ctx context.Context) (acme.DirectoryMeta, error) {
	directory, err := c.GetDirectory(ctx)
	if err != nil {
		return acme.DirectoryMeta{}, invalid("cannot reach an ACME server at %s: %s", c.Directory, oneLine(explain(err)))
	}
	if directory.Meta == nil {
		return acme.DirectoryMeta{}, nil
	}
	return *directory.Meta, nil
}

// register finds or makes the account of a key, and returns its URL. Asked again with the same key, a server names the same account (RFC 8555 §7.3.1).
func (s *Service) register(ctx context.Context, server admin.ACMEServer, key *sealedKey, binding *acme.EAB) (string, error) {
	c, err := s.clientOf(&record{Server: server, AccountKey: key})
	if err != nil {
		return "", err
	}
	defer c.close()
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	meta, err := c.meta(ctx)
	if err != nil {
		return "", err
	}
	if _, offered := meta.Profiles[server.Profile]; !offered && server.Profile != "" {
		return "", invalid("the ACME server has no profile %.100q; it offers %v", server.Profile, slices.Sorted(maps.Keys(meta.Profiles)))
	}
	var contact []string
	if server.Contact != "" {
		contact = []string{"mailto:" + server.Contact}
	}
	account, err := c.GetAccount(ctx, c.account)
	p, _ := problemOf(err)
	switch missing := p.Type == acme.ProblemTypeAccountDoesNotExist; {
	case missing && meta.ExternalAccountRequired && binding == nil:
		return "", invalid("this ACME server requires an external account binding: give its ID with --eab-id, and its key")
	case missing:
		account, err = c.create(ctx, contact, binding)
	case err == nil && contact != nil && !slices.Equal(account.Contact, contact):
		_, err = c.UpdateAccount(ctx, acme.Account{Location: account.Location, PrivateKey: c.account.PrivateKey, Contact: contact})
	}
	switch {
	case err != nil:
		return "", invalid("failed to register an ACME account: %s", oneLine(explain(err)))
	case account.Location == "" || len(account.Location) > maxURLBytes:
		return "", invalid("the ACME server did not return a valid account URL")
	}
	return account.Location, nil
}

func (c *client) create(ctx context.Context, contact []string, binding *acme.EAB) (acme.Account, error) {
	account := acme.Account{PrivateKey: c.account.PrivateKey, Contact: contact, TermsOfServiceAgreed: true}
	if binding != nil {
		if err := account.SetExternalAccountBinding(ctx, c.Client, *binding); err != nil {
			return account, err
		}
	}
	return c.NewAccount(ctx, account)
}
