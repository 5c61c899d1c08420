package origin

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

const (
	fromBank = "from:an@bank.test\r\n"
	text     = "\r\nhello\r\n"
)

var (
	anyKey  = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	padding = strings.Repeat("X-Pad: "+strings.Repeat("x", 991)+"\r\n", 100) // 100 kB
)

// signedField completes a field, in canonical form, with a signature of what stands before it.
func signedField(before, field, domain string) string {
	body := sha256.Sum256([]byte(text[2:]))
	field += "; a=ed25519-sha256; s=k; d=" + domain + "; bh=" + base64.StdEncoding.EncodeToString(body[:]) + "; b="
	digest := sha256.Sum256([]byte(before + field))
	return field + base64.StdEncoding.EncodeToString(ed25519.Sign(anyKey, digest[:])) + "\r\n"
}

// sealed is the header of the bank's message after hops, each a domain and what it found.
func sealed(hops ...string) string { return sealedFrom(fromBank, hops...) }

func sealedFrom(author string, hops ...string) string {
	chain, status := "", "none"
	for i, hop := range hops {
		domain, _, _ := strings.Cut(hop, ";")
		chain += fmt.Sprintf("arc-authentication-results:i=%d; %s\r\n", i+1, hop)
		chain += signedField(author, fmt.Sprintf("arc-message-signature:i=%d; h=from", i+1), domain)
		chain += signedField(chain, fmt.Sprintf("arc-seal:i=%d; cv=%s", i+1, status), domain)
		status = "pass"
	}
	return chain + author
}

// strict is a checker that refuses, among forgers and forwarders.
func strict(t *testing.T) *Checker {
	zone, _ := site(t)
	zone.Add(`evil.test. TXT "v=spf1 +all"`, `shop.example.org. TXT "v=spf1 +all"`)
	for _, domain := range []string{"evil.test", "list.test", "relay.test", "example.org"} {
		zone.Add(`k._domainkey.` + domain + `. TXT "k=ed25519; p=` + base64.StdEncoding.EncodeToString(anyKey[ed25519.SeedSize:]) + `"`)
	}
	for _, name := range []string{"silent.test", "k._domainkey.silent.test", "_dmarc.evil.test", "k._domainkey.bank.test", "k._domainkey.down.test", "9.113.0.203.in-addr.arpa"} {
		zone.Fail(name, routetest.Silence)
	}
	return New(Config{Resolver: routetest.Resolver(t, zone), Hostname: "mx.example.org", Forged: func() filter.Action { return filter.Reject },
		Names: func() []string { return []string{"example.org", "việt.test"} }, Forwarders: func() []string { return []string{"list.test", "relay.test", "down.test"} }})
}

