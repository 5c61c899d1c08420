package main

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/store/state"
)

// restoreSource is the backup from which a cluster is restored.
type restoreSource struct {
	place       admin.BackupPlace
	taken       time.Time
	reader      backup.Reader
	scheduled   bool // it is in a repository; otherwise it is a manual backup
	skipDamaged bool
}

// findRestoreSource selects the backup. It runs before anything on the machine is changed.
func findRestoreSource(cmd *cobra.Command, location string, asOf time.Time) (s restoreSource, err error) {
	if s.place, err = placeOf(cmd, location); err != nil {
		return s, err
	}
	if s.scheduled = repository.IsAt(location); !s.scheduled {
		folder, err := backup.OpenFolder(location, asOf)
		s.taken, s.reader = folder.Taken, folder
		return s, err
	}
	repo, err := repository.Open(cmd.Context(), repository.Config{BackupPlace: s.place, Scratch: likelyDataDisk(cmd)})
	if err != nil {
		return s, err
	}
	find := repo.FindToRestore
	if s.skipDamaged, _ = cmd.Flags().GetBool("skip-damaged"); s.skipDamaged {
		find = repo.Find
	}
	snapshot, err := find(cmd.Context(), asOf)
	if err != nil {
		return s, err
	}
	if !snapshot.Good() {
		cmd.PrintErrf("the backup %s has not passed verification\n", snapshot.ID)
	}
	s.taken, s.reader = snapshot.Taken, snapshot
	return s, nil
}

// likelyDataDisk returns an existing directory whose free space stands in for that of the data
// directory, which is not settled yet.
func likelyDataDisk(cmd *cobra.Command) string {
	dir, _ := cmd.Flags().GetString("data-dir")
	dir = cmp.Or(dir, config.DefaultDataDir)
	for _, err := os.Stat(dir); err != nil && dir != filepath.Dir(dir); _, err = os.Stat(dir) {
		dir = filepath.Dir(dir)
	}
	return dir
}

// site returns the addresses of the former nodes and a mail domain, as defaults for a new
// configuration. It ignores errors, which the restore itself reports.
func (s restoreSource) site(cmd *cobra.Command) (addresses []string, domain string) {
	r, err := s.reader.OpenState(cmd.Context())
	if err != nil {
		return nil, ""
	}
	defer r.Close()
	addresses, domain, _ = state.SnapshotSite(r)
	return addresses, domain
}

// restorer opens the backup again, with the data directory as its scratch space.
func (s restoreSource) restorer(cmd *cobra.Command, dataDir string) offline.Restorer {
	restore := s.openRestorer(cmd.Context(), dataDir)
	return func(t backup.Target) (backup.Manifest, error) {
		t.KeepTiered, _ = cmd.Flags().GetBool("keep-tiered")
		return restore(t)
	}
}

func (s restoreSource) openRestorer(ctx context.Context, dataDir string) offline.Restorer {
	if !s.scheduled {
		return offline.FromDirectory(ctx, s.place.Location, dataDir)
	}
	return func(t backup.Target) (backup.Manifest, error) {
		repo, err := repository.Open(ctx, repository.Config{BackupPlace: s.place, Scratch: dataDir})
		if err != nil {
			return backup.Manifest{}, err
		}
		snapshot, err := repo.Find(ctx, s.taken)
		if err != nil {
			return backup.Manifest{}, err
		}
		return snapshot.Restore(ctx, t, s.skipDamaged)
	}
}
