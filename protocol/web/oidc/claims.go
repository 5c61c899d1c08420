package oidc

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// googleIssuer needs special cases: it serves the public, and has no introspection endpoint.
const googleIssuer = "https://accounts.google.com"

const (
	maxSubjectBytes = 255 // OpenID Connect Core 1.0 §2
	maxNameBytes    = 200
)

// claims is the content of a token, or a response about one.
type claims map[string]any

// value returns a claim. A name with dots can also be a path, such as realm_access.roles.
func (c claims) value(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	outer, inner, _ := strings.Cut(name, ".")
	if nested, ok := c[outer].(map[string]any); ok {
		return claims(nested).value(inner)
	}
	return nil
}

func (c claims) text(name string) string {
	text, _ := c.value(name).(string)
	return text
}

// list returns a claim that is a string or an array of strings.
func (c claims) list(name string) (list []string) {
	items, ok := c.value(name).([]any)
	if !ok {
		items = []any{c.value(name)}
	}
	for _, item := range items {
		if text, ok := item.(string); ok {
			list = append(list, text)
		}
	}
	return list
}

// isTrue also accepts a string, which some providers send.
func (c claims) isTrue(name string) bool { return c[name] == true || c[name] == "true" }

// time returns a claim in seconds since 1970, or the zero time.
func (c claims) time(name string) time.Time {
	if seconds, ok := c[name].(float64); ok {
		return time.Unix(int64(seconds), 0)
	}
	if seconds, err := strconv.ParseInt(c.text(name), 10, 64); err == nil {
		return time.Unix(seconds, 0)
	}
	return time.Time{}
}

// scopes returns the scopes of an access token. Entra ID names the claim scp.
func (c claims) scopes() []string {
	return strings.Fields(strings.Join(append(c.list("scope"), c.list("scp")...), " "))
}

// identity is a user as a provider describes them.
type identity struct {
	subject string
	address string // canonical; "" unless it is verified
	name    string
	issued  time.Time // of the token; zero if it does not say
}

func (p *Provider) identityIn(c claims) (identity, error) {
	words := strings.FieldsFunc(c.text("name"), func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	id := identity{subject: c.text("sub"), issued: c.time("iat"), name: plaintext.Truncate(strings.Join(words, " "), maxNameBytes)}
	if id.subject == "" || len(id.subject) > maxSubjectBytes {
		return identity{}, denied("the token has no valid subject")
	}
	if address, err := smtp.ParseAddress(c.text(p.AddressClaim)); err == nil && p.verifiesAddress(c) {
		id.address = address.Canonical()
	}
	return id, nil
}

func (p *Provider) verifiesAddress(c claims) bool {
	switch {
	case p.Issuer == googleIssuer && c.text("hd") == "":
		// A private Google account keeps its "verified" address after its owner has left the company.
		return false
	case p.TrustAddresses:
		return true
	case p.AddressClaim != "email":
		return false // the claims below say nothing about another claim
	case c["email_verified"] != nil:
		return c.isTrue("email_verified")
	}
	return c.isTrue("xms_edov") // Entra ID: the owner of the address's domain is verified
}

// groupsIn returns the user's groups that have a role rule. Other groups are not stored.
func (p *Provider) groupsIn(c claims) (groups []string) {
	member := c.list(p.GroupsClaim)
	for _, rule := range p.Roles {
		if slices.Contains(member, rule.Group) && !slices.Contains(groups, rule.Group) {
			groups = append(groups, rule.Group)
		}
	}
	return groups
}
