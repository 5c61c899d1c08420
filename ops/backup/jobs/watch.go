package jobs

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/internal/placement"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// The intervals between checks. Requests to a bucket cost money.
	checkDirectoryEvery    = 5 * time.Second
	checkBucketEvery       = 15 * time.Minute
	checkFailedBucketEvery = time.Minute
	// checkPause times the duration of a check must pass before the next, up to maxCheckPause.
	checkPause    = 100
	maxCheckPause = time.Hour

	// checkTimeout is how long a check may make no progress before the target counts as unreadable.
	checkTimeout = 5 * time.Minute
	// checkWait is how long a command waits for a check.
	checkWait = 10 * time.Second
	// hungAfter is how long opening the target may take before the node reports it. Unlike the whole
	// check, that step takes no longer for a large target.
	hungAfter = checkWait - time.Second
	// inspectTimeout is how long the status waits for a look at backups outside the target.
	inspectTimeout = 2 * time.Second
)

// watcher is the state of a node's checks.
type watcher struct {
	readingOthers chan struct{} // holds a token while manual backups are read
	wake          chan struct{}
	took          atomic.Int64 // the duration of the last read

	mu       sync.Mutex
	location string        // guarded by mu
	own      observation   // what this node last saw at location; guarded by mu
	reader   *targetReader // guarded by mu
}

// targetReader tracks the reads of one location. A read that hangs on a dead network share
// therefore does not block the checks of the next target.
type targetReader struct {
	location string
	token    chan struct{}             // held during a read
	opening  atomic.Pointer[time.Time] // since when the repository is being opened, or nil
}

func (w *watcher) readerOf(location string) *targetReader {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reader == nil || w.reader.location != location {
		w.reader = &targetReader{location: location, token: make(chan struct{}, 1)}
	}
	return w.reader
}

func (t *targetReader) hangs() bool {
	since := t.opening.Load()
	return since != nil && time.Since(*since) >= hungAfter
}

func errNoResponse(location string) error {
	return i18n.Errorf(nil, "backup.no-response", "%s does not respond", location)
}

func (w *watcher) last(location string) observation {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.location != location {
		return observation{}
	}
	return w.own
}

func (w *watcher) remember(location string, o observation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.location, w.own = location, o
}

// pause returns how long the next check must wait, so that a large target is not read all the time.
func (w *watcher) pause(location string) time.Duration {
	if w.last(location).Error != "" { // the time went into waiting
		return 0
	}
	return min(checkPause*time.Duration(w.took.Load()), maxCheckPause)
}

// watch checks the backups when the node starts, and then periodically.
func (s *Service) watch(ctx context.Context) {
	var last, statusDue time.Time
	var pause time.Duration
	var failed bool
	task.Every(ctx, lookEvery, func(ctx context.Context) {
		r, err := s.local()
		if err != nil {
			return
		}
		select {
		case <-s.watcher.wake:
			last = time.Time{}
		default:
		}
		if time.Since(last) >= max(pause, s.checkInterval(r, failed)) {
			err = s.checkTarget(ctx)
			last, pause, failed = time.Now(), 0, err != nil
			if !failed {
				pause = s.watcher.pause(r.Target.Location)
			}
		}
		if time.Now().After(statusDue) {
			statusDue, err = time.Now().Add(checkDirectoryEvery), errors.Join(err, s.updateStatus(ctx))
		}
		if err != nil {
			s.cfg.Logger.Debug("failed to check the backups", "pkg", "jobs", "err", err)
		}
	})
}

func (s *Service) checkInterval(r *record, failed bool) time.Duration {
	switch {
	case !objects.IsURL(r.Target.Location):
		return checkDirectoryEvery
	case failed, !r.Paused && (!r.Check.good() || !s.watcher.last(r.Target.Location).good()):
		return checkFailedBucketEvery
	}
	return checkBucketEvery
}

// Check looks at the target and at manual backups now, and then returns what List returns. If that
// takes too long, the check continues in the background.
func (s *Service) Check(ctx context.Context, none admin.Empty) (admin.Backups, error) {
	s.Refresh(ctx)
	return s.List(ctx, none)
}

