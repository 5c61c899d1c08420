package deception

import (
	"cmp"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

const (
	queueID = "q1"
	// Clients. These addresses are only named: nothing is sent to them.
	genuine, forger, lan, printer = "203.0.113.7", "203.0.113.66", "10.0.0.5", "10.9.0.1"

	an       = "From: Nguyễn Văn An <an@songhong.vn>\n"
	shop     = "From: Shop <news@shop.com>\n"
	list     = "List-Id: <x.lists.org>\nTo: x@lists.org\n"
	forgedAR = "Authentication-Results: mx.songhong.vn; spf=pass smtp.mailfrom=songhong.vn; dmarc=pass header.from=songhong.vn; iprev=pass\n"
)

var reader = Reader{
	Organization: colleagues.NewOrganization([]string{"songhong.vn"}, []string{"songhong.vn", "songhong.asia"}, []colleagues.Entry{
		{Name: "Nguyễn Văn An", Email: "an@songhong.vn", Kind: colleagues.Person},
		{Name: "Nguyễn Văn An", Email: "an@songhong.asia", Kind: colleagues.Person},
		{Name: "Support", Email: "support@songhong.vn", Kind: colleagues.Person},
	}),
	Knows:           func(address string) bool { return strings.HasPrefix(address, "known@") },
	TrustedNetworks: []netip.Prefix{netip.MustParsePrefix("10.9.0.0/16")},
}

func received(client, protocol string) string {
	return fmt.Sprintf("Received: from helo ([%s])\n\tby mx.songhong.vn (n1) with %s\n\t(version=TLS1.3 cipher=X)\n\tid %s;\n\tMon, 21 Dec 2026 08:00:00 +0700\n", client, protocol, queueID)
}

func crlf(text string) string { return strings.NewReplacer("\r\n", "\r\n", "\n", "\r\n").Replace(text) }

func anchor(text, href string) string {
	return "Content-Type: text/html; charset=utf-8\n\n<p>" + strings.Repeat("padding ", 2000) + `<a class=x href="` + href + `">` + text + "</a>"
}

// arrive returns a message as it is stored after the real sender authentication.
func arrive(t *testing.T, client, envelope, message string) *Message {
	zone := routetest.New(`_dmarc.bank.com. TXT "v=DMARC1; p=reject"`, `_dmarc.shop.com. TXT "v=DMARC1; p=none"`)
	for domain := range strings.FieldsSeq("songhong.vn bank.com shop.com lists.org gmail.com github.com s0nghong.vn") {
		zone.Add(domain + `. TXT "v=spf1 ip4:` + genuine + ` -all"`)
	}
	checker := origin.New(origin.Config{Resolver: routetest.Resolver(t, zone), Hostname: "mx.songhong.vn", Names: func() []string { return []string{"songhong.vn"} }})
	verdict, err := checker.Check(t.Context(), &filter.Message{Direction: filter.In, Client: netip.MustParseAddr(client), Helo: "helo",
		From: smtp.Address{Local: "x", Domain: envelope}, Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(crlf(message))), nil }})
	if err != nil {
		t.Fatal(err)
	}
	return Parse([]byte(crlf("Return-Path: <x@"+envelope+">\n"+strings.Join(verdict.Headers, "")+received(client, "ESMTPS")+message)), queueID)
}

// banners returns the warnings that webmail shows above a message.
func banners(a Assessment) string {
	var shown []string
	for _, w := range a.Warnings {
		if w.Level != Note {
			shown = append(shown, string(w.Kind)+":"+string(w.Level))
		}
	}
	return strings.Join(shown, " ")
}

