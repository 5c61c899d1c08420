package jobs

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/internal/placement"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
)

// SetTarget says where backups go, once this node has written there. What is at the former place stays.
func (s *Service) SetTarget(ctx context.Context, request admin.BackupTargetRequest) (out admin.Backups, err error) {
	var at place
	var seen sighting
	if request.Location != "" {
		if err := s.refuseWitness(); err != nil {
			return out, err
		}
		if at, err = s.sealPlace(request.BackupPlace); err != nil {
			return out, err
		}
		if seen, err = s.prepare(ctx, request); err != nil {
			return out, err
		}
	}
	_, err = s.update(ctx, func(r *record) error {
		if r.Target.Location != at.Location || r.paused() || r.Check.Absent {
			r.Covered, r.Failure, r.Failures = s.cfg.Now(), admin.BackupJob{}, 0
		}
		r.Target, r.Backups, r.Policy = at, seen.list, seen.policy
		r.Paused, r.Check, r.SeenBy, r.DeleteDenied = false, observation{}, nil, false
		if at.Location != "" {
			r.witness(s.cfg.Name, seen.risk)
		}
		return r.idle()
	})
	if err != nil {
		return out, err
	}
	s.watcher.remember(at.Location, observation{})
	if err := s.updateStatus(ctx); err != nil {
		s.cfg.Logger.Debug("failed to update the backup status", "pkg", "jobs", "err", err) // watch repeats it
	}
	return s.List(ctx, admin.Empty{})
}

// prepare makes a place this cluster's repository, and lists it.
func (s *Service) prepare(ctx context.Context, request admin.BackupTargetRequest) (seen sighting, err error) {
	if err := s.refuseRisk(request.Location); err != nil {
		return seen, err
	}
	r, err := s.update(ctx, func(r *record) error {
		if r.Target.Encrypted && request.AgeKey == "" && !request.Unencrypted {
			return store.Errorf(store.ErrInvalid, "backups are currently encrypted: give --age-key FILE to keep encrypting them, or --unencrypted to stop")
		}
		r.Site = cmp.Or(r.Site, rand.Text())
		return r.idle()
	})
	if err != nil {
		return seen, err
	}
	repo, err := repository.Init(ctx, repository.Config{BackupPlace: request.BackupPlace, Fence: context.Cause}, r.owner(), request.Adopt)
	if err != nil {
		return seen, explainAccess(err)
	}
	seen = s.survey(ctx, repo, request.Location, r.owner())
	return seen, seen.err
}

// refuseRisk refuses a directory in which backups would not last.
func (s *Service) refuseRisk(location string) error {
	if risk := s.risk(location); risk == placement.Private || risk == placement.InDataDir {
		return i18n.Errorf(store.ErrInvalid, "backup.target-refused", "%s: choose a directory on another disk, or S3 storage", riskProblem(risk, location))
	}
	return nil
}

// explainAccess adds advice to the error of a directory that the node cannot write to.
func explainAccess(err error) error {
	if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return i18n.Errorf(nil, "backup.not-writable", "%w: the node writes the backups, so create the directory outside /home and make the node's user its owner", err)
	}
	return err
}

// sealedPlace is the content of place.Sealed. It adds the field that the API's type leaves out.
type sealedPlace struct {
	admin.BackupPlace
	Guarded bool `json:"no_link_local,omitempty"`
}

func (s *Service) sealPlace(p admin.BackupPlace) (place, error) {
	at := place{Location: p.Location, Encrypted: p.AgeKey != ""}
	if _, err := objects.Open(p.Location, p.AccessKey, p.SecretKey); err != nil || p.SecretKey == "" && p.AgeKey == "" {
		return at, err
	}
	raw, err := json.Marshal(sealedPlace{p, p.NoLinkLocal})
	if err == nil {
		at.Sealed, err = s.cfg.Sealer.Seal(sealName, raw)
	}
	return at, err
}

func (s *Service) unseal(at place) (admin.BackupPlace, error) {
	p := admin.BackupPlace{Location: at.Location}
	if at.Sealed == nil {
		return p, nil
	}
	raw, err := s.cfg.Sealer.Open(sealName, at.Sealed)
	if err != nil {
		return p, fmt.Errorf(`decrypt the credentials for %s (set them again with "quorumail backup target"): %w`, at.Location, err)
	}
	sealed := sealedPlace{BackupPlace: p}
	err = json.Unmarshal(raw, &sealed)
	sealed.NoLinkLocal = sealed.Guarded
	return sealed.BackupPlace, err
}
