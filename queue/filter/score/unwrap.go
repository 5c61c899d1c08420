package score

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
)

const (
	// maxWrappers bounds nesting. A reply that passed several gateways has a wrapper from each.
	maxWrappers = 5
	// maxWrappedBytes bounds the work for one link. A longer link is not unwrapped.
	maxWrappedBytes = 8 << 10
)

// destinationOf is hostOf for the address that a link finally opens. Mail gateways rewrite every
// link to point at themselves, and replies quote the rewritten links.
func destinationOf(address string) (host string, hasUser bool) {
	host, hasUser = hostOf(address)
	for depth := 0; depth < maxWrappers && !hasUser && len(address) <= maxWrappedBytes; depth++ {
		unwrap := unwrapperOf(host)
		if unwrap == nil {
			break
		}
		address = unwrap(address)
		inner, innerHasUser := hostOf(address)
		if inner == "" {
			break
		}
		host, hasUser = inner, innerHasUser
	}
	return host, hasUser
}

// An unwrapper returns the address that a link to a redirector leads to, or "".
type unwrapper func(address string) string

// unwrappers are by host. They also check the path, because other pages of the same host may ignore
// the parameter and lead elsewhere.
var unwrappers = map[string]unwrapper{
	"urldefense.com":            unwrapProofpoint,
	"urldefense.us":             unwrapProofpoint,
	"urldefense.proofpoint.com": unwrapProofpoint,
	"linkprotect.cudasvc.com":   byParameter("/url", "a"), // Barracuda
	"google.com":                byParameter("/url", "q", "url"),
	"www.google.com":            byParameter("/url", "q", "url"),
	"www.google.com.vn":         byParameter("/url", "q", "url"),
	"www.youtube.com":           byParameter("/redirect", "q"),
	"l.facebook.com":            byParameter("/l.php", "u"),
	"lm.facebook.com":           byParameter("/l.php", "u"),
}

// unwrapperOf returns nil unless the host is a known redirector.
func unwrapperOf(host string) unwrapper {
	if strings.HasSuffix(host, ".safelinks.protection.outlook.com") || strings.HasSuffix(host, ".safelinks.protection.office365.us") {
		return unwrapSafeLink
	}
	return unwrappers[host]
}

// needsQuery reports whether a link's destination may depend on its query. It takes the part of an
// href attribute before the query, with character references not yet decoded.
func needsQuery(start []byte) bool {
	host, _ := hostOf(string(start))
	return unwrapperOf(host) != nil || bytes.IndexByte(start, '&') >= 0
}

func byParameter(path string, names ...string) unwrapper {
	return func(address string) string { return parameter(address, path, names...) }
}

// unwrapSafeLink accepts any path: these hosts only redirect, and links to documents have a path.
func unwrapSafeLink(address string) string {
	path, _ := pathAndQuery(address)
	return parameter(address, path, "url")
}

var proofpointEscapes = strings.NewReplacer("-", "%", "_", "/")

func unwrapProofpoint(address string) string {
	switch path, query := pathAndQuery(address); {
	case path == "/v1/url":
		return parameter(address, path, "u")
	case path == "/v2/url":
		return unescape(proofpointEscapes.Replace(parameter(address, path, "u")))
	case strings.HasPrefix(path, "/v3/__"):
		inner, _, _ := strings.Cut(strings.TrimPrefix(path, "/v3/__")+"?"+query, "__;")
		scheme, rest, _ := strings.Cut(inner, ":/") // one of the two slashes may be missing
		return scheme + "://" + strings.TrimPrefix(rest, "/")
	}
	return ""
}

// pathAndQuery returns an empty path for an address with "..", which a browser might
// resolve to another page.
func pathAndQuery(address string) (path, query string) {
	address, _, _ = strings.Cut(strings.TrimSpace(address), "#")
	address, query, _ = strings.Cut(address, "?")
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	if at := strings.IndexByte(address, '/'); at >= 0 && !strings.Contains(unescape(address), "..") {
		path = address[at:]
	}
	return path, query
}

// parameter returns the decoded value of the query parameter with one of the names, if the address
// has the given path. With several values it returns "", because the redirector may use any.
func parameter(address, wantPath string, names ...string) (value string) {
	path, query := pathAndQuery(address)
	if path != wantPath {
		return ""
	}
	for pair := range strings.SplitSeq(query, "&") {
		key, v, _ := strings.Cut(pair, "=")
		key = unescape(key)
		for _, name := range names {
			if v == "" || !strings.EqualFold(key, name) {
				continue
			}
			if value != "" {
				return ""
			}
			value = v
		}
	}
	return unescape(value)
}

// unescape decodes percent-encoding, and leaves malformed text as it is.
func unescape(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

// LinkHost returns the host that a link finally opens, behind the wrappers of mail gateways, or "" if
// the text is not a web address. hasUser reports a link such as https://bank.example@evil.example.
func LinkHost(address string) (host string, hasUser bool) { return destinationOf(address) }

// IsMailboxProvider reports whether anybody can get an address in a domain.
func IsMailboxProvider(domain string) bool { return slices.Contains(freemail, domain) }