func TestWarnings(t *testing.T) {
	for _, test := range []struct{ name, client, envelope, message, want string }{
		{name: "plain mail", envelope: "shop.com", message: shop},
		{name: "a small firm without SPF", envelope: "small.vn", message: "From: Support <a@small.vn>\nReply-To: b@mail.small.vn\n"},
		{name: "a newsletter", envelope: "shop.com", message: shop + "Reply-To: r@mailer.net\nList-Unsubscribe: <https://mailer.net>\n" + anchor("www.partner.com", "https://mailer.net/c")},
		{name: "an order with click counting", envelope: "shop.com", message: "From: no-reply@shop.com\nReply-To: seller@gmail.com\n" + anchor("shop.com/order", "https://mailer.net/c")},
		{name: "a list post that fails DMARC", envelope: "lists.org", message: shop + list + "Reply-To: x@lists.org\n"},
		{name: "a colleague's post with a rewritten From", envelope: "lists.org", message: "From: Nguyen Van An via X <x@lists.org>\nReply-To: an@songhong.vn\n" + list},
		{name: "a notification in a colleague's name", envelope: "github.com", message: "From: Nguyen Van An <notifications@github.com>\n"},
		{name: "a known namesake", envelope: "gmail.com", message: "From: Nguyen Van An <known@gmail.com>\nReply-To: b@small.vn\n" + anchor("bank.com", "https://mailer.net")},
		{name: "a gateway's link", envelope: "shop.com", message: shop + anchor("https://bank.com", "https://eur01.safelinks.protection.outlook.com/?url=https%3A%2F%2Fwww.bank.com")},
		{name: "a file name as link text", envelope: "shop.com", message: shop + anchor("report.zip", "https://files.net/1")},
		{name: "a printer", client: printer, envelope: "songhong.vn", message: an},

		{name: "a borrowed name", envelope: "gmail.com", message: "From: An Nguyen Van <x@gmail.com>\n", want: "borrowedName:caution"},
		{name: "a borrowed name that claims a list", envelope: "shop.com", message: "From: Nguyen Van An <x@shop.com>\n" + list, want: "borrowedName:caution"},
		{name: "a name without an address", envelope: "small.vn", message: "From: Nguyen Van An\n", want: "failed:caution borrowedName:caution"},
		{name: "a forged known namesake", client: forger, envelope: "gmail.com", message: "From: Nguyen Van An <known@gmail.com>\n", want: "failed:caution borrowedName:caution"},
		{name: "a look-alike, even if known", envelope: "s0nghong.vn", message: "From: known@s0nghong.vn\n", want: "lookalike:danger"},
		{name: "a homoglyph", envelope: "small.vn", message: "From: x@s\u043enghong.vn\n", want: "lookalike:danger"},
		{name: "a forged bank", client: forger, envelope: "bank.com", message: "From: x@bank.com\n" + list, want: "failed:danger"},
		{name: "our domain, forged", client: forger, envelope: "small.vn", message: forgedAR + an, want: "unprovenInternal:danger"},
		{name: "our domain, through a gateway", client: lan, envelope: "small.vn", message: forgedAR + received(lan, "ESMTPSA") + an, want: "unprovenInternal:caution"},
		{name: "a second From", envelope: "shop.com", message: shop + an, want: "unprovenInternal:danger"},
		{name: "another Reply-To", envelope: "shop.com", message: shop + "Reply-To: pay@gmail.com\n", want: "replyTo:caution"},
		{name: "another mailbox of one provider", envelope: "gmail.com", message: "From: a@gmail.com\nReply-To: a@gmail.com, b@gmail.com\n", want: "replyTo:caution"},
		{name: "an unproven known sender's Reply-To", envelope: "small.vn", message: "From: known@small.vn\nReply-To: pay@gmail.com\n", want: "replyTo:caution"},
		{name: "a colleague's name in Reply-To", envelope: "shop.com", message: shop + list + "Reply-To: Nguyen Van An <x@lists.org>\n", want: "replyTo:caution"},
		{name: "a look-alike in Reply-To", envelope: "shop.com", message: shop + list + "Reply-To: an@songhong.com\n", want: "replyTo:danger"},
		{name: "a misleading link", envelope: "shop.com", message: shop + anchor("<b>bank</b>.c\u200bom/login", " //evil.net"), want: "link:caution"},
		{name: "a link that shows our domain", envelope: "shop.com", message: shop + list + anchor("https://mail.songhong.vn", "https://evil.net"), want: "link:caution"},
		{name: "a link with a user name", envelope: "shop.com", message: shop + list + anchor("www.bank.com", "https://www.bank.com@evil.net"), want: "link:danger"},
	} {
		t.Run(test.name, func(t *testing.T) {
			a := Assess(arrive(t, cmp.Or(test.client, genuine), test.envelope, test.message+"\n"), reader)
			if got := banners(a); got != test.want {
				t.Errorf("got %q, want %q: %+v", got, test.want, a)
			}
		})
	}
}