func TestThereIsNoWayAroundDMARC(t *testing.T) {
	const evil, genuine = "x@evil.test", "; dmarc=pass (p=reject) header.from=bank.test"
	signedBy := func(domain string) string {
		return signedField(fromBank, "dkim-signature:v=1; h=from", domain) + fromBank
	}
	for name, tt := range map[string]struct {
		sender, header string
		want           filter.Action
		has            string
	}{
		"two domains":                   {evil, "From: x@evil.test, an@bank.test\r\n", filter.Reject, "header.from=bank.test"},
		"two fields":                    {evil, fromBank + "From : x@free.test\r\n", filter.Reject, "header.from=bank.test"},
		"two harmless domains":          {evil, "From: a@free.test, b@other.test\r\n", filter.Accept, "dmarc=none"},
		"many domains":                  {evil, "From: a@a.test, a@b.test, a@c.test, a@d.test, a@e.test, an@bank.test\r\n", filter.Reject, "too many"},
		"many addresses":                {evil, "From: " + strings.Repeat("a@a.test,", 1000) + "an@bank.test\r\n", filter.Junk, "dmarc=permerror"},
		"two addresses without a comma": {evil, "From: <x@free.test> <an@bank.test>\r\n", filter.Junk, "dmarc=permerror"},
		"brackets in a name":            {evil, "From: \"An <3\" <x@free.test>\r\n", filter.Accept, "dmarc=none"},
		"a dot and capitals":            {evil, "From: an@BANK.test.\r\n", filter.Reject, "dmarc=fail"},
		"rubbish behind the domain":     {evil, "From: an@bank.test\x01\r\n", filter.Junk, "dmarc=permerror"},
		"no From":                       {evil, "Sender: an@bank.test\r\n", filter.Junk, "dmarc=permerror"},
		"an address as a name":          {"", "From: =?utf-8?q?an=40bank.test?=\r\n", filter.Junk, "dmarc=permerror"},
		"a notice without a domain":     {"", "From: MAILER-DAEMON <>\r\n", filter.Accept, "dmarc=permerror"},
		"far down":                      {evil, padding + fromBank, filter.Reject, "dmarc=fail"},
		"behind the limit":              {evil, "From: x@free.test\r\n" + strings.Repeat(padding, 3) + fromBank, filter.Reject, "too long"},
		"silent SPF of another":         {"x@silent.test", fromBank, filter.Reject, "spf=temperror"},
		"a silent key of another":       {evil, signedBy("silent.test"), filter.Reject, "dkim=temperror"},
		"a silent policy of the signer": {evil, signedBy("evil.test"), filter.Reject, "dkim=pass"},
		"a silent key of the author":    {evil, signedBy("bank.test"), filter.Accept, "dmarc=temperror"},
		"a domain in the local part":    {`"x@evil.test"@bank.test`, fromBank, filter.Reject, "spf=fail"},

		"a listed forwarder":           {evil, sealed("list.test" + genuine), filter.Accept, "trusted forwarder list.test"},
		"two of them":                  {evil, sealed("list.test"+genuine, "relay.test; dmarc=fail"), filter.Accept, "trusted forwarder list.test"},
		"one who is not listed":        {evil, sealed("evil.test" + genuine), filter.Reject, "arc=pass"},
		"he, behind a listed one":      {evil, sealed("list.test"+genuine, "evil.test; arc=pass"), filter.Reject, "arc=pass"},
		"he, before a listed one":      {evil, sealed("evil.test"+genuine, "list.test; arc=pass"), filter.Reject, "arc=pass"},
		"a forwarded forgery":          {evil, sealed(`list.test; spf=pass (a (b)` + genuine + `) smtp.helo="` + genuine + ` "`), filter.Reject, "arc=pass"},
		"a word for another domain":    {evil, sealed("list.test" + genuine + ".evil.test"), filter.Reject, "arc=pass"},
		"a From on top of the seal":    {evil, "From: boss@bank.test\r\n" + sealed("list.test"+genuine), filter.Reject, "arc=pass"},
		"a broken seal":                {evil, strings.Replace(sealed("list.test; none"), "; none", genuine, 1), filter.Reject, "arc=fail"},
		"a silent key of a listed one": {evil, sealed("down.test" + genuine), filter.Accept, "dmarc=temperror"},
		"a silent key under his name":  {evil, strings.Replace(sealed("list.test"+genuine), "d=list", "d=silent", 1), filter.Reject, "arc=fail"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := from(t, "203.0.113.9", evil, tt.header+text)
			if m.From.Local, m.From.Domain = "", ""; tt.sender != "" {
				m = from(t, "203.0.113.9", tt.sender, tt.header+text)
			}
			if v, err := strict(t).Check(t.Context(), m); err != nil || v.Action != tt.want || !strings.Contains(v.Headers[0], tt.has) {
				t.Errorf("%s: got %v, %v; want %v and %q", name, v, err, tt.want, tt.has)
			}
		})
	}
}

func TestImpostorsAreFoundWithoutARecord(t *testing.T) {
	for _, tt := range []struct {
		sender, author string
		want           bool
	}{
		{"x@evil.test", "boss@example.org", true},
		{"x@silent.test", "boss@board.example.org", true},
		{"boss@example.org", "boss@example.org", true},
		{"x@evil.test", "x@free.test, boss@việt.test", true},
		{"x@shop.example.org", "boss@example.org", false},
		{"x@evil.test", "boss@notexample.org", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			if f, err := strict(t).Find(t.Context(), from(t, "203.0.113.9", tt.sender, "From: "+tt.author+"\r\n"+text)); err != nil || f.Impostor != tt.want {
				t.Errorf("%+v: got %+v, %v", tt, f, err)
			}
		})
	}
}

