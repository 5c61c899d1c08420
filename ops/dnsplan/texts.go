package dnsplan

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/queue/filter/origin"
)

// text judges the one text of a name that is for the purpose; others may stand beside it.
func (c *checker) text(ctx context.Context, r *admin.DNSRecord) judgement {
	all, err := origin.Texts{Resolver: c.resolver}.Texts(ctx, r.Name)
	if err != nil {
		return failed(err)
	}
	if r.Purpose == "srv" {
		return servicePath(r, all)
	}
	r.Found = slices.DeleteFunc(all, func(t string) bool { return r.Purpose != "dkim" && version(t) != version(r.Values[0]) })
	policy := r.Purpose == "dmarc" && !strings.Contains(r.Name, consentLabels)
	switch {
	case len(r.Found) > 1:
		return wrong("several", "there must be only one such record")
	case policy:
		return c.policy(ctx, r)
	case len(r.Found) == 0:
		return missing()
	case r.Purpose == "spf":
		return c.senders(ctx, r.Name)
	case r.Purpose == "mta-sts":
		return c.announcement(ctx, r)
	case r.Purpose == "dkim":
		return sameKey(tags(r.Values[0]), tags(r.Found[0]))
	case r.Purpose == "tlsrpt" && tags(r.Found[0])["rua"] == "":
		return wrong("no-reports", "the record has no report address (rua)")
	}
	return right()
}

// servicePath judges the TXT record beside the SRV record of CalDAV or CardDAV (RFC 6764 §4).
func servicePath(r *admin.DNSRecord, texts []string) judgement {
	r.Found = slices.DeleteFunc(texts, func(t string) bool { return !strings.HasPrefix(strings.ToLower(t), "path=") })
	switch {
	case len(r.Found) == 0:
		return missing()
	case len(r.Found) > 1:
		return wrong("several", "there must be only one such record")
	case !strings.EqualFold(strings.TrimSuffix(r.Found[0], "/")+"/", r.Values[0]):
		return wrong("elsewhere", "the record has the path of another server")
	}
	return right()
}

// senders evaluates the SPF record for each node, as a receiver would.
func (c *checker) senders(ctx context.Context, domain string) judgement {
	stranger := netip.MustParseAddr("240.0.0.1") // reserved: nobody has a reason to allow it
	var refused []netip.Addr
	for _, a := range append(addrsOf(c.sending()), stranger) {
		switch value, why := origin.SPF(ctx, c.resolver, a, c.sending()[0].Hostname, domain); {
		case value == "temperror":
			return unknown(why)
		case value == "permerror":
			return wrong("invalid", "receivers cannot evaluate the record: "+why)
		case value == "pass" && a == stranger:
			return wrong("allows-all", "the record allows any host to send mail for the domain")
		case value != "pass" && a != stranger:
			refused = append(refused, a)
		}
	}
	switch {
	case c.Smarthost:
	case len(refused) > 0:
		return wrong("lacks-nodes", "the record does not authorize "+strings.Join(texts(refused), ", "))
	case c.unsure != nil || len(addrsOf(c.sending())) == 0:
		return unknown("the addresses of the nodes are not known")
	}
	return right()
}

// policy takes any DMARC policy, also that of a domain above.
func (c *checker) policy(ctx context.Context, r *admin.DNSRecord) judgement {
	switch res := dmarc.Evaluate(ctx, origin.Texts{Resolver: c.resolver}, ascii(c.Domain), dmarc.Verified{}); {
	case res.Record != nil:
		return right()
	case res.Value == "temperror":
		return unknown("the DNS lookup of the parent domains failed")
	case len(r.Found) > 0:
		return wrong("invalid", "the record has no valid DMARC policy")
	}
	return missing()
}

// sameKey: RFC 6376 §3.6.1.
func sameKey(want, found map[string]string) judgement {
	if want["p"] != found["p"] || cmp.Or(want["k"], "rsa") != cmp.Or(found["k"], "rsa") {
		return wrong("other-key", "the record has a different or truncated key")
	}
	return right()
}

// version is the word with which a record says what it is for.
func version(text string) string {
	word, _, _ := strings.Cut(strings.ReplaceAll(text, ";", " "), " ")
	return strings.ToLower(word)
}

func tags(text string) map[string]string {
	out := map[string]string{}
	for tag := range strings.SplitSeq(strings.Join(strings.Fields(text), ""), ";") {
		name, value, _ := strings.Cut(tag, "=")
		out[name] = value
	}
	return out
}
