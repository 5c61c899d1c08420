package directory

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// RouteSpec says which way the mail for a domain shall go (route.Rule has the meaning of the fields).
type RouteSpec struct {
	Domain   string // "example.org"; "*.example.org", all below it; "*", all
	Kind     string // mx, smarthost, discard, reject
	Hosts    string // of a smarthost: "mail.isp.test", "mail.isp.test:587", or several, tried in this order: "a.isp.test,b.isp.test:587"
	TLS      string // none, may, encrypt, verify, implicit; "": package queue/route's default
	User     string // of a smarthost that wants a login
	Password string // its password
	Text     string // of reject: what senders read, one line of ASCII
	// SplitDelivery makes the route of a local domain: it takes the mail for addresses that have not moved here yet.
	SplitDelivery bool
}

// SealName is the name under which the password of a domain's route is sealed (Config.Seal).
func SealName(domain string) string { return "route/" + domain }

// RouteTable makes the records of routes what finds the way of mail. open opens a password that was sealed under a name. A route whose password
// cannot be opened keeps its place, without a password, for its mail must not go another way: unopened are the domains of these. Errors name the
// route.
func RouteTable(records []*storepb.DomainRoute, open func(name string, sealed []byte) ([]byte, error)) (t route.Table, unopened []string, err error) {
	var rules []route.Rule
	for _, r := range records {
		rule, err := routeRule(r)
		if err != nil {
			return t, nil, fmt.Errorf("route for %s: %w", r.Domain, err)
		}
		if len(r.Password) > 0 {
			password, err := open(SealName(r.Domain), r.Password)
			if err != nil {
				unopened = append(unopened, r.Domain)
			}
			rule.Password = route.Secret(password)
		}
		rules = append(rules, rule)
	}
	t, err = route.NewTable(rules)
	return t, unopened, err
}

// routeRule is a route as queue/route reads it. A port stands behind the last host and holds for all.
func routeRule(r *storepb.DomainRoute) (route.Rule, error) {
	rule := route.Rule{Domain: r.Domain, Kind: route.Kind(r.Kind), TLS: route.TLS(r.Tls), Host: r.Hosts, Username: r.Username, Text: r.Text, Split: r.SplitDelivery}
	if m := portBehind().FindStringSubmatch(r.Hosts); m != nil {
		port, err := strconv.ParseUint(m[2], 10, 16)
		if err != nil || port == 0 {
			return rule, i18n.Errorf(nil, "directory.route-port", "invalid port %q: use a number from 1 to 65535", m[2])
		}
		rule.Host, rule.Port = m[1], uint16(port)
	}
	return rule, nil
}

// portBehind tells a port from the end of an IPv6 address, which stands in brackets when a port follows.
var portBehind = lazy.Regexp(`^(.*(?:\]|[^\]:,][^\]:]*)):([0-9]+)$`)

// replyCodes are what the text of a refusal must not begin with: the codes of the reply are this system's.
var replyCodes = lazy.Regexp(`^[245][0-9]{2}[ -]|^[245]\.[0-9]`)

// SetRoute makes a domain's route, in place of one that it has. store.ErrInvalid with queue/route's reason.
func (d *Directory) SetRoute(ctx context.Context, spec RouteSpec, who string) error {
	record := &storepb.DomainRoute{Domain: spec.Domain, Kind: spec.Kind, Hosts: strings.TrimSpace(spec.Hosts), Tls: spec.TLS, Username: spec.User, Text: spec.Text,
		SplitDelivery: spec.SplitDelivery}
	var err error
	if record.Domain, err = routeDomain(spec.Domain); err != nil {
		return err
	}
	if err := checkRoute(record, spec.Password); err != nil {
		return store.Errorf(store.ErrInvalid, "%w", err)
	}
	check := d.foreign
	if spec.SplitDelivery {
		check = d.prepareSplit
	}
	if err := check(ctx, record.Domain); err != nil {
		return err
	}
	if spec.Password != "" {
		if record.Password, err = d.seal(SealName(record.Domain), spec.Password); err != nil {
			return err
		}
	}
	_, err = d.propose(ctx, "save route for "+record.Domain, func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_PutRoute{PutRoute: &storepb.PutRoute{Route: record, Who: who}}
	})
	return err
}