// Refresh is Check without the result.
func (s *Service) Refresh(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, checkWait)
	defer cancel()
	if errors.Join(s.checkTarget(ctx), s.updateStatus(ctx)) != nil {
		task.Wake(s.watcher.wake)
	}
}

var errTargetBusy = errors.New("a backup job is running")

// checkTarget compares the target with the record, and writes the record if there is news.
//
// The record has one observation for the cluster. A node writes a bad one only when its own view
// has changed, and a good one whenever the record differs. So if just one node has lost its mount,
// the record settles on good, and that node reports the problem itself.
func (s *Service) checkTarget(ctx context.Context) error {
	if err := s.refuseWitness(); err != nil {
		return err
	}
	r, err := s.local()
	if err != nil || r.Target.Location == "" {
		return err
	}
	if r.Job != nil && r.Job.Claims > 0 { // it adds and deletes objects, and checks the target at its end
		return errTargetBusy
	}
	before, began := *r, time.Now()
	reader := s.watcher.readerOf(r.Target.Location)
	seen, ok := within(ctx, reader.token, func(ctx context.Context) sighting { return s.visit(ctx, &before, reader) })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if s.watcher.took.Store(int64(time.Since(began))); !ok {
		seen.err = errNoResponse(r.Target.Location)
	}
	if r, err = s.local(); err != nil || r.revision != before.revision {
		return errors.Join(err, errTargetBusy)
	}
	return s.report(ctx, r, seen)
}

func (s *Service) report(ctx context.Context, r *record, seen sighting) error {
	location := r.Target.Location
	next := r.clone()
	if err := s.forgetRemovedNodes(next); err != nil {
		return err
	}
	abandoned := len(r.SeenBy) > 0 && len(next.SeenBy) == 0
	elsewhere := seen.err != nil || seen.foreign != nil && r.SeenBy != nil // the backups may be on another node
	if elsewhere && !abandoned && !r.shouldSee(s.cfg.Name) && (seen.risk != placement.Private || r.SeenBy != nil) {
		s.watcher.remember(location, observation{})
		return nil
	}
	next.note(seen, s.retention())
	own := next.Check
	_, known := r.SeenBy[s.cfg.Name]
	if known && !own.good() && own.same(s.watcher.last(location)) && (!r.Paused || seen.err != nil) {
		return nil
	}
	next.witness(s.cfg.Name, seen.risk)
	if !next.sameView(r) {
		if err := s.save(ctx, next); err != nil {
			return err
		}
	}
	if !own.good() && !r.Paused {
		s.cfg.Logger.Warn("backups are missing or unreadable", "pkg", "jobs", "err", own.problem(next).Text)
	}
	s.watcher.remember(location, own)
	return nil
}

// forgetRemovedNodes keeps only members in r.SeenBy. A directory that only a removed node has seen
// has probably left with it.
func (s *Service) forgetRemovedNodes(r *record) error {
	v := s.cfg.Store.View()
	defer v.Close()
	members, err := v.Servers()
	if err != nil || len(members) == 0 { // none has registered yet
		return err
	}
	maps.DeleteFunc(r.SeenBy, func(name string, _ placement.Risk) bool {
		return !slices.ContainsFunc(members, func(m *storepb.Server) bool { return m.Name == name })
	})
	return nil
}

// within runs read, and gives up when ctx ends or after checkTimeout. A system call on a dead network
// share cannot be interrupted, so the goroutine is left behind. The token keeps it to one goroutine.
func within[T any](ctx context.Context, token chan struct{}, read func(context.Context) T) (result T, ok bool) {
	ctx, cancel := task.WithStallTimeout(ctx, checkTimeout)
	defer cancel()
	select {
	case token <- struct{}{}:
	case <-ctx.Done():
		return result, false
	}
	done := make(chan T, 1)
	go func() {
		defer func() { <-token }()
		done <- read(ctx)
	}()
	select {
	case result = <-done:
		return result, true
	case <-ctx.Done():
		return result, false
	}
}
