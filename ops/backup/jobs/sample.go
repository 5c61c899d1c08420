package jobs

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Busy reports whether a job is waiting or running.
func (s *Service) Busy() bool {
	r, err := s.local()
	return err == nil && r.Job != nil
}

// OpenLive opens the live copy of a message body.
type OpenLive func(context.Context, store.BodyID) (blob.Reader, error)

// Sample restores the state and up to n random messages of the newest backup into scratch, which it
// creates and removes, and compares them with the live data. It returns store.ErrUnavailable if
// this node does not see the newest backup, which another node may.
func (s *Service) Sample(ctx context.Context, n int, scratch string, live OpenLive) (out health.DrillSample, err error) {
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return out, err
	}
	defer os.RemoveAll(scratch)
	snapshot, err := s.openNewestListed(ctx, scratch)
	if err != nil {
		return out, err
	}
	out.Name, out.Taken = snapshot.ID, snapshot.Taken
	if err := backup.NeedRoom(scratch, snapshot.StateBytes); err != nil {
		return out, err
	}
	ids, emails, err := chooseSample(ctx, snapshot, scratch, n)
	if err != nil {
		return out, err
	}
	intact := map[store.BodyID]bool{}
	if err := snapshot.EachBody(ctx, ids, func(id store.BodyID, encoded io.Reader, _ int64) (err error) {
		intact[id], err = restoresIntact(scratch, id, encoded)
		return err
	}); err != nil {
		return out, err
	}
	for _, id := range ids {
		same, err := s.matchesLive(ctx, id, emails[id], live)
		deleted := errors.Is(err, store.ErrNotFound)
		switch {
		case err != nil && !deleted:
			return out, fmt.Errorf("read the live copy of body %v: %w", id, err)
		case intact[id] && deleted:
			out.Deleted++
		case intact[id] && same:
			out.Compared++
		default:
			out.Compared++
			out.Mismatched++
		}
	}
	return out, nil
}

func (s *Service) openNewestListed(ctx context.Context, scratch string) (*repository.Snapshot, error) {
	r, err := s.local()
	if err != nil {
		return nil, err
	}
	snapshot, err := s.OpenNewest(ctx, scratch)
	switch {
	case r.Target.Location == "":
		return nil, err
	case err != nil:
		return nil, i18n.Errorf(store.ErrUnavailable, "drill.backup-unreachable", "%s cannot open it: %s", s.cfg.Name, err)
	case slices.ContainsFunc(r.Backups, func(b admin.Backup) bool { return b.Good() && b.Taken.After(snapshot.Taken) }):
		return nil, i18n.Errorf(store.ErrUnavailable, "drill.backup-older", "%s finds only older backups", s.cfg.Name)
	}
	return snapshot, nil
}

// maxSkipped bounds the memory for the deleted messages that a sample leaves out.
const maxSkipped = 1 << 20

// chooseSample returns up to n bodies of a backup, each with the same probability, and their records.
func chooseSample(ctx context.Context, from backup.Reader, scratch string, n int) (ids backup.IDs, emails map[store.BodyID]*storepb.Email, err error) {
	emails = map[store.BodyID]*storepb.Email{}
	err = backup.WithState(ctx, from, scratch, func(m *state.Machine) error {
		v := m.View()
		defer v.Close()
		// A backup also holds bodies that were waiting to be swept, such as an earlier drill's probes.
		deleted, err := v.Tombstones(math.MaxUint64, maxSkipped)
		if err != nil {
			return err
		}
		slices.Sort(deleted)
		seen := 0
		if err := v.EachBody(func(id store.BodyID, email store.EmailID) error {
			task.Progress(ctx)
			if _, skip := slices.BinarySearch(deleted, email); skip {
				return nil
			}
			if seen++; len(ids) < n {
				ids = append(ids, id)
			} else if i := rand.N(seen); i < n {
				ids = append(slices.Delete(ids, i, i+1), id) // which keeps them sorted
			}
			return ctx.Err()
		}); err != nil {
			return err
		}
		for _, id := range ids {
			if emails[id], err = emailOf(v, id); err != nil {
				return err
			}
		}
		return nil
	})
	return ids, emails, err
}

func emailOf(v *state.View, body store.BodyID) (*storepb.Email, error) {
	id, err := v.BodyEmail(body)
	if err != nil {
		return nil, err
	}
	return v.Email(id)
}

// restoresIntact decodes a body from the backup, and reports whether it has the digest of its id.
func restoresIntact(scratch string, id store.BodyID, encoded io.Reader) (bool, error) {
	f, err := backup.Scratch(scratch)
	if err != nil {
		return false, err
	}
	defer f.Close()
	size, err := io.Copy(f, encoded)
	if err != nil {
		return false, err
	}
	body, err := blob.NewReader(f, size)
	if err != nil {
		return false, nil
	}
	intact, err := hasDigest(body, id)
	return intact && err == nil, nil
}

// matchesLive reports whether the live message has the backup's envelope and digest. It returns
// store.ErrNotFound for a message that has been deleted.
func (s *Service) matchesLive(ctx context.Context, id store.BodyID, then *storepb.Email, live OpenLive) (bool, error) {
	v := s.cfg.Store.View()
	now, err := emailOf(v, id)
	v.Close()
	if err != nil {
		return false, err
	}
	body, err := live(ctx, id)
	if err != nil {
		return false, err
	}
	same, err := hasDigest(body, id)
	return same && now.RawBytes == then.RawBytes && now.ReceivedUnixMs == then.ReceivedUnixMs && now.EnvelopeFrom == then.EnvelopeFrom, err
}

func hasDigest(body blob.Reader, id store.BodyID) (bool, error) {
	defer body.Close()
	h := sha256.New()
	_, err := body.WriteTo(h)
	return [sha256.Size]byte(h.Sum(nil)) == id.Digest(), err
}