// checkRoute asks queue/route whether it can read the route.
func checkRoute(r *storepb.DomainRoute, password string) error {
	rule, err := routeRule(r)
	switch {
	case err != nil:
		return err
	case (r.Username == "") != (password == ""):
		return i18n.Errorf(nil, "directory.route-login", "authentication requires both a user name and a password")
	case rule.Kind == route.Smarthost && rule.Host == "":
		return i18n.Errorf(nil, "directory.route-host", "a relay host route requires a host, such as mail.isp.test:587")
	case rule.Kind != route.Reject && r.Text != "", rule.Kind == route.Reject && replyCodes().MatchString(r.Text):
		return i18n.Errorf(nil, "directory.route-text",
			`a reply text is allowed only for "reject" routes and must not begin with a status code: 550 5.7.1 is added automatically`)
	}
	_, err = route.NewTable([]route.Rule{rule})
	return err
}

// foreign refuses a route for a domain of this site: its mail never gets there.
func (d *Directory) foreign(ctx context.Context, domain string) error {
	return d.read(ctx, func(v *state.View) error {
		_, err := v.Domain(domain)
		if err == nil {
			return i18n.Errorf(store.ErrConflict, "directory.route-local-domain",
				"%s is a local domain: use split delivery (--split-delivery) for its addresses that are still on another server, or remove the domain first (quorumail domain remove %s)", domain, domain)
		}
		return store.IgnoreNotFound(err)
	})
}

func (d *Directory) seal(name, password string) ([]byte, error) {
	if d.cfg.Seal == nil {
		return nil, store.Errorf(store.ErrUnavailable, "this node cannot encrypt the password for storage")
	}
	sealed, err := d.cfg.Seal(name, []byte(password))
	if err != nil {
		return nil, fmt.Errorf("encrypt the password: %w", err)
	}
	return sealed, nil
}

// routeDomain is the one form in which a route's domain is kept.
func routeDomain(s string) (string, error) {
	s = strings.TrimSpace(s)
	if s == "*" {
		return s, nil
	}
	domain, wild := strings.CutPrefix(s, "*.")
	canonical, err := smtp.ParseDomain(domain)
	if err != nil {
		return "", i18n.Errorf(store.ErrInvalid, "directory.route-domain",
			`cannot use domain %q: %w: use example.org, *.example.org or "*"`, s, err)
	}
	if wild {
		canonical = "*." + canonical
	}
	return canonical, nil
}

// RemoveRoute removes a domain's route. store.ErrNotFound.
func (d *Directory) RemoveRoute(ctx context.Context, domain, who string) error {
	domain, err := routeDomain(domain)
	if err != nil {
		return err
	}
	_, err = d.propose(ctx, "remove route for "+domain, func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_RemoveRoute{RemoveRoute: &storepb.RemoveRoute{Domain: domain, Who: who}}
	})
	return err
}

// Routes lists the routes by domain.
func (d *Directory) Routes(ctx context.Context) ([]*storepb.DomainRoute, error) {
	var list []*storepb.DomainRoute
	err := d.read(ctx, func(v *state.View) (err error) {
		list, err = v.Routes()
		return err
	})
	return list, err
}

// RefusedBy is nil unless a table refuses the mail for a domain; else its text is what senders read, without codes.
func RefusedBy(t route.Table, domain string) error {
	rule := t.Decide(domain)
	if rule.Kind != route.Reject {
		return nil
	}
	return &RouteRefused{Text: rule.Text}
}

// RouteRefused: mail for a domain is refused by a route (550 5.7.1, RFC 3463 §3.8).
type RouteRefused struct {
	Text string // the operator's; "": none
}

func (e *RouteRefused) Error() string {
	if e.Text == "" {
		return "Mail for this domain is not accepted"
	}
	return e.Text
}
