package drill

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// Config connects a Service to its node. All fields are required.
type Config struct {
	ID     cluster.ServerID // of this node
	Boot   uint64           // changes with each start of this node
	Store  record.Store
	Lookup config.Lookup
	Call   func(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error)
	// Leader returns the leader as this node knows it, or "".
	Leader func() cluster.ServerID
	// Ready returns an error while this node does not serve clients.
	Ready func() error
	// Survey and Maintenance describe the cluster at this moment.
	Survey      func(context.Context) health.Report
	Maintenance func(context.Context, admin.Empty) (admin.Nodes, error)
	// BackupBusy reports whether a backup job is waiting or running.
	BackupBusy func() bool
	// Sample compares up to n messages of the newest backup with the live data. It returns
	// store.ErrUnavailable if this node cannot reach the backup target.
	Sample func(ctx context.Context, n int) (health.DrillSample, error)
	// Send delivers a message from and to address through this node's SMTP port, as function Send does.
	Send func(ctx context.Context, address string, message []byte) error
	// OpenBody reads this node's own copy of a body, and never another node's.
	OpenBody func(context.Context, store.BodyID) (io.ReadCloser, error)
	// PrepareCrash returns a function that ends this process abruptly, and the name of its method.
	// It returns an error if the node would not start again.
	PrepareCrash func(context.Context) (method string, crash func(), err error)
	Now          func() time.Time
	Logger       *slog.Logger
}

// Service is one node's part in the drills.
type Service struct {
	cfg     Config
	wake    chan struct{}
	crashes chan func()
	current atomic.Pointer[run] // the drill that this node coordinates

	// The drill that another node coordinates, and when that node last confirmed it. Owned by watch.
	watched   string
	confirmed time.Time
}

const (
	lookEvery = time.Second
	// askTimeout bounds a call to another node, or a write to the record.
	askTimeout = 10 * time.Second
	// coordinatorTimeout is how long a coordinator may be silent before its drill is closed.
	coordinatorTimeout = 10 * time.Second
	// replyTime lets the answer to a kill request leave before the process ends.
	replyTime = 50 * time.Millisecond
)

// New returns a Service, which starts no drill before Run.
func New(cfg Config) *Service {
	cfg.Logger = cfg.Logger.With("pkg", "drill")
	return &Service{cfg: cfg, wake: make(chan struct{}, 1), crashes: make(chan func(), 1)}
}

// Run takes part in drills until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		task.OnLeader(ctx, lookEvery, s.isLeader, s.startIfDue, func(err error) {
			s.cfg.Logger.Debug("failed to check the drill schedule", "err", err)
		})
	})
	wg.Go(func() { s.crashOnRequest(ctx) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.wake:
		case <-time.After(task.Aligned(lookEvery)):
		}
		if err := s.look(ctx); err != nil {
			s.cfg.Logger.Debug("failed to check for a running drill", "err", err)
		}
	}
}

func (s *Service) isLeader() bool { return s.cfg.Leader() == s.cfg.ID }

func (s *Service) crashOnRequest(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case crash := <-s.crashes:
			if task.Sleep(ctx, replyTime) {
				crash()
			}
		}
	}
}

// look runs a drill that is meant for this node, and cleans up after one that nobody runs.
func (s *Service) look(ctx context.Context) error {
	now, err := s.local()
	switch job := now.Job; {
	case err != nil:
		return err
	case job == nil:
		return s.removeAccount(ctx, now.account)
	case job.CoordinatorID == s.cfg.ID && job.Phase == health.DrillStarting && s.cfg.Now().Sub(job.Began) < time.Minute:
		s.coordinate(ctx, *job)
		return nil
	default:
		return s.watch(ctx, *job)
	}
}

// watch closes a drill whose coordinator has died or restarted.
func (s *Service) watch(ctx context.Context, j job) error {
	if _, err := ask[empty](ctx, s, j.CoordinatorID, methodRunning, request{Drill: j.ID}); err == nil || s.watched != j.ID {
		s.watched, s.confirmed = j.ID, time.Now()
	}
	if time.Since(s.confirmed) < coordinatorTimeout {
		return nil
	}
	j.Result = health.DrillInterrupted
	j.Reason = health.NewText(i18n.New("drill.coordinator-lost", "its coordinator %s stopped during the drill", j.Coordinator))
	return s.finish(ctx, j.Drill)
}
