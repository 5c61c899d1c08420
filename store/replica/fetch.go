package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	fetchWorkers = 8
	// fetchBatch is how many bodies are fetched before the cluster is told; a `have` or `lost` names no more.
	fetchBatch = 512
	// fetchDelay is how long a missing body is waited for before it is fetched: the copy that every new body sends to each member may still be on its way.
	fetchDelay = 200 * time.Millisecond
	// maxFetchWait bounds the wait between fruitless attempts.
	maxFetchWait = 30 * time.Second
	// maxSuspects bounds how many suspects are remembered. The scrub, which reads every body from time to time, finds the others again.
	maxSuspects = 1 << 16
)

// suspects are bodies that this node should have and may not.
type suspects struct {
	mu     sync.Mutex
	ids    map[store.BodyID]struct{} // guarded by mu
	repair chan struct{}             // closed when the repair has next got further; nil: nobody waits for it; guarded by mu
}

// Suspect notes that this node's copy of a body may be absent or corrupt. The repair looks at it. If it is, the cluster is told, and the body is fetched
// from another node.
func (r *Replica) Suspect(id store.BodyID) { r.suspect(id) }

func (r *Replica) suspect(id store.BodyID) {
	r.suspects.add(id)
	task.Wake(r.fetchNow)
}

// suspectAbsent has bodies looked at that are absent here. After a checkpoint that is no news: all are being fetched, and to look at each once more, when
// they are here, would hold up the repair of others for minutes.
func (r *Replica) suspectAbsent(ids ...store.BodyID) {
	if len(ids) == 0 || r.needsAll() {
		return
	}
	for _, id := range ids {
		r.suspect(id)
	}
}

func (s *suspects) add(id store.BodyID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.ids) < maxSuspects {
		s.ids[id] = struct{}{}
	}
}

// further returns a channel that is closed when the repair has brought more bodies.
func (s *suspects) further() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.repair == nil {
		s.repair = make(chan struct{})
	}
	return s.repair
}

// gotFurther wakes those that wait for the repair.
func (s *suspects) gotFurther() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.repair != nil {
		close(s.repair)
		s.repair = nil
	}
}

func (s *suspects) takeAll() map[store.BodyID]struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	ids := s.ids
	s.ids = map[store.BodyID]struct{}{}
	return ids
}

// repairLoop brings the bodies that this node lacks, and tells the cluster.
func (r *Replica) repairLoop(ctx context.Context) error {
	wait, now := r.cfg.Intervals.Fetch, r.fetchNow
	for {
		t := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil
		case <-now:
			t.Stop()
			if !task.Sleep(ctx, min(fetchDelay, r.cfg.Intervals.Fetch)) {
				return nil
			}
		case <-t.C:
		}
		if _, behind := r.quorumLost(); behind != nil && !r.cfg.Machine.NeedsAllBodies() {
			// This node has to catch up with the log first. Until then its proposals fail: it could not tell the cluster which bodies it fetched, and would
			// fetch the same ones again.
			wait, now = r.cfg.Intervals.Fetch, nil
			continue
		}
		if err := r.repair(ctx); err != nil && ctx.Err() == nil {
			r.cfg.Logger.Warn("failed to fetch missing message bodies", "err", err)
			wait, now = min(2*wait, maxFetchWait), nil
			continue
		}
		wait, now = r.cfg.Intervals.Fetch, r.fetchNow
	}
}

// repair fetches every body that this node must hold and can get. A body that fails does not stop
// the others, and is tried again in the next round.
func (r *Replica) repair(ctx context.Context) error {
	defer r.suspects.gotFurther()
	switch r.Role() {
	case store.RoleWitness:
		return r.keepWitnessBodies(ctx)
	case store.RoleReplica:
		return nil // it pulls bodies in a loop of its own
	}
	lost := r.declareLost(ctx)
	missing := r.fetchMissing(ctx) // before the bodies of a snapshot, which may take hours
	var all error
	if r.needsAll() {
		if all = r.fetchAll(ctx); all != nil {
			all = fmt.Errorf("fetch the message bodies of a snapshot: %w", all)
		}
	}
	if lost != nil {
		return errors.Join(lost, missing, all) // a report would cover the bodies that are not declared yet
	}
	return errors.Join(missing, all, r.reportSynced(ctx))
}

