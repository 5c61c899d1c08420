package jobs

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/ops/backup/repository"
)

// OpenNewest opens the newest backup at the cluster's target for reading. It is not a job, so it
// can run beside one. scratch is an existing directory for temporary files. The error is
// store.ErrNotFound if there is no target, or if this node sees no backup there.
func (s *Service) OpenNewest(ctx context.Context, scratch string) (*repository.Snapshot, error) {
	r, err := s.local()
	if err != nil {
		return nil, err
	}
	if r.Target.Location == "" {
		return nil, errNoTarget
	}
	at, err := s.unseal(r.Target)
	if err != nil {
		return nil, err
	}
	repo, err := repository.Open(ctx, repository.Config{BackupPlace: at, Scratch: scratch, Pacer: s.cfg.Pacer})
	if err != nil {
		return nil, err
	}
	return repo.Find(ctx, time.Time{})
}
