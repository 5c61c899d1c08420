package weekly

import "github.com/quorumail/quorumail/ops/admin"

// Register adds the admin method that shows the weekly report.
func (r *Reporter) Register(s *admin.Server) {
	admin.Handle(s, "alert.weekly", r.SoFar)
	s.Describe(admin.Method{Name: "alert.weekly", Summary: "Show the report for the last seven days", Effect: admin.Reads, Who: admin.SiteAdmins})
}
