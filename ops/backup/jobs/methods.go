package jobs

import (
	"context"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

// Register says which methods there are. Only a node's own machine may name any place: a backup holds the keys by which nodes trust each other.
func (s *Service) Register(server *admin.Server) {
	s.registerConfigure(server)
	admin.Handle(server, "backup.list", s.List)
	admin.Handle(server, "backup.check", s.Check)
	admin.Handle(server, "backup.target", s.SetTarget)
	admin.Handle(server, "backup.cancel", s.Cancel)
	admin.Handle(server, "backup.restore-from", s.restoreFrom)
	admin.Handle(server, "backup.now", func(ctx context.Context, _ admin.Empty) (admin.BackupJob, error) {
		return s.Begin(ctx, admin.JobBackup, admin.RestoreRequest{})
	})
	admin.Handle(server, "backup.prune", func(ctx context.Context, _ admin.Empty) (admin.BackupJob, error) {
		return s.Begin(ctx, admin.JobPrune, admin.RestoreRequest{})
	})
	admin.Handle(server, "backup.verify", func(ctx context.Context, c admin.BackupChoice) (admin.BackupJob, error) {
		return s.Begin(ctx, admin.JobVerify, admin.RestoreRequest{BackupChoice: c})
	})
	admin.Handle(server, "backup.restore", func(ctx context.Context, r admin.RestoreRequest) (admin.BackupJob, error) {
		return s.Begin(ctx, admin.JobRestore, r)
	})
	const restoreFields, limit = "folder into as_of dry_run", 4 << 10
	jobEffect := admin.Changes
	if s.cfg.Offsite { // its jobs do not need the main site, so their audit entries must not either
		jobEffect = admin.Repairs
	}
	server.Describe([]admin.Method{
		{Name: "backup.list", Summary: "List backups and backup jobs", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "backup.check", Summary: "Check that the backups are still at the target, and list them", Effect: admin.Reads, Who: admin.SiteAdmins},
		{Name: "backup.target", Summary: "Set the backup target", Effect: jobEffect, Who: admin.Local, Logged: "adopt unencrypted", MaxRequestBytes: limit},
		{Name: "backup.cancel", Summary: "Cancel the running backup job", Effect: jobEffect, Who: admin.SiteAdmins},
		{Name: "backup.now", Summary: "Start a backup", Effect: jobEffect, Who: admin.SiteAdmins},
		{Name: "backup.prune", Summary: "Start pruning expired backups", Effect: jobEffect, Who: admin.SiteAdmins},
		{Name: "backup.verify", Summary: "Start verifying a backup", Effect: jobEffect, Who: admin.SiteAdmins, Logged: "as_of"},
		{Name: "backup.restore", Summary: "Start restoring an account's mail", Effect: jobEffect, Who: admin.SiteAdmins, Subject: "address", Logged: restoreFields, MaxRequestBytes: limit},
		{Name: "backup.restore-from", Summary: "Start restoring an account's mail from another location", Effect: jobEffect, Who: admin.Local, Subject: "address", Logged: restoreFields, MaxRequestBytes: limit},
	}...)
}

// List returns the backups as they were last observed.
func (s *Service) List(ctx context.Context, _ admin.Empty) (admin.Backups, error) {
	r, err := s.latest(ctx)
	if err != nil {
		return admin.Backups{}, err
	}
	keep := s.retention()
	out := admin.Backups{Location: r.Target.Location, Encrypted: r.Target.Encrypted, Schedule: config.BackupSchedule.From(s.cfg.Lookup).String(),
		Next: r.next(s.cfg.Lookup), Keep: keep.Last, Failure: r.failure(), Backups: r.observed(keep), Ended: r.Ended,
		Paused: r.paused(), Findings: s.findings(r, r.allRisks()...), Directories: s.cfg.Directories}
	if r.Job != nil {
		out.Running = &r.Job.BackupJob
	}
	return out, nil
}

// Begin enters a job at the target. store.ErrConflict while there is another.
func (s *Service) Begin(ctx context.Context, kind string, request admin.RestoreRequest) (admin.BackupJob, error) {
	if s.cfg.Offsite && kind == admin.JobRestore {
		return admin.BackupJob{}, errOffsite
	}
	return begun(s.update(ctx, func(r *record) error { return r.begin(kind, request, r.Target, s.cfg.Now()) }))
}

func begun(r *record, err error) (admin.BackupJob, error) {
	if err != nil {
		return admin.BackupJob{}, err
	}
	return r.Job.BackupJob, nil
}

func (s *Service) restoreFrom(ctx context.Context, request admin.RestoreFromRequest) (admin.BackupJob, error) {
	if s.cfg.Offsite {
		return admin.BackupJob{}, errOffsite
	}
	if err := s.refuseWitness(); err != nil {
		return admin.BackupJob{}, err
	}
	at, err := s.sealPlace(request.BackupPlace)
	if err != nil {
		return admin.BackupJob{}, err
	}
	return begun(s.update(ctx, func(r *record) error {
		if err := r.begin(admin.JobRestore, request.RestoreRequest, at, s.cfg.Now()); err != nil {
			return err
		}
		r.Job.Worker = s.cfg.ID // a path means one of this machine
		return nil
	}))
}

// Cancel ends the job at hand. What it has done stays.
func (s *Service) Cancel(ctx context.Context, none admin.Empty) (admin.Empty, error) {
	_, err := s.update(ctx, func(r *record) error {
		if r.Job == nil {
			return i18n.Errorf(store.ErrNotFound, "backup.no-job", "no backup job is running")
		}
		r.end(r.Job.BackupJob, errCancelled, s.cfg.Now())
		return nil
	})
	return none, err
}
