package smtp

import (
	"net/netip"
	"strings"

	"golang.org/x/net/idna"
	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
)

// profile maps as RFC 5895 and UTS 46 do for look-ups (lower case, width, NFC), and checks labels. It is told to let all of ASCII pass,
// because it would refuse underscores; checkASCIIDomain has the rule. Hyphens may stand at the third and fourth place: large senders have such hosts.
var profile = idna.New(idna.MapForLookup(), idna.Transitional(false), idna.BidiRule(), idna.StrictDomainName(false), idna.CheckHyphens(false))

// ParseDomain brings a domain name or an address literal into the form that [Address.Domain] has. Errors wrap [ErrAddress].
func ParseDomain(s string) (string, error) {
	if err := checkText(s); err != nil {
		return "", invalidAddress(err)
	}
	d, err := parseDomain(s)
	if err != nil {
		return "", invalidAddress(err)
	}
	return d, nil
}

func parseDomain(s string) (string, error) {
	if strings.HasPrefix(s, "[") {
		return parseLiteral(s)
	}
	ascii, err := toASCII(strings.TrimSuffix(s, ".")) // the dot of the root, as the DNS writes names
	if err != nil {
		return "", err
	}
	display, err := profile.ToUnicode(ascii)
	if err != nil {
		return "", i18n.Errorf(nil, "smtp-address.domain", "domain %q: %w", s, err)
	}
	display = norm.NFC.String(display)
	// The U-form must lead back to the same name, or one domain could have two accounts' tables.
	if again, err := toASCII(display); err != nil || again != ascii {
		return ascii, nil
	}
	return display, nil
}

// ASCIIDomain is the form of a parsed domain for the DNS and for sessions without SMTPUTF8: A-labels. Address literals stay as they are.
// Errors wrap [ErrAddress].
func ASCIIDomain(domain string) (string, error) {
	if strings.HasPrefix(domain, "[") {
		return domain, nil
	}
	ascii, err := toASCII(domain)
	if err != nil {
		return "", invalidAddress(err)
	}
	return ascii, nil
}

func toASCII(s string) (string, error) {
	ascii, err := profile.ToASCII(s)
	if err != nil {
		return "", i18n.Errorf(nil, "smtp-address.domain", "domain %q: %w", s, err)
	}
	if err := checkASCIIDomain(ascii); err != nil {
		return "", i18n.Errorf(nil, "smtp-address.domain", "domain %q: %w", s, err)
	}
	return ascii, nil
}

// checkASCIIDomain: RFC 5321 §4.1.2 Domain, and underscores, which the grammar lacks and the world's host names have.
func checkASCIIDomain(s string) error {
	if len(s) > MaxDomainBytes {
		return i18n.Errorf(nil, "smtp-address.domain-too-long", "the name has %d bytes, the limit is %d", len(s), MaxDomainBytes)
	}
	for label := range strings.SplitSeq(s, ".") {
		switch {
		case label == "":
			return i18n.Errorf(nil, "smtp-address.empty-label", "empty label (a leading, trailing or double dot)")
		case len(label) > 63: // RFC 1035 §2.3.4
			return i18n.Errorf(nil, "smtp-address.label-too-long", "a label is longer than 63 bytes")
		case label[0] == '-', label[len(label)-1] == '-':
			return i18n.Errorf(nil, "smtp-address.label-hyphen", "a label starts or ends with a hyphen")
		}
		for i := range len(label) {
			if c := label[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' && c != '_' {
				return i18n.Errorf(nil, "smtp-address.domain-character", "invalid character %q", c)
			}
		}
	}
	return nil
}

// parseLiteral: RFC 5321 §4.1.3. No tag but IPv6 was ever registered.
func parseLiteral(s string) (string, error) {
	inner, ok := strings.CutSuffix(s[1:], "]")
	if !ok {
		return "", i18n.Errorf(nil, "smtp-address.unclosed-literal", "address literal without a closing bracket")
	}
	const tag = "IPv6:"
	six := len(inner) > len(tag) && strings.EqualFold(inner[:len(tag)], tag)
	if six {
		inner = inner[len(tag):]
	}
	ip, err := netip.ParseAddr(inner)
	switch {
	case err != nil, ip.Zone() != "", ip.Is4() == six:
		return "", i18n.Errorf(nil, "smtp-address.invalid-literal", "invalid address literal %q, expected [192.0.2.1] or [IPv6:2001:db8::1]", s)
	case six:
		return "[" + tag + ip.String() + "]", nil
	}
	return "[" + ip.String() + "]", nil
}
