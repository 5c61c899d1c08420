package config

import "net/netip"

// WebhookPrivateServers are the exceptions to the address guard for webhooks.
var WebhookPrivateServers = newSetting("webhook.private_servers", "addresses with ports", nil, noRange,
	"Comma-separated servers on your private network, or on ports other than 80 and 443, to which webhooks may send mail events, such as \"10.0.0.8:8080\".",
	parseServers, func([]netip.AddrPort) error { return nil }, formatServers)
