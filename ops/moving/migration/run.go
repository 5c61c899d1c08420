package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	lookEvery = 500 * time.Millisecond
	saveEvery = 2 * time.Second
	// Each folder that is being read holds up to 4 MiB of a message in memory.
	concurrentJobs, concurrentFolders = 4, 2
	maxStoredProblems                 = 50
)

// errSuperseded means that a run was stopped, replaced or removed.
var errSuperseded = errors.New("the run is no longer wanted")

// Run runs the queued migrations whenever this node is the leader, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var sweeper sync.WaitGroup
	defer sweeper.Wait()
	sweeper.Go(func() {
		task.OnLeader(ctx, sweepEvery, s.cfg.IsLeader, s.sweep, func(err error) {
			s.cfg.Logger.Warn("failed to delete the migrations of removed accounts", "err", err)
		})
	})
	task.OnLeader(ctx, lookEvery, s.cfg.IsLeader, s.drain, func(err error) {
		s.cfg.Logger.Warn("failed to read the queue of migrations", "err", err)
	})
	return nil
}

// worker is the goroutine of one run.
type worker struct {
	run    string
	cancel context.CancelFunc
	ended  chan struct{}
}

// drain keeps workers on the queued runs, and returns when the queue is empty.
func (s *Service) drain(ctx context.Context) error {
	workers := map[string]worker{}
	defer func() {
		for _, w := range workers {
			w.cancel()
			<-w.ended
		}
	}()
	for {
		v := s.cfg.Store.View()
		due, err := queue.List(v, record.Site, "")
		v.Close()
		if err != nil || len(due) == 0 {
			return err
		}
		retire(workers, due)
		for _, row := range due {
			if _, busy := workers[row.Key]; !busy && len(workers) < concurrentJobs {
				workers[row.Key] = s.startWorker(ctx, row.Key, row.Value)
			}
		}
		if !task.Tick(ctx, lookEvery) {
			return nil
		}
	}
}

// retire forgets the workers that have ended, and cancels those whose run is no longer due.
func retire(workers map[string]worker, due []record.Row[string]) {
	for key, w := range workers {
		select {
		case <-w.ended:
			delete(workers, key)
		default:
			if !slices.ContainsFunc(due, func(row record.Row[string]) bool { return row.Value == w.run }) {
				w.cancel()
			}
		}
	}
}

func (s *Service) startWorker(ctx context.Context, key, run string) worker {
	ctx, cancel := context.WithCancel(ctx)
	w := worker{run: run, cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(w.ended)
		defer cancel()
		if err := s.runJob(ctx, key, run); err != nil && ctx.Err() == nil && !errors.Is(err, errSuperseded) {
			s.cfg.Logger.Warn("a migration was interrupted and will continue", "id", key, "err", err)
			task.Sleep(ctx, 10*time.Second)
		}
	}()
	return w
}

// runJob copies an account's mail and stores the outcome. After an error the run stays queued.
func (s *Service) runJob(ctx context.Context, key, run string) error {
	var j job
	var address string
	err := s.updateRun(ctx, key, run, func(v *state.View, row record.Row[job]) (_ []record.Change, err error) {
		row.Value.State = admin.MigrationRunning
		j = row.Value
		if address, err = j.address(v); address == "" {
			return deletion(key), err
		}
		return []record.Change{jobs.Save(row)}, err
	})
	if err != nil || address == "" {
		return err
	}
	progress := &moving.Progress{}
	saveCtx, stopSaving := context.WithCancel(ctx)
	var saver sync.WaitGroup
	saver.Go(func() { s.saveProgress(saveCtx, j, progress) })
	report, failure := s.copyMail(ctx, j, address, progress)
	stopSaving()
	saver.Wait()
	if ctx.Err() != nil || errors.Is(failure, store.ErrUnavailable) || errors.Is(failure, store.ErrUnknownOutcome) {
		return errors.Join(failure, ctx.Err())
	}
	s.cfg.Logger.Info("a migration run ended", "account", address, "imported", report.Imported, "failed", report.Refused, "err", failure)
	return s.updateRun(ctx, key, run, func(_ *state.View, row record.Row[job]) ([]record.Change, error) {
		row.Value.end(progress.State(), report, failure)
		return []record.Change{jobs.Save(row), queue.Delete(record.Site, key), problems.Put(record.Site, key, worstProblems(report))}, nil
	})
}

// updateRun commits the changes of a job, unless the run is no longer its active one.
func (s *Service) updateRun(ctx context.Context, key, run string, change func(*state.View, record.Row[job]) ([]record.Change, error)) error {
	return s.transact(ctx, func(v *state.View) ([]record.Change, error) {
		row, err := jobs.Get(v, record.Site, key)
		if err != nil {
			return nil, err
		}
		if row.Value.Run != run || !row.Value.active() {
			return nil, errSuperseded
		}
		row.Value.Updated = s.cfg.Now()
		return change(v, row)
	})
}

func (s *Service) copyMail(ctx context.Context, j job, address string, progress *moving.Progress) (moving.Report, error) {
	password, err := s.cfg.Sealer.Open(j.sealName(), j.Password)
	if err != nil {
		return moving.Report{}, fmt.Errorf("%w: %v", errPasswordLost, err)
	}
	source, err := s.open(ctx, j.Server.login(j.User, string(password)))
	if err != nil {
		return moving.Report{}, err
	}
	report, err := moving.Import(ctx, source, destination{s.cfg.Intake, j.Account}, address,
		moving.Options{Parallel: concurrentFolders, Progress: progress, Exclude: moving.NewExclusions(j.Exclude), OverQuota: j.IgnoreQuota})
	return report, errors.Join(err, source.Close())
}

// saveProgress writes the progress when it has changed, so that every node can show it.
func (s *Service) saveProgress(ctx context.Context, j job, progress *moving.Progress) {
	var saved moving.State
	task.Every(ctx, saveEvery, func(ctx context.Context) {
		now := progress.State()
		if now == saved {
			return
		}
		err := s.updateRun(ctx, j.key(), j.Run, func(_ *state.View, row record.Row[job]) ([]record.Change, error) {
			row.Value.Progress = admin.MigrationProgress{Total: now.Total, Done: now.Done, Folder: shorten(now.Folder), Waiting: shorten(now.Reason)}
			return []record.Change{jobs.Save(row)}, nil
		})
		if err == nil { // otherwise the next round tries again
			saved = now
		}
	})
}

// end records the outcome of a run.
func (j *job) end(at moving.State, report moving.Report, failure error) {
	j.Progress = admin.MigrationProgress{Total: at.Total, Done: at.Done, Imported: report.Imported, Failed: report.Refused, Problems: len(report.Problems)}
	switch {
	case failure != nil:
		j.State, j.Failure = admin.MigrationFailed, failureOf(failure)
	case j.Final && report.Refused == 0:
		j.State, j.Password = admin.MigrationFinished, nil
	default:
		j.State = admin.MigrationCopied
	}
}

// worstProblems returns as many problems as are stored, the failures first.
func worstProblems(report moving.Report) (list []admin.MigrationProblem) {
	for _, kind := range []string{"failed", "doubtful", "note"} {
		for _, p := range report.Problems {
			if kindOf(p) == kind && len(list) < maxStoredProblems {
				list = append(list, admin.MigrationProblem{Kind: kind, Where: shorten(p.Where), Reason: shorten(p.Reason)})
			}
		}
	}
	return list
}

func kindOf(p moving.Problem) string {
	switch {
	case p.Note:
		return "note"
	case p.Doubtful:
		return "doubtful"
	}
	return "failed"
}
