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

var storedLessons = record.DeclareStrings(state.LessonMemo, record.OfSite, record.Transient)

// lesson is an account's word on a message.
type lesson struct {
	account, email uint64
	class          bayes.Class
	revision       uint64
	source         Source
}

// parsedLesson is a lesson with its message. The sample is nil if the message no longer exists.
type parsedLesson struct {
	lesson
	sample *score.Sample
}

// lessons lists those that wait, in the order in which they were given.
func (s *Site) lessons() (list []lesson, err error) {
	v := s.store.View()
	defer v.Close()
	err = v.EachMemo(0, state.LessonMemo, nil, func(key []byte, m *storepb.Memo) bool {
		list = append(list, lesson{binary.BigEndian.Uint64(key), binary.BigEndian.Uint64(key[8:]), bayes.Class(m.Value[0]), m.Revision, Reported})
		return len(list) < maxListed
	})
	slices.SortStableFunc(list, func(a, b lesson) int { return cmp.Compare(a.revision, b.revision) })
	return list, err
}

// Waiting is how many lessons are not learned yet.
func (s *Site) Waiting() (int, error) {
	list, err := s.lessons()
	v := s.store.View()
	defer v.Close()
	queued, err2 := waitingInFolders(v)
	return len(list) + queued, cmp.Or(err, err2)
}

// Learn works some lessons off. It is the leader's to call; two nodes at once would only waste work.
func (s *Site) Learn(ctx context.Context) error {
	return errors.Join(s.learnReports(ctx), s.learnFolders(ctx))
}

// learnReports commits each report separately, because two reports may change the same record.
func (s *Site) learnReports(ctx context.Context) error {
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
	sample, err := s.sample(ctx, l.email)
	if err != nil {
		return nil, err
	}
	parsed := parsedLesson{l, sample}
	examples, err := s.exampleChanges([]parsedLesson{parsed})
	if err != nil {
		return nil, err
	}
	effects, err := s.reportEffects(parsed)
	done := storedLessons.Delete(record.Site, string(state.Lesson(l.account, l.email, false).Key)).IfRevision(l.revision)
	return slices.Concat(examples, effects, []record.Change{done}), err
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
