package migration

import (
	"context"
	"log/slog"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store/record"
)

// Config is what a Service needs. Every field is required.
type Config struct {
	Store    record.Store
	Intake   *intake.Intake
	Sealer   *seal.Sealer
	IsLeader func() bool
	Now      func() time.Time
	Logger   *slog.Logger
}

// Service answers the admin methods on every node, and runs the migrations on the leader.
type Service struct {
	cfg Config
	// open logs in to the old server. Tests replace it.
	open func(context.Context, remote.Config) (moving.Source, error)
	// protect refuses an account whose rights exceed the caller's, as for "import.folders".
	protect func(ctx context.Context, address string) error
}

// New returns a Service, which runs no migration before Run.
func New(cfg Config) *Service {
	cfg.Logger = cfg.Logger.With("pkg", "migration")
	return &Service{cfg: cfg,
		open:    func(ctx context.Context, c remote.Config) (moving.Source, error) { return remote.Open(ctx, c) },
		protect: func(context.Context, string) error { return nil }}
}

// Register adds the admin methods. They make a node connect to a server of the caller's choice, so
// they are for site administrators only.
func (s *Service) Register(a *admin.Server) {
	s.protect = func(ctx context.Context, address string) error {
		if a.Protect == nil {
			return nil
		}
		return a.Protect(ctx, address)
	}
	admin.Handle(a, "migration.list", s.list)
	admin.Handle(a, "migration.problems", s.listProblems)
	admin.Handle(a, "migration.test", s.test)
	admin.Handle(a, "migration.start", s.start)
	admin.Handle(a, "migration.run", s.runAgain)
	admin.Handle(a, "migration.stop", s.stop)
	admin.Handle(a, "migration.remove", s.remove)
	const source = "server security address master_user tenant"
	a.Describe([]admin.Method{
		{Name: "migration.list", Summary: "List the migrations that the cluster runs, with their progress", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "migration.problems", Summary: "List what the last run of a migration skipped", Effect: admin.Discloses, Who: admin.SiteAdmins, Logged: "id"},
		{Name: "migration.test", Summary: "Log in to the first account of a migration, and count its mail", Who: admin.SiteAdmins, Logged: source},
		{Name: "migration.start", Summary: "Start migrating accounts from an IMAP server", Who: admin.SiteAdmins, Logged: source},
		{Name: "migration.run", Summary: "Retry migrations, or fetch the mail that has arrived since", Who: admin.SiteAdmins, Logged: "accounts final"},
		{Name: "migration.stop", Summary: "Stop migrations", Who: admin.SiteAdmins, Logged: "accounts"},
		{Name: "migration.remove", Summary: "Remove migrations and their passwords; the copied mail stays", Who: admin.SiteAdmins, Logged: "accounts"},
	}...)
}
