package config

// The values of DeliveryIPVersion.
const (
	PreferIPv4 = "prefer-ipv4"
	PreferIPv6 = "prefer-ipv6"
	OnlyIPv4   = "ipv4"
	OnlyIPv6   = "ipv6"
)

// DeliveryIPVersion selects the IP versions of outgoing mail.
var DeliveryIPVersion = choiceSetting("delivery.ip_version", PreferIPv4, []string{PreferIPv4, PreferIPv6, OnlyIPv4, OnlyIPv6},
	"Whether outgoing mail tries IPv4 or IPv6 first, or uses only one of them. With a preference, the other version is tried "+
		"if a server is unreachable or rejects the node's IP address.")
