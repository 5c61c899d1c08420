package intake

import "github.com/quorumail/quorumail/ops/admin"

// describeMethods enters the methods of this package into the catalogue.
func describeMethods(s *admin.Server) {
	s.Describe([]admin.Method{
		{Name: "import.folders", Summary: "Create the folders for an import", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address"},
		{Name: "import.known", Summary: "Check which messages were already imported", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "import.forget", Summary: "Clear the record of imported messages", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "address"},
		{Name: "import.message", Summary: "Import a message", Effect: admin.Changes, Who: admin.SiteAdmins, Subject: "account", Bulk: true},
		{Name: "export.folders", Summary: "List an account's folders", Effect: admin.Discloses, Who: admin.SiteAdmins, Subject: "address"},
		{Name: "export.messages", Summary: "Export the messages of a folder", Effect: admin.Discloses, Who: admin.SiteAdmins, Subject: "account", Bulk: true},
	}...)
}
