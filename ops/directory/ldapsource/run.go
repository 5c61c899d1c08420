package ldapsource

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
)

// probeInterval is how often servers that failed are tried again. Logins do not wait for them meanwhile.
const probeInterval = 3 * time.Second

// Run syncs the directories while this node leads, and looks for failed servers, until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	defer s.closeAllBut(nil)
	var wg sync.WaitGroup
	defer wg.Wait()
	known := map[string]*chores{}
	for task.Tick(ctx, time.Second) {
		list, err := s.records()
		if err != nil {
			s.log.Error("failed to read the LDAP directory configuration", "err", err)
			continue
		}
		s.closeAllBut(list)
		before := known
		known = map[string]*chores{}
		for _, r := range list {
			if known[r.name] = before[r.name]; known[r.name] == nil {
				known[r.name] = &chores{sync: chore{last: time.Now()}} // whoever adds a directory syncs it
			}
			s.tend(ctx, &wg, r, known[r.name])
		}
	}
	return nil
}

// chores are what is done for one directory.
type chores struct{ sync, probe chore }

// chore is done now and then, never twice at once.
type chore struct {
	last time.Time // when it was started
	busy atomic.Bool
}

func (c *chore) startIfDue(wg *sync.WaitGroup, interval time.Duration, do func()) {
	if time.Since(c.last) < interval || !c.busy.CompareAndSwap(false, true) {
		return
	}
	c.last = time.Now()
	wg.Go(func() {
		defer c.busy.Store(false)
		do()
	})
}

func (s *Service) tend(ctx context.Context, wg *sync.WaitGroup, r record, c *chores) {
	interval := time.Minute // for a directory that cannot be opened, whose sync tells why
	if src, err := s.source(r.name); err == nil {
		interval = src.interval
		if some, _ := src.client.Failing(); some {
			c.probe.startIfDue(wg, probeInterval, func() { src.client.Probe(ctx) })
		}
	}
	if s.cfg.Leads() {
		c.sync.startIfDue(wg, interval, func() { s.syncOrRemove(ctx, r) })
	}
}

// syncOrRemove syncs a directory or finishes its removal, and stops if this node loses leadership.
func (s *Service) syncOrRemove(ctx context.Context, r record) {
	err := task.WhileLeader(ctx, s.cfg.Leads, func(ctx context.Context) error {
		if r.Removing {
			return s.Remove(ctx, r.name)
		}
		_, err := s.Sync(ctx, admin.SyncRequest{Name: r.name})
		return err
	})
	if _, noted := errors.AsType[unreadable](err); err != nil && !noted {
		s.log.Warn("failed to sync an LDAP directory", "directory", r.name, "err", err)
	}
}
