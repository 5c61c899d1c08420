package directory

import "github.com/quorumail/quorumail/store/storepb"

// These functions let a client validate and compare values by the directory's own rules, before it
// changes anything. None of them reads the state.

// NormalizeText returns a display name or a description as it is stored.
func NormalizeText(s string) (string, error) { return text("text", s) }

// NormalizeRouteDomain returns the domain pattern of a route as it is stored.
func NormalizeRouteDomain(s string) (string, error) { return routeDomain(s) }

// NormalizeSendAs returns an address or "@domain" as a send-as list stores it.
func NormalizeSendAs(s string) (string, error) {
	list, err := sendAsList([]string{s})
	if err != nil {
		return "", err
	}
	return list[0], nil
}

// NormalizeRights returns "read", "write" or "all" for those sets of rights, and otherwise their
// letters in the standard order.
func NormalizeRights(s string) (string, error) {
	rights, err := parseRights(s)
	for _, w := range rightWords {
		if rights == w.rights {
			return w.word, nil
		}
	}
	return rights.String(), err
}

// Check validates a route whose domain is normalized.
func (s RouteSpec) Check() error {
	return checkRoute(&storepb.DomainRoute{Domain: s.Domain, Kind: s.Kind, Hosts: s.Hosts, Tls: s.TLS,
		Username: s.User, Text: s.Text, SplitDelivery: s.SplitDelivery}, s.Password)
}
