package config

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// originSchemes are the schemes of websites, of browser extensions, and of apps that embed a
// browser. The value is the default port, which browsers leave out.
var originSchemes = map[string]uint64{"https": 443, "http": 80, "chrome-extension": 0, "moz-extension": 0,
	"safari-web-extension": 0, "app": 0, "capacitor": 0, "ionic": 0, "tauri": 0}

// parseOrigins returns each origin once, in the form that browsers send (RFC 6454 §6.2).
func parseOrigins(s string) (list []string, _ error) {
	for _, text := range strings.Fields(strings.ReplaceAll(s, ",", " ")) {
		if strings.Contains(text, "*") {
			return nil, i18n.Errorf(nil, "config.origin-wildcard", "%q contains a wildcard: list each origin, such as \"https://app.example.org\"", text)
		}
		origin, ok := normalizeOrigin(text)
		if !ok {
			return nil, i18n.Errorf(nil, "config.bad-origin",
				"%q is not an origin: give a scheme, a host and an optional port, without a path, such as \"https://app.example.org\"", text)
		}
		if !slices.Contains(list, origin) {
			list = append(list, origin)
		}
	}
	return list, nil
}

func normalizeOrigin(text string) (string, bool) {
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || u.Host == "" || u.User != nil || u.Path != "" || strings.ContainsAny(text, "?#") {
		return "", false
	}
	defaultPort, knownScheme := originSchemes[u.Scheme]
	host, ok := originHost(u)
	if u.Port() != "" {
		port, err := strconv.ParseUint(u.Port(), 10, 16)
		if ok = ok && err == nil && port != 0; port != defaultPort {
			host += ":" + strconv.FormatUint(port, 10)
		}
	}
	return u.Scheme + "://" + host, ok && knownScheme
}

func originHost(u *url.URL) (string, bool) {
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil && ip.Is6() {
		return "[" + ip.String() + "]", ip.Zone() == "" && strings.HasPrefix(u.Host, "[")
	} else if err == nil {
		return ip.String(), true
	}
	host, err := smtp.ASCIIDomain(u.Hostname())
	return host, err == nil
}
