package learn

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// perCall bounds what one call of Learn or Teach does, so that mail comes first.
	perCall = 25
	// maxListed bounds the waiting lessons that are looked at.
	maxListed = 10_000
)

var storedLessons = record.Strings(state.LessonMemo, 0)

// lesson is an account's word on a message.
type lesson struct {
	account, email uint64
	class          bayes.Class
	revision       uint64
}

// lessons lists those that wait, in the order in which they were given.
func (s *Site) lessons() (list []lesson, err error) {
	v := s.store.View()
	defer v.Close()
	err = v.EachMemo(0, state.LessonMemo, nil, func(key []byte, m *storepb.Memo) bool {
		list = append(list, lesson{binary.BigEndian.Uint64(key), binary.BigEndian.Uint64(key[8:]), bayes.Class(m.Value[0]), m.Revision})
		return len(list) < maxListed
	})
	slices.SortStableFunc(list, func(a, b lesson) int { return cmp.Compare(a.revision, b.revision) })
	return list, err
}

// Waiting is how many lessons are not learned yet.
func (s *Site) Waiting() (int, error) {
	list, err := s.lessons()
	return len(list), err
}

// Learn works some lessons off. It is the leader's to call; two nodes at once would only waste work.
func (s *Site) Learn(ctx context.Context) error {
	list, failed := s.lessons()
	for done := 0; len(list) > 0 && done < perCall && ctx.Err() == nil; list = list[1:] {
		changes, err := s.changesOf(ctx, list[0])
		if err != nil { // it waits for its message to be repaired, and holds no other up
			failed = fmt.Errorf("train on message %d: %w", list[0].email, err)
			continue
		}
		if err := s.change(ctx, changes...); err != nil && !errors.Is(err, store.ErrConflict) {
			if failed = fmt.Errorf("store the spam training data: %w", err); store.IsOutage(err) {
				break
			}
			continue
		}
		done++
	}
	return failed
}

// changesOf end a lesson and put its example in its place.
func (s *Site) changesOf(ctx context.Context, l lesson) ([]record.Change, error) {
	if err := s.Follow(); err != nil {
		return nil, err
	}
	all := s.examples()
	changes := []record.Change{all.unchanged(), storedLessons.Delete(record.Site, string(state.Lesson(l.account, l.email, false).Key)).IfRevision(l.revision)}
	sample, err := s.sample(ctx, l.email)
	if err != nil {
		return nil, err
	}
	if sample != nil && l.class == bayes.Spam {
		changes = append(changes, s.forgetCorrespondent(store.AccountID(l.account), sample.From())...)
	}
	e := exampleOf(l, all.byEmail[l.email], sample)
	if e == nil {
		return changes, nil
	}
	if old := all.displacedBy(e); old != nil {
		changes = append(changes, old.removal())
	}
	return append(changes, storedExamples.Put(record.Site, string(state.ExampleKey(l.email)), string(e.marshal()))), nil
}

// exampleOf is nil when there is nothing to learn: it is known, or the message is gone.
func exampleOf(l lesson, before *example, sample *score.Sample) *example {
	switch {
	case before != nil && before.class != l.class:
		return &example{l, before.Document}
	case before == nil && sample != nil:
		return &example{l, sample.Document()}
	}
	return nil
}

// sample is nil when the message is gone. Its lesson is replicated: a panic at its bytes would end one leader after the other.
func (s *Site) sample(ctx context.Context, email uint64) (sample *score.Sample, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic while reading the message: %v", p)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, stepTime)
	defer cancel()
	sample, err = score.Read(func() (io.ReadCloser, error) { return s.open(ctx, email) })
	return sample, store.IgnoreNotFound(err)
}

// AddLessons leaves lessons for the newest messages of a mailbox, as if they had been moved, and tells how many.
func (s *Site) AddLessons(ctx context.Context, account store.AccountID, mailbox store.MailboxID, spam bool) (int, error) {
	var newest []uint64
	v := s.store.View()
	err := v.Entries(account, mailbox, 1, func(_ store.UID, e *storepb.Entry) bool {
		newest = append(newest[max(0, len(newest)+1-state.MaxLessons):], e.Email)
		return true
	})
	v.Close()
	if err != nil || len(newest) == 0 {
		return 0, err
	}
	slices.Sort(newest)
	var changes []record.Change
	for _, email := range slices.Compact(newest) {
		changes = append(changes, record.FromMemo(state.Lesson(uint64(account), email, spam)))
	}
	return len(changes), s.change(ctx, changes...)
}
