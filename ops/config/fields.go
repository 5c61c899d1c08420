package config

// field is one key of the file. The order of the table is the order in which Defaults prints it.
type field struct {
	key      string // with its table: "cluster.listen"
	doc      string
	value    any    // what it is when the file does not say: string, bool, int64; durations and sizes are strings as written in the file
	required bool   // value is an example then
	set      setter // checks a value of the same type as value and stores it
}

// setter stores v in c, or says what would be right.
type setter func(c *Config, v any) error

// tables says what each table is about, in order.
var tables = []struct{ name, doc string }{
	{"", "Quorumail node configuration. Cluster-wide settings are changed with \"quorumail set\" instead.\n" +
		"Keys that are commented out show their default values."},
	{"cluster", "Communication between nodes. Block these ports for all other hosts in your firewall."},
	{"listeners", "Listen addresses: \"host:port\", \":port\" for all addresses of this machine, or \"\" to disable the listener."},
	{"tls", "The TLS certificate for clients. The files are reloaded when they change. Omit both keys to use ACME (quorumail certificate on), or else a certificate from the cluster CA (ca.pem in the data directory)."},
	{"log", "Logging to standard error."},
	{"raft", "The replicated log."},
	{"limits", "Resource limits of this node."},
	{"dns", "DNS resolvers and public addresses."},
	{"delivery", "Outbound delivery to remote servers."},
}