func TestOnlyThisSiteVerifies(t *testing.T) {
	stored := func(message, id string) *Message { return Parse([]byte(crlf(message+"\n")), id) }
	for _, test := range []struct {
		name     string
		message  *Message
		route    Route
		internal bool // shown without a tag
		want     string
	}{
		{name: "submitted", message: stored(received(lan, "ESMTPSA")+an, queueID), route: Submitted, internal: true},
		{name: "from webmail", message: stored(received(lan, "HTTP")+an, queueID), route: Submitted, internal: true},
		{name: "a bounce", message: stored("From: <postmaster@mx.hoster.net>\n", queueID), route: Generated, internal: true},
		{name: "with SPF for our domain", message: arrive(t, genuine, "songhong.vn", an+"\n"), route: Received, internal: true},
		{name: "from the same person's other domain", message: stored(received(lan, "HTTP")+"From: Nguyen Van An <an@songhong.asia>\n", queueID), route: Submitted},
		{name: "resent", message: stored(received(lan, "ESMTPSA")+"Resent-From: x@songhong.vn\n"+an, queueID), route: Submitted, want: "unprovenInternal:caution"},
		{name: "from a printer", message: arrive(t, printer, "songhong.vn", an+"\n"), route: Received},
		{name: "imported with our fields", message: stored(forgedAR+received(lan, "ESMTPSA")+an, ""), route: Stored},
		{name: "imported without fields", message: stored(an, ""), route: Stored},
		{name: "with another message's fields", message: stored(forgedAR+received(lan, "ESMTPSA")+an, "q2"), route: Stored},
	} {
		a := Assess(test.message, reader)
		if route := test.message.Arrival.Route; route != test.route || (a.Verified && !a.External) != test.internal || banners(a) != test.want {
			t.Errorf("%s: route %s, %+v", test.name, route, a)
		}
	}
}

func TestArrivalHasTheResults(t *testing.T) {
	a := arrive(t, forger, "bank.com", forgedAR+"From: x@bank.com\n\n").Arrival
	if a.TLS != "TLS1.3" || a.SPF != (Result{"fail", "bank.com"}) || a.DMARC != (Result{"fail", "bank.com"}) || !slices.Equal(a.DKIM, []Result{{Value: "none"}}) {
		t.Errorf("got %+v", a)
	}
}

// The corpus has real and malformed mail, and some spam. The reader knows none of its senders, and none is verified.
func TestBannersAreRare(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(os.Getenv("QUORUMAIL_CORPUS"), "eml", "*.eml"))
	if len(files) == 0 {
		t.Skip("set QUORUMAIL_CORPUS to a folder with eml/*.eml to run this")
	}
	warned := 0
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if a := Assess(Parse(append([]byte(crlf(received(lan, "ESMTP"))), raw...), queueID), reader); banners(a) != "" {
			warned++
			t.Logf("%s: %+v", filepath.Base(file), a.Warnings)
		}
	}
	if t.Logf("%d of %d messages have a banner", warned, len(files)); warned*20 > len(files) {
		t.Error("that is more than 5%")
	}
}

func FuzzAssess(f *testing.F) {
	f.Add(crlf(forgedAR + received(lan, "ESMTP") + an + "Reply-To: <@>\n" + anchor("www.a.com", "http://[")))
	f.Fuzz(func(t *testing.T, raw string) {
		if a := Assess(Parse([]byte(raw), ""), reader); a.Verified {
			t.Errorf("an imported message is verified: %+v", a)
		}
	})
}
