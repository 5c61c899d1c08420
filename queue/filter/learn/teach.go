package learn

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"time"

	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/record"
)

// Learner is another program that learns from messages. It must know a message that it is shown again, as rspamd and spamd do: after a crash the last
// ones are repeated.
type Learner func(ctx context.Context, spam bool, message []byte) error

const (
	dayMs = 24 * 3600 * 1000
	// maxTaughtBytes bounds what a learner is shown of a message.
	maxTaughtBytes = 512 << 10
	// maxBodyWait is how long a learner waits for an unavailable example, which may be lost for good.
	maxBodyWait = 24 * time.Hour
)

// cursors holds, by a learner's name, the revision of the last example that it was shown.
var cursors = record.Declare[uint64]("spam-cursor", record.OfSite, record.Transient).Expiring(400*24*time.Hour).Encoded(
	func(revision uint64) ([]byte, error) { return binary.BigEndian.AppendUint64(nil, revision), nil },
	func(raw []byte) (uint64, error) {
		if len(raw) != 8 {
			return 0, nil // start again
		}
		return binary.BigEndian.Uint64(raw), nil
	})

// Teach shows a learner some of the examples that it has not seen. One that was away, or is new, gets all that are still there.
func (s *Site) Teach(ctx context.Context, name string, learner Learner) error {
	cursor, err := cursors.Local(s.store, record.Site, name)
	if err != nil {
		return err
	}
	unseen := s.examples().oldestFirst(func(e *example) bool { return e.revision > cursor.Value && e.source.hasMessage() })
	done := 0
	for i := range unseen {
		if err = s.showFirst(ctx, name, learner, unseen[i:]); err != nil {
			break
		}
		// The examples of one command share a revision, so the cursor cannot stop among them.
		if i+1 == len(unseen) || unseen[i+1].revision != unseen[i].revision {
			if done = i + 1; done >= perCall {
				break
			}
		}
	}
	if done == 0 {
		return err
	}
	return errors.Join(err, s.change(ctx, cursors.Put(record.Site, name, unseen[done-1].revision)))
}

// showFirst fails only if the learner does not take the newest example either. Otherwise the fault is that one message's, which must not block the rest.
// An unavailable body is waited for first: the newest example is local, and says nothing about it.
func (s *Site) showFirst(ctx context.Context, name string, learner Learner, unseen []*example) error {
	err := store.IgnoreNotFound(s.show(ctx, learner, unseen[0]))
	if s.waitsForBody(name, err) {
		return err
	}
	if err == nil || len(unseen) == 1 || s.show(ctx, learner, unseen[len(unseen)-1]) != nil {
		return err
	}
	_ = s.show(ctx, learner, unseen[0]) // its last chance: the learner may have come back just now
	return nil
}

// waitsForBody reports whether a learner should wait for the example that failed with err.
func (s *Site) waitsForBody(name string, err error) bool {
	s.teaching.Lock()
	defer s.teaching.Unlock()
	if !errors.Is(err, bodywait.ErrUnavailable) {
		delete(s.waitingSince, name)
		return false
	}
	if s.waitingSince[name].IsZero() {
		s.waitingSince[name] = time.Now()
	}
	return time.Since(s.waitingSince[name]) < maxBodyWait
}

func (s *Site) show(ctx context.Context, learner Learner, e *example) error {
	ctx, cancel := context.WithTimeout(ctx, stepTime)
	defer cancel()
	r, err := s.open(ctx, e.email)
	if err != nil {
		return err
	}
	defer r.Close()
	message, err := io.ReadAll(io.LimitReader(r, maxTaughtBytes))
	if err != nil {
		return err
	}
	return learner(ctx, e.class == bayes.Spam, message)
}
