package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	msgauth "github.com/emersion/go-msgauth/dkim"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

func TestConvertedMailPassesDMARCOnEveryForwardingPath(t *testing.T) {
	t.Parallel()
	i := &internet{t: t, zone: routetest.New()}
	sign, far := openBank(t, i.zone), i.site("far.test", nil)
	c := startClusterWith(t, 1, 1, i.configuration())
	c.trustProxy()
	c.command(0, "set", "spam.filter", "no")
	for _, r := range as[[]admin.DKIMKeys](t, strings.TrimSpace(c.command(0, "dkim", "create", "example.test", "--json"))+"\n")[0].Records {
		i.zone.Add(r.Zone)
	}
	c.command(0, "mailing-list", "add", "list@example.test", "x@far.test", "--posters", "anyone")
	c.command(0, "alias", "add", "alias@example.test", "x@far.test")
	c.command(0, "forward", "set", c.Accounts[0].Address, "x@far.test")
	if err := c.admin(0, "route.set", fields{"domain": "example.test", "kind": "smarthost", "hosts": far.l.Addr().String(), "split_delivery": true}, new(any)); err != nil {
		t.Fatal(err)
	}
	dns := origin.Texts{Resolver: routetest.Resolver(t, i.zone)}
	options := &msgauth.VerifyOptions{LookupTXT: func(name string) ([]string, error) { return dns.Texts(t.Context(), name) }}
	for _, to := range []string{"list@example.test", "alias@example.test", c.Accounts[0].Address, "unmoved@example.test"} {
		for name, tt := range map[string]struct{ header, body, from string }{
			"unchanged":        {from: "bank.test"},
			"folded at spaces": {header: "References:" + strings.Repeat(" <a@bank.test>", 90) + "\r\n", from: "bank.test"},
			"unsigned field":   {header: "X-Data: " + strings.Repeat("x", 1500) + "\r\n", from: "bank.test"},
			"folded at commas": {header: "References: " + strings.Repeat("<a@bank.test>,", 90) + "\r\n", from: "example.test"},
			"encoded":          {body: strings.Repeat("word ", 300) + "\r\n", from: "example.test"},
		} {
			n := len(far.all())
			if err := deliverAs(bankClient, c.Nodes[0].SMTP, "an@bank.test", to, sign(tt.header+letterFrom("an@bank.test", to, n)+tt.body)); err != nil {
				t.Fatal(err)
			}
			await(t, name+" through "+to, func() bool { return len(far.all()) > n })
			got := far.all()[n]
			results, err := msgauth.VerifyWithOptions(strings.NewReader(got.raw), options)
			aligned := slices.ContainsFunc(results, func(v *msgauth.Verification) bool { return v.Err == nil && v.Domain == tt.from })
			from := got.header.Get("From")
			if err != nil || !aligned || !strings.HasSuffix(from, "@"+tt.from+">") || !strings.Contains(from+got.header.Get("Reply-To"), "<an@bank.test>") {
				t.Errorf("%s through %s: want From and a valid signature of %s (%v):\n%s", name, to, tt.from, err, got.raw)
			}
			m, _, err := dkim.ReadMessage(func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(got.raw)), nil })
			if err != nil {
				t.Fatal(err)
			}
			if chain, err := m.VerifyChain(t.Context(), dns); chain.Value != "pass" && got.header.Get("List-Id") == "" {
				t.Errorf("%s through %s: the ARC chain is %+v (%v)", name, to, chain, err)
			}
		}
	}
}
