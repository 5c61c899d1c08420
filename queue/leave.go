package queue

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/internal/task"
)

// Leave ends this node's work on queues, but for what waits for an answer. It begins nothing new and gives what is under way half of the time that ctx has;
// then it cuts messages that no other system has whole, which costs nothing: who gets the entry begins anew. All that waits goes to the
// others. Without others it stays. AwaitAnswers comes next.
func (m *Manager) Leave(ctx context.Context) error {
	m.leaving.Store(true)
	patience := m.cfg.Finish
	if until, ok := ctx.Deadline(); ok {
		patience = time.Until(until) / 2
	}
	began := time.Now()
	for m.running.Load() > m.awaited.Load() && time.Since(began) < patience && task.Sleep(ctx, 20*time.Millisecond) {
	}
	task.Wake(m.cancelUnsent)
	return m.giveAway(ctx, true)
}

// AwaitAnswers waits for the answers to what was sent to its end, until ctx ends: a message that another system takes must not be sent to it again, and
// nobody else can hear that. Then what came of it is written, within Config.Finish, and what is left goes to the others. It returns how many
// transactions stayed without an answer. Leave must have been called.
func (m *Manager) AwaitAnswers(ctx context.Context) (unanswered int, err error) {
	for m.awaited.Load() > 0 && task.Sleep(ctx, 20*time.Millisecond) {
	}
	unanswered = int(m.awaited.Load())
	task.Wake(m.cancelAnswers)
	writing, cancel := context.WithTimeout(context.WithoutCancel(ctx), m.cfg.Finish)
	defer cancel()
	for m.running.Load() > 0 && task.Sleep(writing, 20*time.Millisecond) {
	}
	return unanswered, m.giveAway(writing, false)
}

// Unanswered is how many transactions wait for the answer of another system.
func (m *Manager) Unanswered() int { return int(m.awaited.Load()) }

// giveAway gives this node's entries to the others; idle: but for those that have an attempt under way.
func (m *Manager) giveAway(ctx context.Context, idle bool) error {
	if !m.owns(m.cfg.Self, idle) {
		return nil
	}
	to := workers(m.standings(ctx), m.cfg.Self)
	if len(to) == 0 {
		return nil
	}
	n, err := m.handOver(ctx, m.cfg.Self, to, idle)
	if n > 0 {
		m.cfg.Logger.Info("reassigned this node's queue to other nodes", "entries", n)
	}
	return err
}
