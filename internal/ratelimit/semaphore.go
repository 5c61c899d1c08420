package ratelimit

import (
	"context"
	"errors"
	"sync"
)

// ErrQueueFull says that too many callers are already waiting for the same key.
var ErrQueueFull = errors.New("too many requests are waiting")

// Semaphore limits concurrent work for each key, such as an account. Waiters go in order of arrival.
type Semaphore[K comparable] struct {
	atOnce, waiting int

	mu     sync.Mutex
	queues map[K]*queue // guarded by mu
}

type queue struct {
	running chan struct{}
	length  int // callers that run or wait; guarded by Semaphore.mu
}

// NewSemaphore lets atOnce callers run for each key, and at most waiting more wait.
func NewSemaphore[K comparable](atOnce, waiting int) *Semaphore[K] {
	return &Semaphore[K]{atOnce: atOnce, waiting: waiting, queues: map[K]*queue{}}
}

// Acquire waits until the caller may run. Its error is ErrQueueFull or that of ctx.
func (s *Semaphore[K]) Acquire(ctx context.Context, key K) (release func(), err error) {
	q := s.join(key)
	if q == nil {
		return nil, ErrQueueFull
	}
	select {
	case q.running <- struct{}{}:
		return func() { <-q.running; s.leave(key, q) }, nil
	case <-ctx.Done():
		s.leave(key, q)
		return nil, ctx.Err()
	}
}

// join returns nil if the key's queue is full.
func (s *Semaphore[K]) join(key K) *queue {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.queues[key]
	if q == nil {
		q = &queue{running: make(chan struct{}, s.atOnce)}
		s.queues[key] = q
	}
	if q.length-s.atOnce == s.waiting {
		return nil
	}
	q.length++
	return q
}

func (s *Semaphore[K]) leave(key K, q *queue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.length--; q.length == 0 {
		delete(s.queues, key)
	}
}
