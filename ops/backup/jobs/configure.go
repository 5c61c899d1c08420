package jobs

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/internal/placement"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
)

// configureTimeout ends the retries of S3 requests before the admin API gives up on the request.
const configureTimeout = 90 * time.Second

// registerConfigure adds the methods that set the target from the admin UI. A backup has all mail and
// the cluster's keys, so they are guarded like a join token (ADR 0151).
func (s *Service) registerConfigure(server *admin.Server) {
	admin.Handle(server, "backup.configure", s.configure)
	admin.Handle(server, "backup.generate-key", func(context.Context, admin.Empty) (admin.BackupKey, error) {
		file, err := repository.NewKeyFile()
		return admin.BackupKey{File: string(file)}, err
	})
	server.Describe(
		admin.Method{Name: "backup.configure", Summary: "Test or set a backup target in S3 or below limits.backup_dirs; not allowed with an API token",
			Who: admin.SiteAdmins, Needs: admin.Confirmed, Logged: "location adopt unencrypted dry_run", MaxRequestBytes: 16 << 10},
		admin.Method{Name: "backup.generate-key", Summary: "Generate a key for encrypted backups, without storing it", Effect: admin.Reads, Who: admin.SiteAdmins},
	)
}

// configure is SetTarget for a caller who has no access to the node's machine.
func (s *Service) configure(ctx context.Context, request admin.BackupConfigureRequest) (out admin.Backups, err error) {
	if admin.CallerOf(ctx).Via == admin.ViaToken {
		return out, i18n.Errorf(store.ErrDenied, "backup.needs-person", "an API token cannot set the backup target, because backups contain all mail and keys: log in as an administrator")
	}
	ctx, cancel := context.WithTimeout(ctx, configureTimeout)
	defer cancel()
	r, err := s.latest(ctx)
	if err != nil {
		return out, err
	}
	target := request.BackupTargetRequest
	if target.BackupPlace, err = s.confine(target, r.Target.Location); err != nil {
		return out, err
	}
	if !request.DryRun {
		s.cfg.Logger.Info("an administrator is changing the backup target", "pkg", "jobs", "who", admin.CallerOf(ctx).Name, "location", target.Location)
		return s.SetTarget(ctx, target)
	}
	if err := s.refuseRisk(target.Location); err != nil {
		return out, err
	}
	if err := repository.Probe(ctx, repository.Config{BackupPlace: target.BackupPlace}, r.owner(), target.Adopt); err != nil {
		return out, explainAccess(err)
	}
	return s.List(ctx, admin.Empty{})
}

// confine returns the place of a request in its stored form. It refuses, without touching it, any
// directory that the node's operator has not set aside for backups.
func (s *Service) confine(request admin.BackupTargetRequest, current string) (p admin.BackupPlace, err error) {
	p = admin.BackupPlace{Location: strings.TrimSpace(request.Location)}
	if request.AgeKey != "" {
		if p.AgeKey, err = repository.KeyIn([]byte(request.AgeKey)); err != nil {
			return p, err
		}
	}
	if p.Location == "" {
		return admin.BackupPlace{}, nil
	}
	if objects.IsURL(p.Location) {
		p.AccessKey, p.SecretKey = strings.TrimSpace(request.AccessKey), strings.TrimSpace(request.SecretKey)
		p.NoLinkLocal = true
		_, err := objects.Open(p.Location, p.AccessKey, p.SecretKey) // refuses credentials in the URL, which is logged
		return p, err
	}
	p.Location = filepath.Clean(p.Location)
	switch {
	case p.Location == current:
	case !slices.ContainsFunc(s.cfg.Directories, func(dir string) bool { return placement.Inside(dir, p.Location) }):
		err = i18n.Errorf(store.ErrInvalid, "backup.directory-not-allowed", "the directory must be within those that limits.backup_dirs in node.toml allows (%s)", strings.Join(s.cfg.Directories, ", "))
	case request.Adopt: // it would let the caller read and prune whichever backups the machine can reach
		err = i18n.Errorf(store.ErrInvalid, "backup.adopt-needs-shell", "backups in another directory can only be taken over on the node, with quorumail backup target DIRECTORY --adopt")
	}
	return p, err
}
