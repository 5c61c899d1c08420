package siteconfig

import (
	"context"
	"strconv"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/queue/route"
	"github.com/quorumail/quorumail/store"
)

func (r *reader) readRoutes(ctx context.Context) {
	for _, route := range fetch[[]admin.Route](ctx, r, "route.list") {
		r.newObject(routes, route.Domain).with("kind", route.Kind).with("hosts", route.Hosts).with("tls", route.TLS).
			with("user", route.User).with("text", route.Text).with("split_delivery", strconv.FormatBool(route.SplitDelivery))
	}
}

func rejectsMail(o *object) bool { return o.text("kind") == string(route.Reject) }

func (p *planner) planRoute(c *Change, o, old *object) {
	if len(c.Fields) == 0 {
		return
	}
	password, ok := p.routePassword(c, o, old)
	if !ok {
		return
	}
	s := directory.RouteSpec{Domain: o.key, Kind: o.text("kind"), Hosts: o.text("hosts"), TLS: o.text("tls"),
		User: o.text("user"), Password: password, Text: o.text("text"), SplitDelivery: o.is("split_delivery")}
	switch local, err := p.final.find(domains, o.key) != nil, s.Check(); {
	case err != nil:
		p.reject(o, "", "%s", store.ErrorText(err))
	case local && !s.SplitDelivery:
		p.reject(o, "", `a route for a local domain needs "split_delivery: true"`)
	case !local && s.SplitDelivery:
		p.reject(o, "split_delivery", "split delivery needs a local domain: add it under domains")
	}
	when := openRoutes
	if rejectsMail(o) || s.Kind == string(route.Discard) || p.isRemoved(domains, o.key) {
		when = closeRoutes
	}
	c.rank = -len(o.key) // exceptions before the broader routes
	p.call(c, when, "route.set", admin.RouteRequest{Domain: s.Domain, Kind: s.Kind, Hosts: s.Hosts, TLS: s.TLS,
		User: s.User, Password: s.Password, Text: s.Text, SplitDelivery: s.SplitDelivery})
}

// routePassword returns the password for a route that is about to be saved. The API replaces the
// whole route, so the stored password would be lost without it.
func (p *planner) routePassword(c *Change, o, old *object) (password string, ok bool) {
	switch {
	case o.text(passwordFile.name) != "":
		password = p.readSecret(c, o, "password", nil)
		return password, password != ""
	case o.text("user") != "":
		p.reject(o, "user", "creating or changing this route needs the relay host's password: add password_file")
	case old.text("user") != "" && o.fieldLines["user"] == 0:
		p.reject(o, "", `the route has a login: write "user: %s" to keep it, or "user: ''" to delete it`, old.text("user"))
	default:
		return "", true
	}
	return "", false
}
