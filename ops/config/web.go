package config

import (
	"net/netip"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/i18n"
)

// The settings of the listener https.
var (
	WebMaxConnectionsPerAddress = intSetting("web.max_connections_per_address", 200, 1, 1_000_000,
		"Maximum number of concurrent unauthenticated HTTPS connections from one IP address (IPv6: one /64) to each node. Each account may have the same number in addition.")
	WebSessionIdle = durationSetting("web.session_idle", 12*time.Hour, 30*time.Minute, 365*day,
		"Idle timeout of a webmail session.")
	WebRememberedSessionIdle = durationSetting("web.remembered_session_idle", 30*day, 30*time.Minute, 365*day,
		"Idle timeout of a webmail session when the user chose to stay logged in.")
	WebAllowedOrigins = newSetting("web.allowed_origins", "origins", nil, noRange,
		"Comma-separated origins of browser-based JMAP clients that may connect (CORS), such as \"https://app.example.org\". They log in with a password or token, and cannot use webmail sessions.",
		parseOrigins, atMost[string](100), func(list []string) string { return strings.Join(list, ", ") })
	WebImageServers = newSetting("web.image_servers", "addresses with ports", nil, noRange,
		"Comma-separated servers on your private network from which webmail may load images, such as \"10.0.0.5:443\". Any message can then refer to any URL on these servers.",
		parseServers, func([]netip.AddrPort) error { return nil }, formatServers)
	WebPushServers = newSetting("web.push_servers", "addresses with ports", nil, noRange,
		"Comma-separated push services on your private network that JMAP clients may use for push notifications, such as \"10.0.0.6:443\".",
		parseServers, func([]netip.AddrPort) error { return nil }, formatServers)
	WebPasswordRecovery = boolSetting("web.password_recovery", false,
		"Let users reset a forgotten password with a link that is sent to their verified recovery address. Two-factor authentication still applies. Administrators and LDAP accounts cannot use it.")
	WebHelpContact = textSetting("web.help_contact", "", checkHelpContact,
		"Whom users should ask when they cannot log in, such as \"IT help desk, extension 123\". Anyone can read it on the login form. Empty means postmaster@ of the user's domain.")
)

const maxHelpContactLength = 300

func checkHelpContact(s string) error {
	if utf8.RuneCountInString(s) > maxHelpContactLength || strings.ContainsFunc(s, unicode.IsControl) {
		return i18n.Errorf(nil, "config.help-contact", "the help contact must be one line of at most %d characters", maxHelpContactLength)
	}
	return nil
}

func webSettings() []Setting {
	return []Setting{WebMaxConnectionsPerAddress.Setting, WebSessionIdle.Setting, WebRememberedSessionIdle.Setting,
		WebAllowedOrigins.Setting, WebImageServers.Setting, WebPushServers.Setting, WebPasswordRecovery.Setting, WebHelpContact.Setting}
}

func parseServers(s string) (list []netip.AddrPort, err error) {
	for _, part := range strings.Fields(strings.ReplaceAll(s, ",", " ")) {
		server, err := netip.ParseAddrPort(part)
		if err != nil {
			return nil, i18n.Errorf(nil, "config.bad-server", "%q is not an IP address with a port: use a form such as \"10.0.0.5:443\"", part)
		}
		list = append(list, server)
	}
	return list, nil
}

func formatServers(list []netip.AddrPort) string {
	texts := make([]string, len(list))
	for i, server := range list {
		texts[i] = server.String()
	}
	return strings.Join(texts, ", ")
}
