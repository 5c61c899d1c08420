package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// An off-site replica gets the log from Raft and pulls the bodies itself, in the order of email ids.
// Ids are assigned in log order, so one number says which bodies it holds. Twice a second it passes
// a read barrier and notes a mark. The recovery point is the newest mark whose bodies are durable.

const (
	// pullBatch and pullBatchBytes bound the bodies that are fetched between two fsyncs.
	pullBatch      = 512
	pullBatchBytes = 16 << 20
	// scanBatch bounds the emails that are looked at in one view.
	scanBatch = 1 << 16
	// maxWanted stops the scan while so many bodies cannot be fetched.
	maxWanted = 4096
	// maxMarks bounds the marks that wait for their bodies. At the limit, every second one is dropped.
	maxMarks = 4096
	// maxPullWait bounds the wait before a failed fetch is repeated.
	maxPullWait = 10 * time.Second
	// quietFailure is how long fetches may fail before that is logged.
	quietFailure = time.Minute
)

// mark says that everything acknowledged before time is in the log up to index, and has an email id
// up to email.
type mark struct {
	time  time.Time
	index uint64
	email store.EmailID
}

// marks are those that the recovery point has not reached yet, oldest first.
type marks struct {
	mu   sync.Mutex
	list []mark // guarded by mu
}

func (m *marks) add(next mark) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.list) == maxMarks {
		for i := range maxMarks / 2 {
			m.list[i] = m.list[2*i]
		}
		m.list = m.list[:maxMarks/2]
	}
	m.list = append(m.list, next)
}

// takeThrough removes the marks that need no later email, and returns the newest of them, or nil.
func (m *marks) takeThrough(email store.EmailID) *mark {
	m.mu.Lock()
	defer m.mu.Unlock()
	var reached *mark
	for len(m.list) > 0 && m.list[0].email <= email {
		first := m.list[0]
		reached, m.list = &first, m.list[1:]
	}
	return reached
}

// follower is the state of the loop that pulls bodies. Only marks and wake are shared.
type follower struct {
	r     *Replica
	marks marks
	wake  chan struct{}
	pull  puller

	scanned      store.EmailID // the bodies of all emails up to it are stored or wanted
	wanted       []*wantedBody // sorted by email id
	reliesOnTier bool          // it passed over a tiered body since the state was last made durable
	retryAt      time.Time     // of the wanted bodies that failed
	retryWait    time.Duration
	failing      time.Time // since when; zero while all is well
	warn         *rate.Sometimes
}

// follow runs until ctx ends. It is idle unless this node is an off-site replica.
func (r *Replica) follow(ctx context.Context) error {
	for ctx.Err() == nil {
		if r.Role() == store.RoleReplica {
			f := &follower{r: r, wake: make(chan struct{}, 1), pull: puller{r: r}, scanned: r.points.durableThrough()}
			f.run(ctx)
		}
		task.Tick(ctx, idleInterval)
	}
	return nil
}

func (f *follower) run(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	loops.Go(func() { f.markLoop(ctx) })
	for ctx.Err() == nil && f.r.Role() == store.RoleReplica {
		more, err := f.step(ctx)
		if ctx.Err() == nil {
			f.logOutcome(err)
		}
		if !more {
			f.wait(ctx)
		}
	}
	for _, w := range f.wanted {
		w.discard()
	}
}

func (f *follower) wait(ctx context.Context) {
	t := time.NewTimer(f.r.cfg.Intervals.Fetch)
	defer t.Stop()
	select {
	case <-f.wake:
	case <-t.C:
	case <-ctx.Done():
	}
}

// markLoop notes marks. The barrier has no deadline: it returns when the log has caught up, however
// long that takes.
func (f *follower) markLoop(ctx context.Context) {
	r := f.r
	for ; ctx.Err() == nil; task.Tick(ctx, pointInterval) {
		m := mark{time: r.cfg.Now()}
		if r.cfg.Log.ReadBarrier(ctx) != nil {
			continue
		}
		v := r.View()
		at, err := v.Position()
		c, clusterErr := v.Cluster()
		v.Close()
		if err = errors.Join(err, clusterErr); err != nil {
			r.cfg.Logger.Warn("failed to measure the recovery point", "err", err)
			continue
		}
		m.index, m.email = at.Index, store.EmailID(c.NextEmail)
		f.marks.add(m)
		r.points.update(r.cfg.Self, func(k *knownPoint) { k.Contact = r.cfg.Now() })
		task.Wake(f.wake)
	}
}

