package oidcadmin

import (
	"cmp"
	"crypto/x509"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

const (
	defaultSessionHours = 24
	maxSessionHours     = 30 * 24
	maxTextBytes        = 300
	maxSecretBytes      = 2 << 10
	maxCABytes          = 16 << 10
	maxListLength       = 50
)

// providerName is safe in a URL path.
var providerName = lazy.Regexp(`^[a-z0-9][a-z0-9-]{0,39}$`)

func assign[T any](to, from *T) {
	if from != nil {
		*to = *from
	}
}

// apply changes p as the request says, and validates the result.
func (s *Service) apply(v *state.View, p *oidc.Provider, r admin.OIDCRequest) (err error) {
	if r.Issuer != nil && p.Issuer != "" && *r.Issuer != p.Issuer {
		return i18n.Errorf(store.ErrInvalid, "oidc.issuer-fixed", "the issuer cannot be changed, because accounts are bound to it: remove the provider and add a new one")
	}
	hadNoWayIn := lacksEmergencyAccount(v, p)
	assign(&p.Issuer, r.Issuer)
	assign(&p.Label, r.Label)
	assign(&p.ClientID, r.ClientID)
	assign(&p.CA, r.CA)
	assign(&p.Scopes, r.Scopes)
	assign(&p.AddressClaim, r.AddressClaim)
	assign(&p.TrustAddresses, r.TrustAddresses)
	assign(&p.CreateAccounts, r.CreateAccounts)
	assign(&p.SessionHours, r.SessionHours)
	assign(&p.SiteWide, r.SiteWide)
	assign(&p.GroupsClaim, r.GroupsClaim)
	assign(&p.Required, r.Required)
	assign(&p.Audiences, r.Audiences)
	assign(&p.TokenScope, r.TokenScope)
	if !slices.Contains(p.Scopes, "openid") {
		p.Scopes = append([]string{"openid"}, p.Scopes...)
	}
	return cmp.Or(checkConnection(p), checkOptions(p), s.applySecret(p, r.ClientSecret), applyDomains(v, p, r.Domains),
		applyRoles(v, p, r.Roles), applyEmergencyAccounts(v, p, r.EmergencyAccounts, hadNoWayIn))
}

func checkConnection(p *oidc.Provider) error {
	issuer, err := url.Parse(p.Issuer)
	switch {
	case !providerName().MatchString(p.Name):
		return i18n.Errorf(store.ErrInvalid, "oidc.bad-name", "the name must have 1 to 40 lower-case letters, digits or hyphens")
	case err != nil || issuer.Scheme != "https" || issuer.Host == "" || issuer.User != nil || strings.ContainsAny(p.Issuer, "?#"):
		return i18n.Errorf(store.ErrInvalid, "oidc.bad-issuer", "the issuer must be an https URL without a query, such as https://login.example.org/realms/staff")
	case p.CA != "" && (len(p.CA) > maxCABytes || strings.Contains(p.CA, "PRIVATE KEY") || !x509.NewCertPool().AppendCertsFromPEM([]byte(p.CA))):
		return i18n.Errorf(store.ErrInvalid, "oidc.bad-ca", "the CA must be PEM certificates of at most 16 KiB, without a private key")
	}
	return cmp.Or(checkTexts("issuer", p.Issuer), checkTexts("label", p.Label), checkTexts("client_id", p.ClientID), checkTexts("scopes", p.Scopes...))
}

func checkOptions(p *oidc.Provider) error {
	switch {
	case p.SessionHours < 1 || p.SessionHours > maxSessionHours:
		return i18n.Errorf(store.ErrInvalid, "oidc.bad-session", "a session must last from 1 to %d hours", maxSessionHours)
	case p.AddressClaim != "email" && !p.TrustAddresses:
		return i18n.Errorf(store.ErrInvalid, "oidc.unverifiable-claim", "providers verify only the claim \"email\": to use another claim, also trust the provider's addresses")
	}
	return cmp.Or(checkTexts("address_claim", p.AddressClaim), checkTexts("groups_claim", p.GroupsClaim),
		checkTexts("audiences", p.Audiences...), checkTexts("token_scope", cmp.Or(p.TokenScope, "none")))
}

func checkLength(field string, length int) error {
	if length > maxListLength {
		return i18n.Errorf(store.ErrInvalid, "oidc.long-list", "%s can have at most %d entries", field, maxListLength)
	}
	return nil
}

func checkTexts(field string, texts ...string) error {
	for _, text := range texts {
		if strings.TrimSpace(text) == "" || len(text) > maxTextBytes || strings.ContainsFunc(text, unicode.IsControl) {
			return i18n.Errorf(store.ErrInvalid, "oidc.bad-text", "%s must be a single line of 1 to %d bytes", field, maxTextBytes)
		}
	}
	return checkLength(field, len(texts))
}

func (s *Service) applySecret(p *oidc.Provider, secret *string) (err error) {
	switch {
	case secret == nil && p.SealedSecret != nil:
	case secret == nil || *secret == "" || len(*secret) > maxSecretBytes:
		return i18n.Errorf(store.ErrInvalid, "oidc.bad-secret", "a client secret of at most %d bytes is required", maxSecretBytes)
	default:
		p.SealedSecret, err = s.Sealer.Seal(p.SecretName(), []byte(*secret))
	}
	return err
}

func applyDomains(v *state.View, p *oidc.Provider, names *[]string) (err error) {
	if names != nil {
		if p.Domains, err = localDomains(v, *names); err != nil {
			return err
		}
	}
	if len(p.Domains) == 0 {
		return i18n.Errorf(store.ErrInvalid, "oidc.no-domains", "name at least one domain whose users log in through the provider")
	}
	for _, domain := range p.Domains {
		if other, err := oidc.ProviderOf(v, domain); err != nil {
			return err
		} else if other != nil && other.ID != p.ID {
			return i18n.Errorf(store.ErrExists, "oidc.domain-taken", "%s already uses identity provider %s", domain, other.Name)
		}
	}
	return nil
}

// localDomains returns the canonical names of domains that can have accounts.
func localDomains(v *state.View, names []string) (domains []string, err error) {
	if err := checkLength("domains", len(names)); err != nil {
		return nil, err
	}
	for _, name := range names {
		domain, err := smtp.ParseDomain(strings.TrimSpace(name))
		if err != nil {
			return nil, i18n.Errorf(store.ErrInvalid, "api.bad-domain", "%q is not a valid domain: %w", name, err)
		}
		d, err := v.Domain(domain)
		if err != nil {
			return nil, admin.DomainError(name, err)
		}
		domains = append(domains, cmp.Or(d.AliasOf, domain))
	}
	slices.Sort(domains)
	return slices.Compact(domains), nil
}
