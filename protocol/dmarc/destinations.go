package dmarc

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
)

// maxDestinations bounds how many get one report.
const maxDestinations = 3

// MailAddresses reads the value of a tag rua: the first few URIs that are mail addresses at a domain, in ASCII.
func MailAddresses(list string) (out []string) {
	for one := range strings.SplitSeq(list, ",") {
		one, _, _ = strings.Cut(strings.TrimSpace(one), "!") // a limit of size, which is obsolete
		uri, err := url.Parse(one)
		if err != nil || uri.Scheme != "mailto" {
			continue
		}
		text, _ := url.PathUnescape(uri.Opaque) // "" is no address
		a, err := smtp.ParseAddress(text)
		if err == nil && a.Domain != "" && a.Domain[0] != '[' && !a.NeedsUTF8() {
			out = appendDestination(out, a.Wire(false))
		}
	}
	return out
}

func appendDestination(list []string, address string) []string {
	if len(list) == maxDestinations || slices.Contains(list, address) {
		return list
	}
	return append(list, address)
}

// Destinations lists who gets the aggregate reports about a domain that has a record. An error may pass, and comes with those who are certain.
func Destinations(ctx context.Context, r Resolver, domain string) ([]string, error) {
	record, err := lookup(ctx, r, domain)
	if err != nil || record == nil {
		return nil, err
	}
	return VerifyDestinations(ctx, r, domain, record.Reports)
}

// VerifyDestinations keeps the addresses that may get reports about a domain. One outside its organisation must agree in its own DNS (RFC 9990 §4), or
// anybody could have us write to a victim.
func VerifyDestinations(ctx context.Context, r Resolver, domain string, addresses []string) (out []string, err error) {
	a := alignment{resolver: r, author: domain}
	for _, address := range addresses {
		if a.any(ctx, false, smtp.DomainOf(address)) {
			out = appendDestination(out, address)
			continue
		}
		texts, failed := r.Texts(ctx, domain+"._report._dmarc."+smtp.DomainOf(address))
		err = errors.Join(err, failed)
		for _, agreed := range authorized(address, texts) {
			out = appendDestination(out, agreed)
		}
	}
	return out, errors.Join(err, a.err)
}

// authorized is the address if its host agrees, or those at the same host that it names instead.
func authorized(address string, texts []string) []string {
	for _, text := range texts {
		switch record, _ := ParseRecord(text); {
		case record == nil:
		case len(record.Reports) == 0:
			return []string{address}
		case slices.ContainsFunc(record.Reports, func(other string) bool { return smtp.DomainOf(other) != smtp.DomainOf(address) }):
			return nil
		default:
			return record.Reports
		}
	}
	return nil
}
