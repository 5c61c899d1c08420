package webhook

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/web/public"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

// storeTimeout bounds a command or a read barrier.
const storeTimeout = 10 * time.Second

// Service sends events and answers the admin methods. All fields are required.
type Service struct {
	Store    record.Store
	Sealer   *seal.Sealer
	Dialer   public.Dialer
	IsLeader func() bool
	Now      func() time.Time
	Logger   *slog.Logger
}

// Run sends events whenever this node is the leader, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	task.OnLeader(ctx, time.Second, s.IsLeader, s.runWorkers, func(err error) {
		s.Logger.Warn("failed to read the webhooks", "pkg", "webhook", "err", err)
	})
	return nil
}

// runWorkers starts a worker for each webhook, and returns when there is no webhook left.
func (s *Service) runWorkers(ctx context.Context) error {
	var workers sync.WaitGroup
	defer workers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var newest uint64 // ids ascend
	for {
		hooks, err := s.webhooks()
		if err != nil || len(hooks) == 0 {
			return err
		}
		for _, h := range hooks {
			if h.Id <= newest {
				continue
			}
			// A new leader may not have applied its predecessor's last outcomes, or a removal.
			if err := record.BarrierWithin(ctx, storeTimeout, s.Store); err != nil {
				return err
			}
			newest = h.Id
			workers.Go(func() { (&worker{Service: s, id: h.Id}).run(ctx) })
		}
		if !task.Tick(ctx, time.Second) {
			return nil
		}
	}
}

// webhooks reads this node's copy.
func (s *Service) webhooks() ([]*storepb.Webhook, error) {
	v := s.Store.View()
	defer v.Close()
	return v.Webhooks()
}

func (s *Service) propose(ctx context.Context, command *storepb.Command) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	_, err := s.Store.Propose(ctx, func(c *storepb.Command) { c.Op = command.Op })
	return err
}
