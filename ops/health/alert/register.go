package alert

import "github.com/quorumail/quorumail/ops/admin"

// Register adds the admin methods for alerts.
func (a *Alerter) Register(s *admin.Server) {
	admin.Handle(s, "alert.show", a.Show)
	admin.Handle(s, "alert.webhook", a.SetWebhook)
	admin.Handle(s, "alert.test", a.Test)
	s.Describe(
		admin.Method{Name: "alert.show", Summary: "Show where alerts are sent", Effect: admin.Reads, Who: admin.SiteAdmins},
		admin.Method{Name: "alert.webhook", Summary: "Set the webhook URL for alerts", Who: admin.SiteAdmins},
		admin.Method{Name: "alert.test", Summary: "Send a test alert", Effect: admin.Repairs, Who: admin.SiteAdmins},
	)
}