// step fetches one batch of bodies and advances the recovery point. It reports whether there is more
// to do at once.
func (f *follower) step(ctx context.Context) (more bool, err error) {
	generation := f.r.cfg.Machine.Generation() // before the view, which may be of a later one
	newest, err := f.findWanted()
	if err != nil {
		return false, err
	}
	if f.r.cfg.Machine.NeedsAllBodies() { // counted in email ids, which include deleted mail
		f.r.refill.set(int64(f.scanned)-int64(len(f.wanted)), int64(newest), f.r.cfg.Logger)
	}
	if err := f.commit(); err != nil { // first, because the batch may take long
		return false, err
	}
	f.reportDamaged()
	failure := f.fetchBatch(ctx)
	if err := f.commit(); err != nil {
		return false, err
	}
	f.reportDamaged()
	if f.scanned >= newest && len(f.wanted) == 0 && f.r.cfg.Machine.NeedsAllBodies() {
		f.r.refill.end()
		return false, f.r.cfg.Machine.ClearNeedsAllBodies(generation)
	}
	untried := slices.ContainsFunc(f.wanted, func(w *wantedBody) bool { return w.err == nil })
	return untried || f.scanned < newest && len(f.wanted) < maxWanted, failure
}

// findWanted brings the list of wanted bodies up to date, and returns the newest email id.
func (f *follower) findWanted() (newest store.EmailID, err error) {
	v := f.r.View()
	defer v.Close()
	c, err := v.Cluster()
	if err != nil {
		return 0, fmt.Errorf("read the cluster record: %w", err)
	}
	newest = store.EmailID(c.NextEmail)
	f.dropWanted(func(w *wantedBody) bool {
		tiered, _ := v.IsTiered(w.id) // after an error it is still wanted
		f.reliesOnTier = f.reliesOnTier || tiered
		return tiered || f.r.unobtainable(v, w)
	})
	if err := f.wantSuspects(v); err != nil {
		return 0, err
	}
	return newest, f.scan(v, newest)
}

// scan looks for absent bodies among the next emails.
func (f *follower) scan(v *state.View, newest store.EmailID) error {
	if f.scanned >= newest || len(f.wanted) >= maxWanted {
		return nil
	}
	seen, found, bytes := 0, 0, int64(0)
	err := v.EachEmailAfter(f.scanned, func(id store.EmailID, e *storepb.Email) error {
		if seen++; seen > scanBatch || found == pullBatch || bytes >= pullBatchBytes {
			return errEnough
		}
		body := store.BodyID(e.BodyId)
		has, err := f.r.cfg.Blobs.Has(body)
		if err != nil {
			return err
		}
		if !has {
			if has, err = v.IsTiered(body); err != nil {
				return err
			}
			f.reliesOnTier = f.reliesOnTier || has
		}
		if !has {
			f.wanted = append(f.wanted, &wantedBody{email: id, id: body, sizeBytes: e.EncodedBytes})
			found, bytes = found+1, bytes+e.EncodedBytes
		}
		f.scanned = id
		return nil
	})
	switch {
	case err == nil:
		f.scanned = newest
	case !errors.Is(err, errEnough):
		return fmt.Errorf("look for absent bodies: %w", err)
	}
	return nil
}

