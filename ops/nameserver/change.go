package nameserver

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/nameserver/dnssec"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// MethodRevision is the call that a node answers when it serves a revision of the zones.
const MethodRevision = "nameserver/revision"

const (
	changeTime = 20 * time.Second
	// spreadTime is how long a change waits for the other nodes. It is made whether they say so or not.
	spreadTime = 5 * time.Second
	tendEvery  = time.Second
	// restoreLeap is added to the serials of a restored site: many changes in a row may have taken the former ones ahead of the clock.
	restoreLeap = 24 * 3600
)

// change writes the zone that edit returns, which is a new one or a clone, and returns when this node serves it. edit may be called again.
func (s *Service) change(ctx context.Context, edit func(*shelf) (*stored, error)) (z *stored, err error) {
	ctx, cancel := context.WithTimeout(ctx, changeTime)
	defer cancel()
	_, err = storerecord.Transact(ctx, s.cfg.Store, func(v *state.View) ([]storerecord.Change, error) {
		sh, f, err := s.gather(v)
		if err != nil {
			return nil, err
		}
		if z, err = edit(sh); err != nil {
			return nil, err
		}
		return s.changesFor(sh, f, z)
	})
	s.follow()
	return z, err
}

// changeZone is change for a zone that exists; it also waits a while for the other nodes.
func (s *Service) changeZone(ctx context.Context, name string, edit func(*stored) error) (*stored, error) {
	return s.changeEverywhere(ctx, func(sh *shelf) (*stored, error) {
		z, err := sh.zone(name)
		if err != nil {
			return nil, err
		}
		z = z.clone()
		return z, edit(z)
	})
}

func (s *Service) changeEverywhere(ctx context.Context, edit func(*shelf) (*stored, error)) (*stored, error) {
	z, err := s.change(ctx, edit)
	if err == nil {
		s.spreadOrLog(ctx)
	}
	return z, err
}

func (s *Service) spreadOrLog(ctx context.Context) {
	if err := s.spread(ctx); err != nil {
		s.cfg.Logger.Debug("failed to confirm that the other nodes serve a zone change", "pkg", "nameserver", "err", err)
	}
}

// spread returns when all living nodes serve what this one has.
func (s *Service) spread(ctx context.Context) error {
	sh, err := s.current()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, spreadTime)
	defer cancel()
	return s.cfg.Others(ctx, binary.BigEndian.AppendUint64(nil, sh.Revision))
}

// AwaitRevision answers MethodRevision.
func (s *Service) AwaitRevision(ctx context.Context, request []byte) error {
	if len(request) != 8 {
		return store.Errorf(store.ErrInvalid, "invalid revision length of %d bytes", len(request))
	}
	ctx, cancel := context.WithTimeout(ctx, spreadTime)
	defer cancel()
	for {
		if sh, err := s.current(); err != nil || sh.Revision >= binary.BigEndian.Uint64(request) {
			s.follow()
			return err
		}
		if !task.Sleep(ctx, 5*time.Millisecond) {
			return store.Errorf(store.ErrUnavailable, "%s has not applied the zone change yet", s.cfg.Name)
		}
	}
}

// facts are all that a zone is made of besides its own memo.
type facts struct {
	Site
	cluster string
	keys    map[string]shownKeys // by host
	now     time.Time
}

func (s *Service) gather(v *state.View) (*shelf, *facts, error) {
	sh, err := s.load(v)
	if err != nil {
		return nil, nil, err
	}
	cr, err := v.Cluster()
	if err != nil {
		return nil, nil, err
	}
	f := &facts{cluster: cr.ClusterId, now: s.cfg.Now().UTC().Truncate(time.Second)}
	if f.Site, err = s.cfg.Site(v, func(name string) bool { return sh.holder(absolute(name)) != nil }); err != nil {
		return nil, nil, err
	}
	f.keys, err = readKeys(v, f.Hosts)
	return sh, f, err
}

// changesFor regenerates the zone's records and returns the changes that store it under a new
// serial. It returns none if the zone is unchanged.
func (s *Service) changesFor(sh *shelf, f *facts, z *stored) ([]storerecord.Change, error) {
	z.Generated, z.Exchangers = generate(sh, f, z)
	if z.Cluster != f.cluster && z.revision != 0 {
		z.SerialAhead += restoreLeap
	}
	z.Cluster, z.Ready = f.cluster, nil
	if len(z.Secondaries) > 0 {
		z.Ready = s.readyAmong(z.hosts())
	}
	z.Challenges = slices.DeleteFunc(z.Challenges, func(c challenge) bool { return c.Until.Before(f.now) })
	if age := f.now.Sub(z.SignedAt); z.Ring.Signed() && (age >= dnssec.ResignAfter || age < -time.Hour) {
		z.SignedAt, z.SignedBefore = f.now, z.SignedAt
	}
	if before := sh.Zones[z.Origin]; before != nil && bytes.Equal(before.encode(), z.encode()) {
		return nil, nil
	}
	z.raiseSerial(f.now)
	value := z.encode()
	if len(value) > state.MaxMemoBytes {
		return nil, store.Errorf(store.ErrTooLarge, "zone %s would exceed %d KiB: move some of its records to a separate zone", plain(z.Origin), state.MaxMemoBytes>>10)
	}
	write := zoneRecords.Put(storerecord.Site, z.Origin, string(value)).IfRevision(z.revision)
	return []storerecord.Change{write, touchShelf()}, nil
}

// keepsZones reports whether this node is the one that makes the automatic changes to the zones.
func (s *Service) keepsZones() bool { return len(s.Zones()) > 0 && s.cfg.Leads() && s.cfg.CaughtUp() }

// tend updates the zones for as long as this node keeps them.
func (s *Service) tend(ctx context.Context) {
	if !s.keepsZones() {
		s.forgetTroubles(notUpdated)
		return
	}
	begun := time.Now()
	if err := task.WhileLeader(ctx, s.keepsZones, s.updateZones); err != nil {
		s.cfg.Logger.Warn("failed to read the data for generating DNS zones", "pkg", "nameserver", "err", err)
	}
	task.Sleep(ctx, min(10*time.Since(begun), 5*time.Second)) // limits CPU use with very many zones
}

// updateZones advances key rollovers and regenerates the records of each zone. A failure in one
// zone becomes a finding and does not end the round.
func (s *Service) updateZones(ctx context.Context) error {
	v := s.cfg.Store.View()
	sh, f, err := s.gather(v)
	v.Close()
	if err != nil {
		return err
	}
	return task.ForEach(ctx, sh.origins(), func(origin string) error {
		ctx, cancel := context.WithTimeout(ctx, changeTime)
		defer cancel()
		z := sh.Zones[origin].clone()
		rollErr := z.Ring.Advance(origin, f.now, z.rollWait(), s.cfg.Sealer)
		changes, err := s.changesFor(sh, f, z)
		if err == nil {
			_, err = storerecord.Commit(ctx, s.cfg.Store, changes...)
		}
		if errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrUnknownOutcome) || ctx.Err() != nil {
			return nil // the next round tries again
		}
		s.note(trouble{notUpdated, origin}, errors.Join(rollErr, err))
		return nil
	})
}

func (z *stored) encode() []byte {
	raw, _ := json.Marshal(z) // none of its types can fail
	return raw
}
