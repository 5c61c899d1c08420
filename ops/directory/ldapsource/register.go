package ldapsource

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
)

// Register serves the methods directory.*.
func (s *Service) Register(server *admin.Server) {
	server.Describe([]admin.Method{
		{Name: "directory.add", Summary: "Test and add an LDAP directory, and sync its accounts", Effect: admin.Changes, Who: admin.SiteAdmins, GivesAll: true, Needs: admin.JustLoggedIn,
			Logged: "name settings adopt force dry_run"},
		{Name: "directory.set", Summary: "Test and save new settings for an LDAP directory", Effect: admin.Changes, Who: admin.SiteAdmins, GivesAll: true, Needs: admin.JustLoggedIn,
			Logged: "name settings adopt force dry_run"},
		{Name: "directory.sync", Summary: "Sync an LDAP directory now", Effect: admin.Changes, Who: admin.SiteAdmins, Logged: "name adopt set_aside force dry_run"},
		// A test can try passwords, so it is audited and closed to tokens that only read.
		{Name: "directory.test", Summary: "Test a user against an LDAP directory", Effect: admin.Discloses, Who: admin.SiteAdmins, Logged: "name user"},
		// It connects to any server that the caller names, so it is audited and closed to tokens that only read.
		{Name: "directory.certificates", Summary: "Fetch the TLS certificates of an LDAP directory's servers", Effect: admin.Discloses, Who: admin.SiteAdmins,
			Logged: "name settings"},
		{Name: "directory.show", Summary: "Show an LDAP directory and test its servers", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "directory.remove", Summary: "Remove an LDAP directory; its accounts become local", Effect: admin.Changes, Who: admin.SiteAdmins, Logged: "name"},
		{Name: "directory.list", Summary: "List the LDAP directories", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "directory.settings", Summary: "Describe the LDAP directory settings and presets", Effect: admin.Reads, Who: admin.SiteAdmins},
	}...)
	admin.HandleLong(server, "directory.add", s.Add)
	admin.HandleLong(server, "directory.set", s.Set)
	admin.HandleLong(server, "directory.sync", s.Sync)
	admin.HandleLong(server, "directory.test", s.Test)
	admin.HandleLong(server, "directory.certificates", s.Certificates)
	admin.HandleLong(server, "directory.show", s.Show)
	admin.HandleLong(server, "directory.remove", func(ctx context.Context, r admin.DirectoryName) (admin.Empty, error) {
		return admin.Empty{}, s.Remove(ctx, r.Name)
	})
	admin.Handle(server, "directory.list", func(ctx context.Context, _ admin.Empty) ([]admin.Directory, error) {
		if err := s.barrier(ctx); err != nil {
			return nil, err
		}
		return s.List()
	})
	admin.Handle(server, "directory.settings", func(context.Context, admin.Empty) ([]admin.DirectorySetting, error) { return Settings(), nil })
}