// wantSuspects adds the bodies that were stored and are now absent or corrupt (B9).
func (f *follower) wantSuspects(v *state.View) error {
	for id := range f.r.suspects.takeAll() {
		email, err := v.LocalBodyEmail(id)
		if errors.Is(err, store.ErrNotFound) || err == nil && email > f.scanned {
			continue
		}
		if err != nil {
			return err
		}
		at, listed := slices.BinarySearchFunc(f.wanted, email, func(w *wantedBody, e store.EmailID) int { return cmp.Compare(w.email, e) })
		if listed || f.r.cfg.Blobs.Verify(id) == nil {
			continue
		}
		e, err := v.Email(email)
		if err != nil {
			return err
		}
		f.wanted = slices.Insert(f.wanted, at, &wantedBody{email: email, id: id, sizeBytes: e.EncodedBytes, damaged: true})
	}
	return nil
}

// unobtainable reports whether a body was swept, or is lost on every store node. Such a body must not
// hold the recovery point back for ever.
func (r *Replica) unobtainable(v *state.View, w *wantedBody) bool {
	if _, err := v.BodyEmail(w.id); errors.Is(err, store.ErrNotFound) {
		return true
	}
	return errors.Is(w.err, errNowhere) && r.lostOnStores(v, w.id)
}

// mayBeSeeded reports whether this is a replica that has not caught up with the log since it started.
// It may have been seeded from a backup that is newer than its state.
func (r *Replica) mayBeSeeded() bool {
	return r.Role() == store.RoleReplica && r.points.get(r.cfg.Self).Contact.IsZero()
}

// lostOnStores reports whether the state notes a body as missing on every store node.
func (r *Replica) lostOnStores(v *state.View, body store.BodyID) bool {
	return !slices.ContainsFunc(r.peersWithRole(store.RoleStore), func(id store.ServerID) bool {
		missing, err := v.IsMissing(id, body)
		return err != nil || !missing
	})
}

func (f *follower) dropWanted(drop func(*wantedBody) bool) {
	f.wanted = slices.DeleteFunc(f.wanted, func(w *wantedBody) bool {
		if !drop(w) {
			return false
		}
		w.discard()
		return true
	})
}

// fetchBatch fetches the new bodies, and those that failed before if it is time. It returns the
// error of the oldest body that is still wanted.
func (f *follower) fetchBatch(ctx context.Context) error {
	retry := !time.Now().Before(f.retryAt)
	f.pull.fetchAll(ctx, slices.DeleteFunc(slices.Clone(f.wanted), func(w *wantedBody) bool { return w.err != nil && !retry }))
	f.dropWanted(func(w *wantedBody) bool { return w.stored })
	if len(f.wanted) == 0 {
		f.retryWait = 0
		return nil
	}
	if retry {
		f.retryWait = min(max(2*f.retryWait, pointInterval), maxPullWait)
		f.retryAt = time.Now().Add(f.retryWait)
	}
	return f.wanted[0].err
}

// commit makes the stored bodies durable, and then advances the recovery point.
func (f *follower) commit() error {
	through := f.scanned
	if len(f.wanted) > 0 {
		through = f.wanted[0].email - 1
	}
	if err := f.r.cfg.Blobs.Sync(); err != nil {
		return fmt.Errorf("sync fetched bodies: %w", err)
	}
	if f.reliesOnTier { // its location stands in for the body, and must be as durable
		if err := f.r.cfg.Machine.Persist(); err != nil {
			return err
		}
		f.reliesOnTier = false
	}
	return f.r.points.advance(through, f.marks.takeThrough(through))
}

// reportDamaged publishes how many bodies must be fetched a second time.
func (f *follower) reportDamaged() {
	damaged := 0
	for _, w := range f.wanted {
		if w.damaged {
			damaged++
		}
	}
	f.r.points.update(f.r.cfg.Self, func(k *knownPoint) { k.Damaged = damaged })
}

// logOutcome logs a lasting failure once an hour. Short ones are normal on an unreliable link.
func (f *follower) logOutcome(err error) {
	switch {
	case err == nil:
		f.failing = time.Time{}
	case f.failing.IsZero():
		f.failing, f.warn = time.Now(), &rate.Sometimes{Interval: time.Hour}
	case time.Since(f.failing) >= quietFailure:
		f.warn.Do(func() {
			f.r.cfg.Logger.Warn("failed to copy message bodies from the main site; will retry", "err", err)
		})
	}
}
