package nameserver

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/nameserver/dnssec"
	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store/durable"
)

const (
	followEvery = task.TickInterval
	listenFirst = 2 * time.Second // four beats of the gossip
	// buildAgain is the pause after a zone could not be built, as when the key for secrets has not come yet.
	buildAgain = time.Second
	keptFile   = "dns-zones.json"
)

// edition is what this node has made of a stored zone.
type edition struct {
	from     *stored
	records  []record
	hosts    []string
	ready    []string // those of them that Live has
	signedAt time.Time
	signer   *dnssec.Signer // nil: it is not signed
	failed   time.Time      // when it could not be built as it should be
	served   *zone.Served
}

// follow brings the answers up to date with the state and with who is ready.
func (s *Service) follow() {
	s.following.Lock()
	defer s.following.Unlock()
	s.caughtUp = s.caughtUp || s.cfg.CaughtUp()
	sh, err := s.current()
	if err != nil {
		s.note(trouble{kind: notServed}, err)
		return
	}
	s.note(trouble{kind: notServed}, nil)
	if !s.caughtUp && s.kept != nil && s.kept.Revision > sh.Revision {
		sh = s.kept
	}
	if len(sh.Zones)+len(s.editions) > 0 {
		editions, set, now := map[string]*edition{}, zone.Set{}, s.cfg.Now()
		for origin, z := range sh.Zones {
			editions[origin] = s.refresh(s.editions[origin], z, now)
			set[origin] = editions[origin].served
		}
		s.editions = editions
		s.served.Store(&set)
	}
	s.keep(sh)
}

// AwaitHosts returns when this node, which has just started, knows a host that is ready, or has listened long enough to say that none is. Until then
// it would give out all of them, itself and the dead among them.
func (s *Service) AwaitHosts(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, listenFirst)
	defer cancel()
	for !s.knowsHosts() && task.Sleep(ctx, followEvery/10) {
	}
}

func (s *Service) knowsHosts() bool {
	s.following.Lock()
	defer s.following.Unlock()
	for _, e := range s.editions {
		if len(e.ready) > 0 {
			return true
		}
	}
	return s.caughtUp && len(s.editions) == 0
}

// refresh returns the edition from before where nothing has changed.
func (s *Service) refresh(before *edition, z *stored, now time.Time) *edition {
	e := &edition{from: z, signedAt: z.signingTime(now), served: &zone.Served{}}
	if before == nil {
		before = &edition{from: &stored{}}
	}
	same := before.from == z && before.signedAt.Equal(e.signedAt) && (before.failed.IsZero() || time.Since(before.failed) < buildAgain)
	if e.hosts = before.hosts; !same {
		e.hosts = z.hosts()
	}
	if e.ready = s.readyAmong(e.hosts); same && (slices.Equal(e.ready, before.ready) || before.served.Live == nil) {
		return before
	}
	var err error
	if same {
		e.records, e.signer, e.failed, *e.served = before.records, before.signer, before.failed, *before.served
		e.served.Live, err = e.build(e.ready)
	} else {
		err = s.makeEdition(e, before)
	}
	if err != nil {
		e.failed = time.Now()
	}
	if err != nil || !same {
		s.note(trouble{notServed, z.Origin}, err)
	}
	return e
}

// signingTime is that of the stored zone, unless no leader has renewed it for long: then this node signs for itself, so that its answers stay valid.
func (z *stored) signingTime(now time.Time) time.Time {
	if z.Ring.Signed() && now.Sub(z.SignedAt) > dnssec.ResignAfter+24*time.Hour {
		return now.Truncate(24 * time.Hour)
	}
	return z.SignedAt
}

// signer is given a signingTime.
func (s *Service) signer(z *stored, at time.Time) (*dnssec.Signer, error) {
	before := z.SignedAt
	if at.Equal(z.SignedAt) {
		before = z.SignedBefore
	}
	return z.Ring.Signer(z.Origin, at, before, s.cfg.Sealer)
}

// makeEdition builds a new edition. A node that lacks the key for secrets serves no signed zone, so that resolvers ask another. Keys that are lost for good, by a
// restore without that key, leave the zone without signatures, which is of more use than none.
func (s *Service) makeEdition(e, before *edition) (err error) {
	z := e.from
	if e.records, err = z.records(); err != nil {
		return err
	}
	var lost error
	switch {
	case !z.Ring.Signed():
	case before.signer != nil && before.signedAt.Equal(e.signedAt) && sameKeys(before.from.Ring, z.Ring):
		e.signer = before.signer
	default:
		if e.signer, lost = s.signer(z, e.signedAt); lost != nil && !errors.Is(lost, seal.ErrOtherKey) {
			return lost
		}
	}
	if e.served.Live, err = e.build(e.ready); err != nil || z.TransferKey == nil {
		return errors.Join(lost, err)
	}
	if e.served.Key, err = s.openTransferKey(z); err != nil || !e.signedAt.Equal(z.SignedAt) {
		return errors.Join(lost, err) // signatures of this node's own must not travel under the cluster's serial
	}
	if e.served.Edition, err = e.build(z.Ready); err == nil {
		e.served.History = before.served.HistoryTo(e.served.Edition)
	}
	return errors.Join(lost, err)
}

func sameKeys(a, b dnssec.Ring) bool {
	return slices.EqualFunc(a.Keys, b.Keys, func(a, b dnssec.Key) bool { return a.Public == b.Public && a.State == b.State })
}

func (e *edition) build(ready []string) (*zone.Zone, error) {
	z := e.from
	records := z.served(withReady(e.records, ready))
	if e.signer == nil {
		return zone.Build(z.Origin, records, nil)
	}
	return zone.Build(z.Origin, append(records, z.Ring.Records(z.Origin)...), e.signer.Sign)
}

func (s *Service) openTransferKey(z *stored) (*zone.TSIGKey, error) {
	secret, err := s.cfg.Sealer.Open(z.transferSealName(), z.TransferKey.Sealed)
	if err != nil {
		return nil, err
	}
	return &zone.TSIGKey{Name: z.TransferKey.Name, Algorithm: z.TransferKey.Algorithm, Secret: base64.StdEncoding.EncodeToString(secret)}, nil
}

// keep writes the zones into the data folder. After a crash the state may be older than what this node has answered, and without a majority it stays so.
func (s *Service) keep(sh *shelf) {
	if !s.cfg.Listener || sh == s.kept || s.kept == nil && len(sh.Zones) == 0 {
		return
	}
	s.kept = sh
	if err := durable.WriteJSON(filepath.Join(s.cfg.DataDir, keptFile), sh); err != nil {
		s.cfg.Logger.Warn("failed to save the DNS zones for the next start", "pkg", "nameserver", "err", err)
	}
}

// readKept is nil where there is no file that can be used.
func (s *Service) readKept() *shelf {
	sh := &shelf{}
	err := durable.ReadJSON(filepath.Join(s.cfg.DataDir, keptFile), sh)
	if !s.cfg.Listener || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for origin, z := range sh.Zones {
		if z == nil || z.Origin != origin {
			err = fmt.Errorf("the zone %s is damaged", origin)
		}
	}
	if err != nil {
		s.cfg.Logger.Warn("failed to read the saved DNS zones", "pkg", "nameserver", "err", err)
		return nil
	}
	return sh
}
