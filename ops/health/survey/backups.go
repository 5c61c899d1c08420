package survey

import (
	"context"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	maxTargetBytes = 4096
	// recordTime is how long RecordBackup waits for the cluster.
	recordTime = 10 * time.Second
)

var (
	// latestBackups has one record, with an empty key.
	latestBackups = record.Table[health.Backups]{Kind: "backups"}
	// madeBackups has an empty record for each backup of this cluster, by the time it was taken.
	madeBackups = record.Strings(latestBackups.Kind, 60*24*time.Hour)
)

// RecordBackup has the cluster remember a backup that was made or verified, unless it knows of a newer one. store.ErrInvalid. store.ErrNotFound
// for the verification of one whose making was not recorded: it may be another cluster's.
func (s *Surveyor) RecordBackup(ctx context.Context, b health.Backup) (health.Backups, error) {
	switch {
	case b.Taken.IsZero() || b.Target == "" || len(b.Target) > maxTargetBytes:
		return health.Backups{}, store.Errorf(store.ErrInvalid, "a backup record needs the time of the backup and a target of at most %d bytes", maxTargetBytes)
	case b.Taken.Sub(s.cfg.Now()) > time.Hour: // it would hide all that follow
		return health.Backups{}, store.Errorf(store.ErrInvalid, "the backup is dated %s, which is in the future", b.Taken.Format(time.RFC3339))
	}
	b.Node = s.cfg.Name
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	var latest record.Row[health.Backups]
	_, err := record.Transact(ctx, s.cfg.Store, func(v *state.View) ([]record.Change, error) {
		made, err := madeBackups.Get(v, record.Site, strconv.FormatInt(b.Taken.UnixNano(), 10))
		if err != nil {
			return nil, err
		}
		if latest, err = latestBackups.Get(v, record.Site, ""); err != nil {
			return nil, err
		}
		if !made.Exists() && !b.Verified.IsZero() {
			return nil, store.Errorf(store.ErrNotFound, "this cluster has no record of creating that backup")
		}
		if !b.Taken.Before(latest.Value.Last.Taken) {
			latest.Value.Last = b
		}
		if !b.Verified.IsZero() && !b.Taken.Before(latest.Value.Verified.Taken) {
			latest.Value.Verified = b
		}
		return []record.Change{latestBackups.Save(latest), madeBackups.Put(record.Site, made.Key, "")}, nil
	})
	return latest.Value, err
}
