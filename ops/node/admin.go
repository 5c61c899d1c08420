package node

import (
	"path/filepath"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/admin/openapi"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/audit"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/directory/brand"
	"github.com/quorumail/quorumail/ops/directory/ruletrial"
	"github.com/quorumail/quorumail/ops/internal/listadmin"
	"github.com/quorumail/quorumail/ops/internal/restriction"
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/node/internal/process"
	"github.com/quorumail/quorumail/ops/node/internal/status"
)

// openAudit creates the audit log. It comes before the jobs, which also write to it.
func (n *node) openAudit() {
	n.audit = audit.New(audit.Config{Store: n.replica, Node: n.cfg.Name, SpoolDir: filepath.Join(n.cfg.DataDir, "audit"), Now: n.roster.Now, Logger: n.log})
}

// openAdmin creates the admin API, which several listeners share. It comes after all parts that
// serve its methods, and before the listeners.
func (n *node) openAdmin() error {
	s, err := admin.New(n.cfg.DataDir, n.log)
	if err != nil {
		return err
	}
	s.Memory = n.memory
	n.registerAdmin(s)
	n.admin = s
	n.authority = authority.New(authority.Config{Server: s, Store: n.replica, Now: n.roster.Now, Logger: n.log,
		Postmaster: n.directory.PostmasterIn, CheckPassword: n.directory.CheckNewPassword,
		Privileges: []authority.PrivilegeSource{restriction.Privileges, listadmin.Privileges}})
	n.audit.Register(s)
	openapi.Register(s, n.version)
	return nil
}

// registerAdmin lets each part add its admin methods.
func (n *node) registerAdmin(s *admin.Server) {
	n.sources.Register(s)
	n.directory.Register(s)
	n.listAdmin().Register(s)
	brand.Register(s, n.replica)
	n.lists.Register(s)
	ruletrial.Register(s, n.directory)
	n.directory.RegisterAccess(s, n.access)
	n.twoFactor().Register(s)
	n.signatures.Register(s)
	n.accessPaths.Register(s)
	n.sso.Register(s)
	api := adminapi.New(adminapi.Config{Store: n.replica, Self: string(n.id.ID), Secrets: &n.keys.Sealer, Reporter: n.mailflow.Reporter, Logger: n.log,
		Rejections: n.gatherRejections, OpenBody: n.replica.OpenBody})
	api.Register(s)
	api.RegisterSpam(s, n.mailflow.SpamSite, n.directory.Lookup)
	api.RegisterSieve(s, n.scripts, n.mailflow.Sorter)
	n.archiveAdmin().Register(s)
	n.backups.Register(s)
	n.drills.Register(s)
	n.backupSource.Register(s)
	intake.New(n.replica).Register(s)
	n.registerRestoring(s)
	n.calendarAdmin().Register(s)
	n.restrictions.Register(s)
	n.space.Register(s)
	n.registerRetention(s)
	n.tier.Register(s)
	n.planner.Register(s)
	n.zones.Register(s)
	status.Register(s, n.status.Status)
	n.surveyor.Register(s)
	n.alerter.Register(s)
	n.weekly.Register(s)
	n.statistics.Register(s)
	n.mailflow.Register(s)
	n.mailflow.SpamSetup.Register(s)
	n.joins.Register(s)
	n.stateCheck.Register(s)
	n.comparer.Register(s)
	n.verifier.Register(s)
	n.maintenance.Register(s)
	n.roster.Register(s)
	n.successor.Register(s)
	n.registerPromotion(s)
	n.talker.RegisterAdmin(s)
	n.keys.Trust.Register(s)
	n.renewal.Register(s)
	n.uploaded.Register(s)
	n.migrations.Register(s)
	n.fetching.Register(s)
	n.webhooks().Register(s)
	n.openSCIM(s)
	process.RegisterUsage(s, n.cluster, n.roster.MainSite)
	process.RegisterLogLevel(s, n.level, n.log)
}
