package node

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/quorumail/quorumail/internal/oidctest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store/scope"
)

// modelNames are the names that an operation acts on.
type modelNames struct{ user, peer, group, domain, who, scope string }

// modelOperations returns the operations, each with one request on a line.
func modelOperations() []string {
	return regexp.MustCompile(`(?m)^\w.*(\n +\w.*)*`).FindAllString(string(sure(os.ReadFile("testdata/model.operations"))), -1)
}

var backquoted = regexp.MustCompile("`[^`]*`")

// perform runs an operation up to its first error.
func (m *model) perform(operation string, names modelNames) (err error) {
	m.number++
	var answer jmaptest.Value
	for line := range strings.Lines(operation) {
		line = os.Expand(strings.TrimSpace(line), func(name string) string { return m.variable(name, names, answer) })
		line = backquoted.ReplaceAllStringFunc(line, func(text string) string {
			return base64.StdEncoding.EncodeToString([]byte(strings.ReplaceAll(strings.Trim(text, "`"), "|", "\r\n")))
		})
		verb, args, _ := strings.Cut(line, " ")
		answer, err = m.request(names.user, verb, args, answer)
		if maps.Copy(m.granted, m.grants()); err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
	}
	return nil
}

func (m *model) variable(name string, names modelNames, previous jmaptest.Value) string {
	switch name {
	case "inbox":
		return m.login(names.user).Call("Mailbox/query", `{"filter":{"role":"inbox"}}`).Text("ids/0")
	case "identity":
		return m.login(names.user).Call("Identity/get", `{}`).Text("list/0/id")
	case "provider":
		return providerOf(names.domain)
	case "issuer":
		return fmt.Sprintf(`"issuer":%q,"ca":%q,"client_id":%q,"client_secret":%q`, m.idp.Issuer, m.idp.CA, oidctest.ClientID, oidctest.ClientSecret)
	case "code":
		return sure(totp.GenerateCode(previous.Text("secret"), time.Now()))
	}
	if path, ok := strings.CutPrefix(name, "/"); ok {
		return previous.Text(path)
	}
	host, port, _ := net.SplitHostPort(m.closed)
	value, ok := map[string]string{"user": names.user, "peer": names.peer, "group": names.group, "domain": names.domain,
		"who": names.who, "scope": names.scope, "escaped": url.QueryEscape(names.user), "n": fmt.Sprint(m.number),
		"closed": m.closed, "closedHost": host, "closedPort": port, "tomorrow": time.Now().UTC().AddDate(0, 0, 1).Format(time.RFC3339)}[name]
	if !ok {
		m.t.Fatalf("unknown variable $%s", name)
	}
	return value
}

func providerOf(domain string) string { return strings.TrimSuffix(domain, ".test") }

// provide creates the domains, accounts and group that do not exist.
func (m *model) provide(names modelNames) {
	for _, domain := range []string{names.domain, admin.DomainOf(names.user), admin.DomainOf(names.peer), admin.DomainOf(names.group)} {
		m.create(domain, "domain.add", `{"name":%q}`, domain)
	}
	for _, user := range []string{names.user, names.peer} {
		m.create(user, "account.add", `{"address":%q,"password":%q}`, user, modelPassword)
	}
	m.create(names.group, "group.add", `{"address":%q,"targets":["member@far.test"]}`, names.group)
}

func (m *model) create(name, method, format string, args ...any) {
	if m.owners()[name] == "" {
		before := m.records()
		m.must(method, format, args...)
		m.created[m.owners()[name]]++
		m.checkInheritance(name, before)
		m.checkGrants()
	}
}

// fill performs every operation, for each kind of scope and grantee.
func (m *model) fill(names modelNames) {
	for _, operation := range modelOperations() {
		choices := []string{""}
		if strings.Contains(operation, "$who") {
			choices = []string{names.peer, names.group}
		} else if strings.Contains(operation, "$scope") {
			choices = []string{names.user, names.group, names.domain}
		}
		for _, choice := range choices {
			names.who, names.scope = choice, choice
			if err := m.perform(operation, names); err != nil {
				m.t.Error(err)
			}
		}
	}
	m.check()
}

// removeDomain removes a domain with its groups and accounts.
func (m *model) removeDomain(domain string) error {
	for _, kind := range []string{scope.KindGroup, scope.KindAccount} {
		for _, name := range m.namesOf(kind) {
			if admin.DomainOf(name) == domain {
				m.must(kind+".remove", `{"address":%q}`, name)
			}
		}
	}
	_ = m.try("oidc.remove", `{"name":%q}`, providerOf(domain)) // it may have none
	return m.try("domain.remove", `{"name":%q}`, domain)
}