// fetchMissing brings what the state notes as missing here.
func (r *Replica) fetchMissing(ctx context.Context) error {
	v := r.View()
	missing, err := v.Missing(r.cfg.Self, maxMissing)
	v.Close()
	if err != nil {
		return fmt.Errorf("list missing bodies: %w", err)
	}
	var failed failures
	for batch := range slices.Chunk(missing, fetchBatch) {
		if err := r.bring(ctx, batch, true); failed.noteBatch(ctx, err) {
			break
		}
	}
	return failed.err()
}

// failures counts the batches that failed, and keeps one reason: the others are mostly the same.
type failures struct {
	n     int
	first error
}

// noteBatch notes the error of a batch, and tells whether further batches are in vain.
func (f *failures) noteBatch(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	if f.n++; f.first == nil {
		f.first = err
	}
	return ctx.Err() != nil || errors.Is(err, errNobody) || errors.Is(err, store.ErrNoSpace)
}

func (f *failures) err() error {
	if f.n == 0 {
		return nil
	}
	return fmt.Errorf("%d batches of bodies, the first: %w", f.n, f.first)
}

// declareLost tells the cluster which bodies this node lacks although the cluster believes that it has them. That comes before their repair: until they are
// repaired, this node's copies must not count towards a majority.
func (r *Replica) declareLost(ctx context.Context) error {
	ids := r.suspects.takeAll()
	var lost [][]byte
	causes := map[store.BodyID]string{}
	var failed error
	for id := range ids {
		cause, err := r.whyLost(id)
		if err != nil {
			failed = err
			r.suspects.add(id)
		}
		if cause != "" {
			lost = append(lost, id[:])
			causes[id] = cause
		}
	}
	for len(lost) > 0 {
		n := min(fetchBatch, len(lost))
		op := &storepb.Lost{Server: string(r.cfg.Self), Bodies: lost[:n]}
		if err := r.maintain(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_Lost{Lost: op} }); err != nil {
			for _, id := range lost {
				r.suspects.add(store.BodyID(id)) // for the next look, which need not come at once
			}
			return fmt.Errorf("declare %d bodies lost: %w", len(lost), err)
		}
		r.cfg.Logger.Warn("message bodies are missing or corrupt on this node and will be fetched again", "count", n)
		for _, id := range lost[:n] {
			r.cfg.Metrics.Lost.WithLabelValues(causes[store.BodyID(id)]).Inc()
		}
		lost = lost[n:]
	}
	return failed
}

// Why a body is lost.
const (
	lostAbsent  = "absent"
	lostCorrupt = "corrupt"
)

// whyLost tells why a live body is not readable here, if the cluster does not know it yet; "" for a body that is not lost so.
func (r *Replica) whyLost(id store.BodyID) (string, error) {
	v := r.View()
	defer v.Close()
	if _, err := v.LocalBodyEmail(id); err != nil {
		if errors.Is(err, store.ErrNotFound) {
			return "", nil // swept, tiered, or never named by a command
		}
		return "", err
	}
	if known, err := v.IsMissing(r.cfg.Self, id); err != nil || known {
		return "", err
	}
	err := r.cfg.Blobs.Verify(id)
	switch {
	case err == nil:
		return "", nil
	case errors.Is(err, blob.ErrNotFound):
		return lostAbsent, nil
	case errors.Is(err, blob.ErrCorrupt):
		return lostCorrupt, nil
	}
	return "", fmt.Errorf("verify body %v: %w", id, err)
}

