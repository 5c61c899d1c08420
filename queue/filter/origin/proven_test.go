package origin

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

func TestAuthenticate(t *testing.T) {
	c := New(Config{Hostname: "mx.example.org", Resolver: routetest.Resolver(t, routetest.New(
		`bank.test. TXT "v=spf1 ip4:203.0.113.7 -all"`,
		`_dmarc.bank.test. TXT "v=DMARC1; p=none"`,
		`tax.test. TXT "v=spf1 ip4:203.0.113.8 -all"`,
		`other.test. TXT "v=spf1 ip4:203.0.113.9 -all"`,
	))})
	for _, tc := range []struct {
		name, client, sender, from string
		proven                     bool
	}{
		{"DMARC", "203.0.113.7", "a@bank.test", "a@bank.test", true},
		{"no DMARC record", "203.0.113.8", "a@tax.test", "a@tax.test", true},
		{"wrong client", "203.0.113.9", "a@tax.test", "a@tax.test", false},
		{"not aligned", "203.0.113.9", "a@other.test", "a@bank.test", false},
		{"not aligned, no record", "203.0.113.9", "a@other.test", "a@tax.test", false},
		{"two authors", "203.0.113.9", "a@other.test", "a@other.test, a@tax.test", false},
		{"two fields", "203.0.113.9", "a@other.test", "a@other.test\r\nFrom: a@tax.test", false},
	} {
		m := from(t, tc.client, tc.sender, strings.Replace(letter, "An <an@bank.test>", tc.from, 1))
		if got, err := c.Authenticate(t.Context(), m); err != nil || got != (filter.Authentication{From: tc.proven, Sender: tc.proven}) {
			t.Errorf("%s: got %+v, %v", tc.name, got, err)
		}
	}
}
