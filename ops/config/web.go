package config

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// The settings of the listener https.
var (
	WebMaxConnectionsPerAddress = intSetting("web.max_connections_per_address", 200, 1, 1_000_000,
		"HTTPS connections at each node at once from one address (IPv6: one /64) that have not logged in, and as many again for each account.")
	WebSessionIdle = durationSetting("web.session_idle", 12*time.Hour, 30*time.Minute, 365*day,
		"How long a login at the mail page lasts without being used.")
	WebRememberedSessionIdle = durationSetting("web.remembered_session_idle", 30*day, 30*time.Minute, 365*day,
		"The same for people who chose to stay logged in.")
	WebImageServers = newSetting("web.image_servers", "addresses with ports", nil, "",
		"Servers of your own network from which the mail page may show images, such as \"10.0.0.5:443\", with commas between them. Any message can name any URL there.",
		parseServers, func([]netip.AddrPort) error { return nil }, formatServers)
	WebPushServers = newSetting("web.push_servers", "addresses with ports", nil, "",
		"Push services of your own network to which JMAP clients may have news sent, such as \"10.0.0.6:443\", with commas between them.",
		parseServers, func([]netip.AddrPort) error { return nil }, formatServers)
)

func webSettings() []Setting {
	return []Setting{WebMaxConnectionsPerAddress.Setting, WebSessionIdle.Setting, WebRememberedSessionIdle.Setting, WebImageServers.Setting, WebPushServers.Setting}
}

func parseServers(s string) (list []netip.AddrPort, err error) {
	for _, part := range strings.Fields(strings.ReplaceAll(s, ",", " ")) {
		server, err := netip.ParseAddrPort(part)
		if err != nil {
			return nil, fmt.Errorf("%q is no IP address with a port: write it as in \"10.0.0.5:443\"", part)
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
