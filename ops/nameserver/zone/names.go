package zone

import (
	"fmt"
	"net/netip"
	"strings"
	"unicode/utf8"

	"github.com/miekg/dns"
	"golang.org/x/net/idna"
)

// Parent is the name without its first label; that of the root is the root.
func Parent(name string) string {
	if i, end := dns.NextLabel(name, 0); !end {
		return name[i:]
	}
	return "."
}

// Within tells whether a name is the origin or lies below it.
func Within(name, origin string) bool {
	for len(name) > len(origin) {
		name = Parent(name)
	}
	return name == origin
}

// sortKey compares as names do in canonical order (RFC 4034 §6.1): its labels stand last first, each ended by a byte that is less than all of theirs.
func sortKey(name string) string {
	var wire [256]byte
	if _, err := dns.PackDomainName(name, wire[:], 0, nil, false); err != nil {
		return "" // a wildcard below a name of the greatest length
	}
	starts := make([]int, 0, 16)
	for i := 0; wire[i] != 0; i += int(wire[i]) + 1 {
		starts = append(starts, i)
	}
	key := make([]byte, 0, 64)
	for i := len(starts) - 1; i >= 0; i-- {
		for _, b := range wire[starts[i]+1:][:wire[starts[i]]] {
			if b <= 1 {
				key, b = append(key, 1), b+1
			}
			key = append(key, b)
		}
		key = append(key, 0)
	}
	return string(key)
}

// ParseName reads a whole name as people write it: in any case and script, with a final dot or without.
func ParseName(text string) (string, error) {
	labels := strings.Split(text, ".")
	for i, label := range labels {
		if utf8.ValidString(label) && utf8.RuneCountInString(label) == len(label) {
			continue
		}
		var err error
		if labels[i], err = idna.Lookup.ToASCII(label); err != nil {
			return "", fmt.Errorf("%.100q is not a valid DNS name: %w", text, err)
		}
	}
	var wire [255]byte
	_, err := dns.PackDomainName(dns.Fqdn(strings.Join(labels, ".")), wire[:], 0, nil, false)
	name, _, unpackErr := dns.UnpackDomainName(wire[:], 0)
	if text == "" || err != nil || unpackErr != nil {
		return "", fmt.Errorf("%.100q is not a valid DNS name: each label must have 1 to 63 characters, and the name at most 253", text)
	}
	return strings.ToLower(name), nil
}

// ParseOrigin reads the name of a zone. A network stands for its reverse zone.
func ParseOrigin(text string) (string, error) {
	if network, err := netip.ParsePrefix(text); err == nil {
		return reverseOrigin(network)
	}
	if _, err := netip.ParseAddr(text); err == nil {
		return "", fmt.Errorf("%s is an IP address: give a zone such as example.org, or a network such as 192.0.2.0/24", text)
	}
	name, err := ParseName(text)
	if err != nil {
		return "", err
	}
	if name == "." || len(name) > maxOriginBytes || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_./") != "" || strings.Contains(name, "/") && !IsReverse(name) {
		return "", fmt.Errorf("%.100q is not a valid zone name: use a name such as example.org, of at most %d characters", text, maxOriginBytes)
	}
	return name, nil
}

// maxOriginBytes leaves room for the labels that are put before a zone's name.
const maxOriginBytes = 200

func reverseOrigin(network netip.Prefix) (string, error) {
	bitsPerLabel := 4
	if network.Addr().Is4() {
		bitsPerLabel = 8
	}
	name, err := dns.ReverseAddr(network.Addr().String())
	if err != nil || network.Bits() == 0 || network.Bits()%bitsPerLabel != 0 {
		return "", fmt.Errorf("network %s has no reverse zone of its own: the prefix length must be a multiple of %d; otherwise give the name of the zone that your provider delegates", network, bitsPerLabel)
	}
	for range (network.Addr().BitLen() - network.Bits()) / bitsPerLabel {
		name = Parent(name)
	}
	return name, nil
}

// IsReverse tells the names under which addresses are looked up.
func IsReverse(name string) bool { return Within(name, "in-addr.arpa.") || Within(name, "ip6.arpa.") }

// CompareNames orders names canonically.
func CompareNames(a, b string) int { return strings.Compare(sortKey(a), sortKey(b)) }
