package listadmin

import (
	"context"
	"errors"
	"testing"

	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// dyingStore commits a number of commands, and no more.
type dyingStore struct {
	*lettertest.Site
	left int
}

func (s *dyingStore) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	if s.left--; s.left < 0 {
		return nil, store.ErrUnknownOutcome
	}
	return s.Site.Propose(ctx, fill)
}

func TestInterruptedAddIsFinishedByItsRetry(t *testing.T) {
	for commands := 1; ; commands++ {
		s, request := newSite(t), withArchive(an, binh)
		dying := &dyingStore{s.Site, commands}
		first := &Service{Store: dying, Directory: must(directory.New(directory.Config{Store: dying}))}
		_, _ = first.add(s.ctx, request) // the client does not get the answer
		got, err := s.add(s.ctx, request)
		if dying.left >= 0 {
			if !errors.Is(err, store.ErrExists) {
				t.Errorf("the retry of a complete request: %v", err)
			}
			return
		}
		if err != nil || got.DirectMembers != 2 || got.Archive != archive+"/Posts" {
			t.Errorf("after %d commands, the retry returns %+v, %v", commands, got, err)
		}
	}
}