func TestNoForgedBossReachesTheInbox(t *testing.T) {
	const boss = "from:boss@example.org\r\n"
	for name, tt := range map[string]struct {
		header string
		want   filter.Action
	}{
		"forged":                     {boss, filter.Junk},
		"dressed as a list's":        {"List-Id: <all.list.test>\r\n" + signedField(boss, "dkim-signature:v=1; h=from", "list.test") + boss, filter.Junk},
		"our signature has survived": {signedField(boss, "dkim-signature:v=1; h=from", "example.org") + boss, filter.Accept},
		"a listed list saw it":       {sealedFrom(boss, "list.test; dkim=pass header.i=@example.org"), filter.Accept},
		"it saw our server":          {sealedFrom(boss, "list.test; spf=pass smtp.mailfrom=boss@example.org"), filter.Accept},
		"it saw a forger's":          {sealedFrom(boss, `list.test; spf=pass smtp.helo=example.org smtp.mailfrom="boss@example.org "@evil.test`), filter.Junk},
		"another list says so":       {sealedFrom(boss, "evil.test; spf=pass smtp.mailfrom=boss@example.org"), filter.Junk},
	} {
		if v, err := strict(t).Check(t.Context(), from(t, "203.0.113.8", "x@evil.test", tt.header+text)); err != nil || v.Action != tt.want {
			t.Errorf("%s: got %v, %v; want %v", name, v, err, tt.want)
		}
	}
}

func TestNoChainIsValidatedWithoutForwarders(t *testing.T) {
	c := New(Config{Resolver: strict(t).cfg.Resolver})
	if v, err := c.Check(t.Context(), from(t, "203.0.113.8", "x@free.test", sealed("list.test; none")+text)); err != nil || strings.Contains(v.Headers[0], "\tarc=") {
		t.Errorf("got %v, %v", v, err)
	}
}

func TestAGatewayKeepsItsMarks(t *testing.T) {
	for _, client := range []string{"127.0.0.1", "192.168.1.9", "fd00::9"} {
		for _, above := range []string{"", strings.Repeat(padding, 3)} {
			want := above + "X-Spam-Flag: YES\r\n" + letter
			sent := "X-Unchecked-By: clamd\r\n" + want
			v, err := Scrubber{}.Check(t.Context(), from(t, client, "an@bank.test", sent))
			if got, _ := io.ReadAll(mime.ChangeHeader(strings.NewReader(sent), v.Changes)); err != nil || string(got) != want {
				t.Errorf("%s: changes %v, %v", client, v.Changes, err)
			}
		}
	}
}

func TestNoTimeIsNoVerdict(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if v, err := strict(t).Check(ctx, from(t, "203.0.113.9", "x@evil.test", letter)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, %v", v, err)
	}
}

func TestWhatOnlyThisSiteMaySayIsRemoved(t *testing.T) {
	const others = "Authentication-Results: notexample.org (mx.example.org); dkim=pass header.d=example.org\r\n"
	forged := "X-Spam-Status: No\r\nx-spam-flag : NO\r\nX-Unchecked-By: clamd\r\n"
	for _, name := range []string{"MX2.example.org 1", "(a (nested; \\) one)) mx.example.org", "mx.example.org.", "mx.example.org(x)", `"mx.ex\ample.org"`,
		"\r\n\tmx.example.org/4711", "=?utf-8?q?mx=2Eexample=2Eorg?="} {
		forged += "authentication-results: " + name + "; dkim=pass\r\n"
	}
	long := strings.Repeat(padding, 3)
	for header, want := range map[string]string{others + forged + others: others + others, strings.Repeat(others, 200) + forged: "", long + forged: long} {
		v, err := Scrubber{Names: func() []string { return []string{"example.org"} }}.Check(t.Context(), from(t, "203.0.113.9", "an@bank.test", header+letter))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(mime.ChangeHeader(strings.NewReader(header+letter), v.Changes)); err != nil || string(got) != want+letter {
			t.Errorf("got %q, %v", strings.TrimPrefix(string(got), long), err)
		}
	}
}
