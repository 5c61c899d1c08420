package learn

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Store is this node's copy of the state.
type Store interface {
	View() *state.View
	Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error)
	OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error)
}

// Site is a score.Site out of the replicated state. It may be used by many at once.
type Site struct {
	store    Store
	bodyWait bodywait.Budget

	teaching     sync.Mutex
	waitingSince map[string]time.Time // by learner: since when its next example is unavailable; guarded by teaching

	reading sync.Mutex // one readExamples at a time, so that none puts back an older state

	training    sync.Mutex
	trainedHead uint64
	restUntil   time.Time

	mu      sync.RWMutex
	learned examples        // replaced, never changed
	models  [2]trainedModel // by language

	peopleMu    sync.Mutex
	people      *score.People
	peopleUntil time.Time

	unsavedMu sync.Mutex
	unsaved   map[correspondent]bool
}

var _ score.Site = (*Site)(nil)

// New makes a Site. Its classifier knows nothing before Follow.
func New(s Store) *Site {
	return &Site{store: s, people: score.NewPeople(nil, nil), unsaved: map[correspondent]bool{}, waitingSince: map[string]time.Time{}}
}

// stepTime bounds one command, and one message's reading or teaching.
const stepTime = 30 * time.Second

func (s *Site) change(ctx context.Context, changes ...record.Change) error {
	return record.CommitWithin(ctx, stepTime, s.store, changes...)
}

// open reads a stored message; store.ErrNotFound when it is gone.
func (s *Site) open(ctx context.Context, email uint64) (io.ReadCloser, error) {
	v := s.store.View()
	e, err := v.Email(store.EmailID(email))
	v.Close()
	if err != nil {
		return nil, err
	}
	return bodywait.Open(ctx, &s.bodyWait, s.store.OpenBody, store.BodyID(e.BodyId))
}

// People implements score.Site. They are read again after a second, and less often where there are thousands.
func (s *Site) People() *score.People {
	s.peopleMu.Lock()
	defer s.peopleMu.Unlock()
	if time.Now().After(s.peopleUntil) {
		domains, names, err := s.readPeople()
		if err == nil { // else those of before will do
			s.people = score.NewPeople(domains, names)
		}
		s.peopleUntil = time.Now().Add(time.Second + time.Duration(len(names))*5*time.Millisecond)
	}
	return s.people
}

func (s *Site) readPeople() (domains, names []string, err error) {
	v := s.store.View()
	defer v.Close()
	records, err := v.Domains()
	if err != nil {
		return nil, nil, err
	}
	for _, d := range records {
		domains = append(domains, d.Name)
	}
	err = v.Accounts(0, func(a *storepb.Account) bool {
		names = append(names, a.DisplayName)
		return true
	})
	return domains, names, err
}
