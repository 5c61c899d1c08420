package config

import "cmp"

// The roles of a node.
const (
	RoleStore    = "store"
	RoleFrontEnd = "frontend"
)

// The settings of front ends.
var (
	FrontEndsRefuse = networksSetting("frontends.refuse_networks",
		"Comma-separated IP addresses and networks whose connections the front ends reject, for every protocol.")
	FrontEndsPerAddress = intSetting("frontends.max_connections_per_address", 1000, 1, 1_000_000,
		"Maximum number of concurrent connections from one IP address (IPv6: one /64) to each front end, across all protocols. The limits of each protocol also apply.")
	FrontEndsPerMinute = intSetting("frontends.connections_per_minute", 3000, 0, 1_000_000,
		"Rate limit: new connections per minute from one IP address (IPv6: one /64) to each front end. 0 means no limit.")
	FrontEndsAdmin = boolSetting("frontends.admin_api", false,
		"Whether the admin API and admin UI are available through front ends. If they are, a compromised front end can use the administrator logins that pass through it.")
)

func frontEndSettings() []Setting {
	return []Setting{FrontEndsRefuse.Setting, FrontEndsPerAddress.Setting, FrontEndsPerMinute.Setting, FrontEndsAdmin.Setting}
}

// FrontEnd tells whether the node is one.
func (c *Config) FrontEnd() bool { return c.Role == RoleFrontEnd }

// CheckNames refuses what the configuration would refuse as a node's name and host name.
func CheckNames(name, hostname string) error { return cmp.Or(nodeName(name), hostName(hostname)) }

// checkRole refuses what a node of this role would not do.
func (d *document) checkRole(c *Config) {
	if !c.FrontEnd() {
		if c.Cluster.Stores != "" {
			d.report("cluster.stores", `applies only to front ends: set role = "frontend" or remove this key`)
		}
		return
	}
	for _, key := range []string{"listeners.lmtp", "listeners.ldap", "listeners.ldaps", "listeners.dns", "listeners.dns_tls"} {
		if c.listener(key) != "" {
			d.report(key, "is not available on a front end: remove it here and set it on the store nodes")
		}
	}
}

func reachableAddresses(s string) error {
	for _, one := range List(s) {
		if err := reachableAddress(one); err != nil {
			return err
		}
	}
	return nil
}
