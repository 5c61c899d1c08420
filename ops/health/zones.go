package health

import "github.com/quorumail/quorumail/internal/i18n"

// ZoneWithoutServer reports a zone that no node serves.
func ZoneWithoutServer(zone string) Finding {
	return NewFinding(Warning, "zone.no-server", zone,
		i18n.New("health.zone-no-server", "no node serves DNS for the zone %s", zone),
		i18n.New("health.zone-no-server-remedy", "set listeners.dns = \":53\" in each node.toml, run `quorumail config check`, and restart the nodes one at a time"))
}

// ZoneLacksAddress reports a node for which a zone has no address record.
func ZoneLacksAddress(zone, host string) Finding {
	return NewFinding(Warning, "zone.no-address", zone+"/"+host,
		i18n.New("health.zone-no-address", "the zone %s has no address record for %s, because its public address is unknown", zone, host),
		i18n.New("health.zone-no-address-remedy", "set dns.public_addresses in that node's node.toml, run `quorumail config check`, and restart the node"))
}

// ZoneWithoutExchanger reports a domain whose MX records all lead to names without an address.
func ZoneWithoutExchanger(domain string) Finding {
	return NewFinding(Critical, "zone.no-mx", domain,
		i18n.New("health.zone-no-mx", "%s cannot receive mail: none of its MX hosts has an address record", domain), publicAddressRemedy())
}

// ZoneWithoutClientName reports that clients.hostname is in one of the site's zones and has no address.
func ZoneWithoutClientName(name string) Finding {
	return NewFinding(Critical, "zone.no-client-name", name,
		i18n.New("health.zone-no-client-name", "mail clients cannot connect: %s has no address record", name), publicAddressRemedy())
}

// ZoneBypassesFrontEnds reports a zone that lists the store nodes as backup MX hosts.
func ZoneBypassesFrontEnds(zone string) Finding {
	return NewFinding(Warning, "zone.backup-mx", zone,
		i18n.New("health.zone-backup-mx", "the zone %s still points to the store nodes, because no front end has a known public IPv4 address", zone),
		publicAddressRemedy())
}

func publicAddressRemedy() i18n.Message {
	return i18n.New("health.zone-public-address-remedy",
		"set dns.public_addresses in node.toml on each machine that is behind NAT, run `quorumail config check`, and restart it")
}

// ZoneLacksBalancer reports a client name that waits for the address of the load balancer.
func ZoneLacksBalancer(name string) Finding {
	return NewFinding(Warning, "zone.no-balancer", name,
		i18n.New("health.zone-no-balancer", "%s does not point to the load balancer", name),
		i18n.New("health.zone-no-balancer-remedy", "add its address: `quorumail dns record add %s A ADDRESS`", name))
}

// ZoneBroken reports a zone that a node cannot sign, serve or write.
func ZoneBroken(zone, node, why string) Finding {
	return NewFinding(Warning, "zone.broken", zone+"/"+node,
		i18n.New("health.zone-broken", "%s cannot serve the zone %s correctly: %s", node, zone, i18n.Recognize(why)),
		i18n.New("health.zone-broken-remedy", "if the zone's keys are lost, run `quorumail dns zone set %[1]s --dnssec=false --now`, repeat it with --dnssec, and run `quorumail dns zone transfer-key %[1]s --new`", zone))
}

// ZoneDSForeign reports a signed zone whose parent has DS records for other keys only.
func ZoneDSForeign(zone, ds string) Finding {
	return NewFinding(Warning, "zone.ds-wrong", zone,
		i18n.New("health.zone-ds-wrong", "the DS record of %s matches none of its keys, so DNSSEC-validating resolvers reject its answers", zone),
		dsRemedy(zone, ds))
}

// ZoneDSDue reports a signed zone whose parent has no DS record for its newest key yet.
func ZoneDSDue(zone, ds string) Finding {
	return NewFinding(Advice, "zone.ds-due", zone,
		i18n.New("health.zone-ds-due", "the parent zone of %s has no DS record for its current key", zone), dsRemedy(zone, ds))
}

func dsRemedy(zone, ds string) i18n.Message {
	return i18n.New("health.zone-ds-remedy", "at your registrar, replace all DS records with \"%s\", then run `quorumail dns check %s`", ds, zone)
}

// ZoneDSStays reports a zone that is signed only because its parent may still have a DS record.
func ZoneDSStays(zone string) Finding {
	return NewFinding(Advice, "zone.ds-stays", zone,
		i18n.New("health.zone-ds-stays", "%s stays signed until its parent zone is confirmed to have no DS record for it", zone),
		i18n.New("health.zone-ds-stays-remedy", "remove the DS record at your registrar; if there never was one, run `quorumail dns zone set %s --dnssec=false --now`", zone))
}

// SecondaryBehind reports a secondary name server that has not transferred a zone.
func SecondaryBehind(zone, address, why string) Finding {
	return NewFinding(Warning, "zone.secondary", zone+"/"+address,
		i18n.New("health.zone-secondary", "the secondary name server %s is not up to date with %s: %s", address, zone, i18n.Recognize(why)),
		i18n.New("health.zone-secondary-remedy", "allow it to reach TCP port 53 of the nodes, and configure it with their addresses and the key from `quorumail dns zone transfer-key %s`", zone))
}
