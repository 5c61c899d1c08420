package nameserver

import "github.com/quorumail/quorumail/ops/admin"

// maxFileBytes bounds a zone file, which may be signed and full of comments.
const maxFileBytes = 8 << 20

// Register makes the service answer its methods.
func (s *Service) Register(server *admin.Server) {
	admin.Handle(server, "dns.zone.list", s.List)
	admin.Handle(server, "dns.zone.show", s.show)
	admin.Handle(server, "dns.zone.add", s.addZone)
	admin.Handle(server, "dns.zone.set", s.setZone)
	admin.Handle(server, "dns.zone.remove", s.removeZone)
	admin.Handle(server, "dns.zone.roll", s.roll)
	admin.Handle(server, "dns.zone.transfer-key", s.showTransferKey)
	admin.Handle(server, "dns.zone.set-transfer-key", s.setTransferKey)
	admin.Handle(server, "dns.zone.export", s.export)
	admin.Handle(server, "dns.zone.import", s.importFile)
	admin.Handle(server, "dns.record.list", s.listRecords)
	admin.Handle(server, "dns.record.add", s.addRecord)
	admin.Handle(server, "dns.record.remove", s.removeRecord)
	const options = "zone name_servers secondaries contact client_ttl dnssec dane now serial_above"
	server.Describe([]admin.Method{
		{Name: "dns.zone.list", Summary: "List the zones of the built-in name server", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "dns.zone.show", Summary: "Show a zone and the records that its parent zone needs", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "dns.zone.add", Summary: "Add a zone", Who: admin.SiteAdmins, Logged: options},
		{Name: "dns.zone.set", Summary: "Change the options of a zone", Who: admin.SiteAdmins, Logged: options},
		{Name: "dns.zone.remove", Summary: "Remove a zone with its records and keys", Who: admin.SiteAdmins, Logged: "zone"},
		{Name: "dns.zone.roll", Summary: "Start a DNSSEC key rollover", Who: admin.SiteAdmins, Logged: "zone role"},
		{Name: "dns.zone.transfer-key", Summary: "Show a zone's TSIG key for zone transfers", Effect: admin.Discloses, Who: admin.SiteAdmins, Logged: "zone"},
		{Name: "dns.zone.set-transfer-key", Summary: "Replace a zone's TSIG key for zone transfers", Who: admin.SiteAdmins, Logged: "zone name algorithm"},
		{Name: "dns.zone.export", Summary: "Export a zone file", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "dns.zone.import", Summary: "Import the records of a zone file", Who: admin.SiteAdmins, Logged: "zone replace dry_run", MaxRequestBytes: maxFileBytes},
		{Name: "dns.record.list", Summary: "List the records of a zone or of a name", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "dns.record.add", Summary: "Add a record to a zone", Who: admin.SiteAdmins, Logged: "name type value ttl"},
		{Name: "dns.record.remove", Summary: "Remove manual records", Who: admin.SiteAdmins, Logged: "name type value"},
	}...)
}