// bring fetches bodies that are not here, makes all of them durable and, if tell, says so to the cluster. It reports the failures after
// it has told of the successes. It gives up early, with errNobody, when no peer can be reached, and with
// store.ErrNoSpace when this node's disk is too full.
func (r *Replica) bring(ctx context.Context, ids []store.BodyID, tell bool) error {
	defer r.suspects.gotFurther()
	var mu sync.Mutex
	var have [][]byte
	var failures []error
	var vain atomic.Pointer[error] // why the others would fail likewise
	var g errgroup.Group
	g.SetLimit(fetchWorkers)
	for _, id := range ids {
		if vain.Load() != nil || ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			err := r.bringOne(ctx, id)
			if errors.Is(err, errNobody) || errors.Is(err, store.ErrNoSpace) {
				vain.Store(&err)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures = append(failures, err)
				r.cfg.Metrics.FetchFailures.Inc()
				if !tell && errors.Is(err, errNowhere) {
					r.suspects.add(id) // the state is to note that it is missing
				}
			} else {
				have = append(have, id[:])
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	if err := r.cfg.Blobs.Sync(); err != nil { // also for those that were here, of which it is not known that they are durable
		return fmt.Errorf("sync fetched bodies: %w", err)
	}
	if tell && len(have) > 0 {
		op := &storepb.Have{Server: string(r.cfg.Self), Bodies: have}
		if err := r.maintain(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_Have{Have: op} }); err != nil {
			failures = append(failures, fmt.Errorf("report %d fetched bodies: %w", len(have), err))
		}
	}
	if err := vain.Load(); err != nil {
		failures = []error{*err}
	} else if err := ctx.Err(); err != nil {
		failures = append(failures, err)
	}
	if len(failures) > 0 {
		return fmt.Errorf("only %d of %d bodies were fetched: %w", len(have), len(ids), failures[0])
	}
	return nil
}

// bringOne fetches one body; bring makes it durable with the others. There is no time limit for the whole: a large body on a slow line needs its time,
// and a stream on which nothing moves fails by itself.
func (r *Replica) bringOne(ctx context.Context, id store.BodyID) error {
	r.receiving.await(ctx, id, 2*r.cfg.Intervals.Abandon) // or it would come twice over a slow line, and each time more slowly
	if has, err := r.cfg.Blobs.Has(id); err != nil || has {
		return err
	}
	if err := r.roomFor(r.arriving.Load()); err != nil {
		return err // or the repair would take what is kept for the log
	}
	if err := r.pace.awaitNextBody(ctx); err != nil {
		return err
	}
	s, err := r.fetch(ctx, id, r.pace)
	if err != nil {
		if r.IsTiered(id) {
			return nil // the other nodes have freed it meanwhile
		}
		return err
	}
	defer s.Close()
	return r.storeFetched(ctx, id, s)
}

// storeFetched stores a verified body without syncing it.
func (r *Replica) storeFetched(ctx context.Context, id store.BodyID, s *fetchedBody) error {
	epoch, err := r.currentEpoch()
	if err != nil {
		return err
	}
	if err := r.cfg.Blobs.Put(ctx, id, epoch, s.Open(), s.size, false); err != nil {
		return err
	}
	r.cfg.Metrics.Fetched.Inc()
	r.refill.stored(r.cfg.Logger)
	return nil
}

// fetchAll fetches every live body after this node got the state as a checkpoint: that has references to bodies, and no bodies, not even the small ones that
// travel in commands. It fails as long as the state does not list this node as a member, and is then repeated: new bodies are sent to members only, and nobody
// notes that this node lacks them. A body that no node has any more is noted as missing here, and does not stop the others.
func (r *Replica) fetchAll(ctx context.Context) error {
	generation, roleIndex := r.cfg.Machine.Generation(), r.self().GetRoleIndex()
	member, err := r.isMember() // before the walk: what comes behind the walk from here on is noted
	if err != nil {
		return err
	}
	noted, err := r.noted()
	if err != nil {
		return err
	}
	left, err := r.countAbsent(ctx)
	if err != nil {
		return err
	}
	held := r.cfg.Blobs.Stats().Bodies
	r.refill.set(held, held+left, r.cfg.Logger)
	defer r.unfetched.Store(0)
	var failed failures
	for from, more := (store.BodyID{}), true; more; {
		var ids []store.BodyID
		if ids, from, more, err = r.absentFrom(from, fetchBatch); err != nil {
			return err
		}
		r.unfetched.Store(left)
		left -= int64(len(ids))
		if ids = slices.DeleteFunc(ids, func(id store.BodyID) bool { return noted[id] }); len(ids) == 0 {
			continue
		}
		r.prefetch(ctx, ids)
		if err := r.bring(ctx, ids, false); failed.noteBatch(ctx, err) {
			break
		}
	}
	if err := failed.err(); err != nil || !member {
		return err // and again at the next look
	}
	if err := r.cfg.Blobs.Sync(); err != nil {
		return err
	}
	r.refill.end()
	r.upkeep.rebuilt.Store(roleIndex)
	return r.cfg.Machine.ClearNeedsAllBodies(generation)
}

// countAbsent counts the live bodies that are not here.
func (r *Replica) countAbsent(ctx context.Context) (n int64, err error) {
	for from, more := (store.BodyID{}), true; more && ctx.Err() == nil; {
		var ids []store.BodyID
		if ids, from, more, err = r.absentFrom(from, fetchBatch); err != nil {
			return 0, err
		}
		n += int64(len(ids))
	}
	return n, ctx.Err()
}

// noted are the bodies that fetchMissing brings.
func (r *Replica) noted() (map[store.BodyID]bool, error) {
	v := r.View()
	defer v.Close()
	missing, err := v.Missing(r.cfg.Self, maxMissing)
	if err != nil {
		return nil, fmt.Errorf("list missing bodies: %w", err)
	}
	noted := make(map[store.BodyID]bool, len(missing))
	for _, id := range missing {
		noted[id] = true
	}
	return noted, nil
}

// ToFetch counts, up to limit, the bodies that this node knows it has to bring. After a checkpoint, of which nothing is noted one by one,
// it compares its store with the state; while these are fetched it knows their number without that, and beyond limit, so that people see it fall.
// A large store answers limit until they have been counted.
func (r *Replica) ToFetch(limit int) (int, error) {
	if r.Role() == store.RoleWitness {
		absent, _, err := r.absentOnWitness(r.upkeep.checked.Load(), limit)
		return len(absent), err
	}
	all := r.needsAll()
	v := r.View()
	defer v.Close()
	noted, err := v.Missing(r.cfg.Self, limit)
	if err != nil || !all {
		return len(noted), err
	}
	if left := r.unfetched.Load(); left > 0 {
		return max(int(left), len(noted)), nil
	}
	if r.isLarge() {
		return max(r.refill.left(limit), len(noted)), nil
	}
	absent, err := r.absent(v, limit)
	return max(len(absent), len(noted)), err
}

// quickWalkBodies is how many bodies can be compared with the state while somebody waits.
const quickWalkBodies = 200_000

// isLarge reports whether a walk of this node's bodies must be left to the background.
func (r *Replica) isLarge() bool { return r.cfg.Blobs.Stats().Bodies > quickWalkBodies }

const (
	// maxMissing is how many missing bodies are listed at once.
	maxMissing = 1 << 16
	// maxAwaited is how many missing bodies are waited for: more are not here within seconds.
	maxAwaited = 8 * fetchBatch
)

// answerMissing counts and names the bodies that were live at a read barrier and are not durable on this node (B4). The membership asks this before the
// node may vote. Under load some body is always on its way, so the answer waits until those that were missing at the barrier are repaired. Bodies that come
// after the barrier do not matter here: while the voters are being changed, each new body also goes to a majority of the future voters.
func (r *Replica) answerMissing(ctx context.Context, _ store.ServerID, _ []byte) ([]byte, error) {
	ids, err := r.lackingAtBarrier(ctx)
	if err != nil {
		return nil, err
	}
	if n := len(ids); n > 0 && n <= maxAwaited {
		if ids, err = r.awaitBodies(ctx, ids); err != nil {
			return nil, err
		}
	}
	return encodeMissing(ids), nil
}

// lackingAtBarrier runs one walk at a time. A caller that has given up does not end its walk, so
// they would pile up on a large store.
func (r *Replica) lackingAtBarrier(ctx context.Context) ([]store.BodyID, error) {
	select {
	case r.walking <- struct{}{}:
		defer func() { <-r.walking }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if err := r.barrier(ctx, r.cfg.Intervals.Barrier); err != nil {
		return nil, err
	}
	return r.lacking()
}

// lacking lists the live bodies that are absent here or are noted as missing, and has them repaired.
func (r *Replica) lacking() ([]store.BodyID, error) {
	if r.Role() == store.RoleWitness {
		return r.lackingOnWitness()
	}
	v := r.View()
	defer v.Close()
	ids, err := r.absent(v, maxMissing)
	if err != nil {
		return nil, err
	}
	r.suspectAbsent(ids...) // no harm for those that are noted as missing already
	noted, err := v.Missing(r.cfg.Self, maxMissing)
	if err != nil {
		return nil, fmt.Errorf("list missing bodies: %w", err)
	}
	absent := make(map[store.BodyID]bool, len(ids))
	for _, id := range ids {
		absent[id] = true
	}
	for _, id := range noted {
		if !absent[id] {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// awaitBodies waits for the repair, up to Intervals.Missing, and returns those of ids that are live and not durable here even then.
func (r *Replica) awaitBodies(ctx context.Context, ids []store.BodyID) ([]store.BodyID, error) {
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Intervals.Missing)
	defer cancel()
	for {
		further := r.suspects.further() // before the look
		left, err := r.stillLacking(ids)
		if err != nil || len(left) == 0 {
			return left, err
		}
		ids = left
		task.Wake(r.fetchNow)
		select {
		case <-further:
		case <-ctx.Done():
			return r.stillLacking(ids)
		}
	}
}

// stillLacking returns those of ids that are live and not here. The others are durable when it returns.
func (r *Replica) stillLacking(ids []store.BodyID) (left []store.BodyID, err error) {
	if r.Role() == store.RoleWitness {
		if ids, err = r.stillNeededOnWitness(ids); err != nil {
			return nil, err
		}
	}
	v := r.View()
	defer v.Close()
	for _, id := range ids {
		has, err := r.cfg.Blobs.Has(id)
		if err != nil {
			return nil, fmt.Errorf("look for body %v: %w", id, err)
		}
		if has {
			continue
		}
		_, err = v.LocalBodyEmail(id)
		if errors.Is(err, store.ErrNotFound) {
			continue // swept or tiered meanwhile
		}
		if err != nil {
			return nil, fmt.Errorf("look for body %v: %w", id, err)
		}
		left = append(left, id)
	}
	if err := r.cfg.Blobs.Sync(); err != nil {
		return nil, fmt.Errorf("sync bodies: %w", err)
	}
	return left, nil
}

// MissingAt asks a server to compare its store with the state, at a read barrier, and returns how many live bodies it lacks (B4), after some
// seconds for their repair, and the first of these: all, unless they are very many. It reads the whole index, so it is for rare occasions.
func (r *Replica) MissingAt(ctx context.Context, server store.ServerID) (total int64, ids []store.BodyID, err error) {
	var res []byte
	if server == r.cfg.Self {
		res, err = r.answerMissing(ctx, server, nil)
	} else {
		res, err = r.cfg.Peers.Call(ctx, server, methodMissing, nil)
	}
	if err == nil {
		total, ids, err = decodeMissing(res)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("ask %s for missing bodies: %w", server, err)
	}
	return total, ids, nil
}

// maxNamed is how many missing bodies an answer names.
const maxNamed = 1024

func encodeMissing(ids []store.BodyID) []byte {
	out := binary.BigEndian.AppendUint64(nil, uint64(len(ids)))
	for _, id := range ids[:min(len(ids), maxNamed)] {
		out = append(out, id[:]...)
	}
	return out
}

func decodeMissing(b []byte) (total int64, ids []store.BodyID, err error) {
	if len(b) < 8 || (len(b)-8)%store.BodyIDBytes != 0 {
		return 0, nil, store.Errorf(store.ErrInvalid, "an answer of %d bytes", len(b))
	}
	n := binary.BigEndian.Uint64(b)
	for raw := range slices.Chunk(b[8:], store.BodyIDBytes) {
		ids = append(ids, store.BodyID(raw))
	}
	if n > math.MaxInt64 || uint64(len(ids)) > n {
		return 0, nil, store.Errorf(store.ErrInvalid, "%d bodies of %d", len(ids), n)
	}
	return int64(n), ids, nil
}