var fields = []field{
	{"name", "Name of this node, unique in the cluster: letters, digits and hyphens. To change it, replace the node.",
		"node1", true, text(func(c *Config) *string { return &c.Name }, nodeName)},
	{"hostname", "Host name used in greetings, Received fields and certificates. Clients and other servers connect to this name.",
		"mail1.example.org", true, text(func(c *Config) *string { return &c.Hostname }, hostName)},
	{"data_dir", "Data directory of this node. It must be on a local disk. A relative path is resolved from the directory of this file.",
		"/var/lib/quorumail", true, text(func(c *Config) *string { return &c.DataDir }, filePath)},
	{"body_dir", "Directory for the message bodies, usually on a larger disk than data_dir. Empty means inside data_dir. For an existing node, do not edit this key: run \"quorumail node move-bodies DIR\".",
		"", false, text(func(c *Config) *string { return &c.BodyDir }, off(filePath))},
	{"spool_dir", "Directory in which the sendmail command leaves the mail of local users for this node. Empty means /var/spool/quorumail for an installed node. Any other node then uses its data directory, which only root and the node's user can write to.",
		"", false, text(func(c *Config) *string { return &c.SpoolDir }, off(filePath))},
	{"role", "store: the node stores mail and votes. frontend: the node stores no mail and proxies client sessions to the store nodes. A front end joins with a token from \"quorumail invite --frontend\". A witness or a replica keeps the value store, because the cluster records those roles.",
		RoleStore, false, word(func(c *Config) *string { return &c.Role }, RoleStore, RoleFrontEnd)},
	{"insecure_loopback_auth", "Allow logins without TLS from this machine (127.0.0.1, ::1). For testing.",
		false, false, flag(func(c *Config) *bool { return &c.InsecureLoopbackAuth })},

	{"cluster.listen", "Listen address for connections from other nodes (TLS).", ":7400", false, text(func(c *Config) *string { return &c.Cluster.Listen }, listenAddress)},
	{"cluster.advertise", "Address at which other nodes reach cluster.listen. Empty means hostname with the port of cluster.listen.",
		"", false, text(func(c *Config) *string { return &c.Cluster.Advertise }, off(reachableAddress))},
	{"cluster.gossip_listen", "Listen address for gossip between nodes (UDP and TCP).", ":7401", false, text(func(c *Config) *string { return &c.Cluster.GossipListen }, listenAddress)},
	{"cluster.gossip_advertise", "Address at which other nodes reach cluster.gossip_listen. Empty means the host of cluster.advertise with the port of cluster.gossip_listen.",
		"", false, text(func(c *Config) *string { return &c.Cluster.GossipAdvertise }, off(reachableAddress))},
	{"cluster.stores", "Front ends only: comma-separated addresses of store nodes, in addition to those that the cluster advertises, such as an address on a firewall. A front end uses no other key of this table.",
		"", false, text(func(c *Config) *string { return &c.Cluster.Stores }, reachableAddresses)},

	{"listeners.smtp", "SMTP for mail from other servers (STARTTLS).", ":25", false, text(func(c *Config) *string { return &c.Listeners.SMTP }, off(listenAddress))},
	{"listeners.submission", "SMTP submission for mail clients (STARTTLS).", ":587", false, text(func(c *Config) *string { return &c.Listeners.Submission }, off(listenAddress))},
	{"listeners.submissions", "SMTP submission for mail clients (implicit TLS).", ":465", false, text(func(c *Config) *string { return &c.Listeners.Submissions }, off(listenAddress))},
	{"listeners.lmtp", "LMTP for another mail server on this machine. It has no authentication, so the address must be loopback.", "", false, text(func(c *Config) *string { return &c.Listeners.LMTP }, off(loopbackAddress))},
	{"listeners.imap", "IMAP (STARTTLS).", ":143", false, text(func(c *Config) *string { return &c.Listeners.IMAP }, off(listenAddress))},
	{"listeners.imaps", "IMAP (implicit TLS).", ":993", false, text(func(c *Config) *string { return &c.Listeners.IMAPS }, off(listenAddress))},
	{"listeners.pop3", "POP3 (STLS). If another program uses port 110, the node starts without this listener.", ":110", false, text(func(c *Config) *string { return &c.Listeners.POP3 }, off(listenAddress))},
	{"listeners.pop3s", "POP3 (implicit TLS). If another program uses port 995, the node starts without this listener.", ":995", false, text(func(c *Config) *string { return &c.Listeners.POP3S }, off(listenAddress))},
	{"listeners.managesieve", "ManageSieve, for editing Sieve filters (STARTTLS). If another program uses port 4190, the node starts without this listener.", ":4190", false,
		text(func(c *Config) *string { return &c.Listeners.ManageSieve }, off(listenAddress))},
	{"listeners.ldap", "LDAP for address books and other services (StartTLS), usually \":389\".", "", false, text(func(c *Config) *string { return &c.Listeners.LDAP }, off(listenAddress))},
	{"listeners.ldaps", "LDAP (implicit TLS), usually \":636\".", "", false, text(func(c *Config) *string { return &c.Listeners.LDAPS }, off(listenAddress))},
	{"listeners.https", "Webmail, admin UI and JMAP. If another program uses port 443, the node starts without this listener.", ":443", false, text(func(c *Config) *string { return &c.Listeners.HTTPS }, off(listenAddress))},
	{"listeners.http", "Plain HTTP, usually \":80\". It redirects browsers to HTTPS, and serves autoconfiguration to mail clients that try a name which the certificate lacks.", "", false, text(func(c *Config) *string { return &c.Listeners.HTTP }, off(listenAddress))},
	{"listeners.dns", "DNS server for your own zones (UDP and TCP), usually \":53\". If systemd-resolved is running, specify an IP address of this machine.", "", false, text(func(c *Config) *string { return &c.Listeners.DNS }, off(listenAddress))},
	{"listeners.dns_tls", "DNS over TLS, usually \":853\".", "", false, text(func(c *Config) *string { return &c.Listeners.DNSTLS }, off(listenAddress))},
	{"listeners.admin", "Admin API for the quorumail command on this machine: a loopback address or \"unix:/path\".", "127.0.0.1:7402", false, text(func(c *Config) *string { return &c.Listeners.Admin }, off(adminAddress))},
	{"listeners.admin_socket", "Admin API socket that root and the node's user can use without a token: \"unix:/path\".", "", false, text(func(c *Config) *string { return &c.Listeners.AdminSocket }, off(socketAddress))},
	{"listeners.metrics", "Prometheus metrics (HTTP, /metrics).", "", false, text(func(c *Config) *string { return &c.Listeners.Metrics }, off(listenAddress))},

	{"listeners.proxy_from", "Comma-separated addresses and networks of proxies or load balancers: \"10.0.0.1, 10.0.1.0/24\". Their connections to the mail listeners must start with a PROXY protocol header (version 1 or 2). Other connections must not.",
		"", false, func(c *Config, v any) (err error) {
			c.Listeners.ProxyFrom, err = parseNetworks(v.(string))
			return err
		}},

	{"tls.cert", "PEM file with the certificate and its chain.", "", false, text(func(c *Config) *string { return &c.TLS.Cert }, off(filePath))},
	{"tls.key", "PEM file with the private key.", "", false, text(func(c *Config) *string { return &c.TLS.Key }, off(filePath))},

	{"log.level", "debug, info, warn or error.", "info", false, word(func(c *Config) *string { return &c.Log.Level }, "debug", "info", "warn", "error")},
	{"log.format", "text or json.", "text", false, word(func(c *Config) *string { return &c.Log.Format }, "text", "json")},

	{"raft.log_store", "Storage engine of the Raft log: wal or bolt. Change it only on a node that is joining the cluster from scratch.", "wal", false, word(func(c *Config) *string { return &c.Raft.LogStore }, "wal", "bolt")},
	{"raft.heartbeat", "Heartbeat timeout: a node starts an election after this long without contact with the leader. Use the same value on all nodes, and raise it for slow links.",
		"250ms", false, duration(func(c *Config) *Duration { return &c.Raft.Heartbeat }, minHeartbeat, maxHeartbeat)},
	{"raft.snapshot_entries", "Number of log entries after which the node takes a snapshot and truncates its log. Four times as many entries are retained for nodes that were offline. Both numbers shrink when entries are large, to keep the log below about 1 GiB.",
		int64(65_536), false, number(func(c *Config) *int { return &c.Raft.SnapshotEntries }, 16, 16_777_216)},

	{"limits.min_free_disk", "Minimum free space on the disk of data_dir, and on that of body_dir. Below it, the node refuses mail and other changes that need space. Reading, logging in and deleting keep working.",
		"1GiB", false, size(func(c *Config) *int64 { return &c.Limits.MinFreeDiskBytes }, 16<<20, 1<<50)},
	{"limits.backup_dirs", "Comma-separated directories within which an administrator may choose the backup target in the admin UI, or \"none\". Empty means " + defaultBackupDirs + ". \"quorumail backup target\" accepts any directory.",
		"", false, text(func(c *Config) *string { return &c.Limits.BackupDirs }, absolutePaths)},
	{"limits.max_connections", "Maximum number of concurrent connections per listener on this node. The cluster setting smtp.max_connections can lower it for all nodes.", int64(10_000), false, number(func(c *Config) *int { return &c.Limits.MaxConnections }, 1, 1_000_000)},
	{"limits.dns_answers", "Response rate limit of the DNS server: UDP responses per second to one network (/24 or /56), except loopback. It prevents reflection attacks. Above the limit, clients are told to use TCP. 0 means no limit.", int64(200), false, number(func(c *Config) *int { return &c.Limits.DNSAnswers }, 0, 1_000_000)},
	{"limits.cache", "Size of the read cache for mailboxes and the queue: a size such as \"512MiB\", or a percentage of the machine's or container's memory (at least 64 MiB, at most 2 GiB). The cache fills as mail is read. A node also needs limits.request_memory and up to about 400 MiB more.",
		"20%", false, memory(func(c *Config) *Memory { return &c.Limits.Cache })},
	{"limits.request_memory", "Total memory for requests to IMAP, JMAP, ManageSieve, the image proxy and the admin API, such as \"1GiB\". One request may use half of it. Empty means a fifth of the machine's memory, at least 128 MiB and at most 256 MiB.",
		"", false, requestMemory},

	{"dns.servers", "Comma-separated DNS resolvers: \"192.0.2.1, [2001:db8::1]:5353\". Empty means those in /etc/resolv.conf.",
		"", false, text(func(c *Config) *string { return &c.DNS.Servers }, nameServers)},
	{"dns.validating", "The resolvers in dns.servers that validate DNSSEC and are reached over a trusted path, such as 127.0.0.1. DANE requires one. If any are listed, the other resolvers are not used.",
		"", false, text(func(c *Config) *string { return &c.DNS.Validating }, nameServers)},
	{"dns.public_addresses", "Public IP addresses of this node, for \"quorumail dns\" and your own zones: at most one IPv4 and one IPv6 address. Empty means the machine's own addresses, if they are public.",
		"", false, text(func(c *Config) *string { return &c.DNS.Public }, sourceAddresses)},

	{"delivery.port", "Port to connect to on remote mail servers. Change it only in closed networks or for testing.",
		int64(25), false, number(func(c *Config) *int { return &c.Delivery.Port }, 1, 65_535)},
	{"delivery.source", "Source IP addresses for outgoing mail: at most one IPv4 and one IPv6 address, separated by a comma. Empty lets the operating system choose.",
		"", false, text(func(c *Config) *string { return &c.Delivery.Source }, sourceAddresses)},
}
