package jobs

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
)

// Store is this node's copy of the state.
type Store interface {
	storerecord.Store
}

// changeTracker is a Config.Source that can track the changes of its state. Every node that may take
// the next backup has to, from the last backup on.
type changeTracker interface {
	TrackChanges(on bool, copied uint64)
}

// Config is what a Service works with. All but Pacer is required.
type Config struct {
	ID, Name string // of this node
	DataDir  string
	BodyDir  string // where the message bodies are; default: inside DataDir
	Store    Store
	Source   repository.Source // paces itself
	Intake   backup.Intake
	Sealer   *seal.Sealer
	Pacer    *backup.Pacer
	Lookup   config.Lookup
	// Ready fails while this node is drained, or its disk is full.
	Ready func() error
	// Verified is told of each good backup.
	Verified func(ctx context.Context, location string, b admin.Backup) error
	Now      func() time.Time
	Logger   *slog.Logger
	// Offsite is set on an off-site replica, whose Store is a LocalStore. It has its own target, and
	// restores no mail. Verified is not called.
	Offsite bool
	// Directories are those within which a remote administrator may choose a target. It may be empty.
	Directories []string
	// Collections restores calendars and contacts. It may be nil.
	Collections backup.Collections
}

// Service is one node's part in the jobs.
type Service struct {
	cfg     Config
	watcher *watcher
	status  Status // nil: there is none to keep up to date

	// Of Run: the memo's revision, and since when it has been that.
	seen      uint64
	seenSince time.Time
}

// New makes a Service, which does no job before Run.
func New(c Config) *Service {
	return &Service{cfg: c, watcher: &watcher{readingOthers: make(chan struct{}, 1), wake: make(chan struct{}, 1)}}
}

const (
	lookEvery  = time.Second
	renewEvery = 10 * time.Second
	claimLasts = time.Minute
	// othersFirst is how long a node that cannot do a job leaves it to the others, before it takes it to say why it fails.
	othersFirst = 20 * time.Second
	// maxClaims ends a job that its nodes keep dying of.
	maxClaims = 5
)

var (
	errCancelled = i18n.Errorf(nil, "backup.cancelled", "the job was cancelled")
	errNotOurs   = errors.New("the job was cancelled or taken over by another node")
	errOffsite   = i18n.Errorf(store.ErrInvalid, "backup.replica-restore", "a replica cannot restore mail: run this command on a store node")
	errNoTarget  = i18n.Errorf(store.ErrNotFound, "backup.no-target",
		"no backup target is configured; set one with: quorumail backup target LOCATION")
)

// Failure says why the last backup failed, or what damage was found since; "" if all is well.
func (s *Service) Failure() string {
	r, err := s.local()
	if err != nil {
		return err.Error()
	}
	return r.failure()
}

func (s *Service) scratch() string { return filepath.Join(s.cfg.DataDir, "backup-scratch") }

// Run does jobs and watches the backups until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { s.watch(ctx) })
	s.dropScratch()
	task.Every(ctx, lookEvery, func(ctx context.Context) {
		if err := s.look(ctx); err != nil {
			s.cfg.Logger.Debug("failed to check for backup jobs", "pkg", "jobs", "err", err)
		}
	})
	return nil
}

func (s *Service) dropScratch() {
	if err := os.RemoveAll(s.scratch()); err != nil {
		s.cfg.Logger.Warn("failed to remove the temporary backup directory", "pkg", "jobs", "err", err)
	}
}

func (s *Service) look(ctx context.Context) error {
	r, err := s.local()
	if err != nil {
		return err
	}
	refused := s.refuseWitness()
	if tracker, ok := s.cfg.Source.(changeTracker); ok {
		tracker.TrackChanges(r.Target.Location != "" && !errors.Is(refused, store.ErrConflict), r.Copied)
	}
	if refused != nil {
		return refused
	}
	if r.revision != s.seen {
		s.seen, s.seenSince = r.revision, time.Now()
	}
	if r.Job == nil {
		return s.beginIfDue(ctx, r)
	}
	if time.Since(s.seenSince) < s.patience(r.Job) {
		return nil
	}
	r.Job.Worker, r.Job.Node = s.cfg.ID, s.cfg.Name
	r.Job.Claims++
	if err := s.save(ctx, r); err != nil {
		return err
	}
	return (&run{Service: s, job: *r.Job, owner: r.owner(), recorded: r.Backups}).complete(ctx)
}

func (s *Service) beginIfDue(ctx context.Context, r *record) error {
	now := s.cfg.Now()
	if r.Covered.After(now.Add(24 * time.Hour)) { // a clock that was far ahead must not put off all backups
		r.Covered = time.Unix(0, 0)
	}
	if due := r.next(s.cfg.Lookup); due.IsZero() || now.Before(due) {
		return nil
	}
	if err := r.begin(admin.JobBackup, admin.RestoreRequest{}, r.Target, now); err != nil {
		return err
	}
	return s.save(ctx, r)
}

// patience is how long the memo must stand still before this node claims its job.
func (s *Service) patience(j *job) time.Duration {
	var d time.Duration
	switch j.Worker {
	case s.cfg.ID: // it was meant for this node, or is from before a restart
		return 0
	case "":
	default:
		d = claimLasts
	}
	if !repository.IsAt(j.Place.Location) || j.Place.Sealed != nil && !s.cfg.Sealer.HasKey() {
		d += othersFirst
	} else if s.cfg.Ready() != nil {
		d += othersFirst / 2 // still before those that are sure to fail
	}
	return d
}

func (s *Service) retention() repository.Retention {
	l := s.cfg.Lookup
	return repository.Retention{Last: config.BackupKeep.From(l), Weekly: config.BackupKeepWeekly.From(l), Monthly: config.BackupKeepMonthly.From(l),
		Zone: config.SiteTimeZone.From(l)}
}
