package ui_test

import (
	"flag"
	"strconv"
	"sync"
	"testing"
)

// schedule tracks the tests that run in parallel, so that they can share one leader kill.
var schedule = newScheduler()

type scheduler struct {
	mu      sync.Mutex
	changed *sync.Cond

	limit    int  // of running
	queued   int  // parallel tests that have not started yet
	running  int  // parallel tests that have started, including those that wait
	waiting  int  // tests in meet
	meetings int  // that have ended
	closed   bool // a failover is being prepared, so no further test may start
}

func newScheduler() *scheduler {
	s := &scheduler{}
	s.changed = sync.NewCond(&s.mu)
	return s
}

// raiseLimit doubles -test.parallel, because on average half of the running tests wait for a kill.
func (s *scheduler) raiseLimit() error {
	flag.Parse()
	limit := flag.Lookup("test.parallel").Value.(flag.Getter)
	s.limit = 2 * limit.Get().(int)
	return limit.Set(strconv.Itoa(s.limit))
}

// parallel is t.Parallel for a test that uses the cluster.
func parallel(t *testing.T) {
	s := schedule
	s.update(func() { s.queued++ })
	t.Parallel()
	s.update(func() {
		for s.closed {
			s.changed.Wait()
		}
		s.queued--
		s.running++
	})
	t.Cleanup(func() {
		s.update(func() {
			s.running--
			s.closed = s.closed && s.running > 0
		})
	})
}

func (s *scheduler) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.changed.Broadcast()
}

// meet waits until every running test has called it and no further test can start. One of the
// callers then runs do, before the others continue. No test starts until a last meeting has ended.
func (s *scheduler) meet(last bool, do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting++
	for meeting := s.meetings; meeting == s.meetings; s.changed.Wait() {
		if s.everyoneWaits() {
			s.meetings++
			s.waiting, s.closed = 0, !last && s.running > 0
			s.changed.Broadcast()
			do()
			return
		}
	}
}

func (s *scheduler) everyoneWaits() bool {
	if s.running == 0 { // the caller runs alone
		return true
	}
	return s.waiting == s.running && (s.closed || s.queued == 0 || s.running >= s.limit)
}
