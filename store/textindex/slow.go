package textindex

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/quorumail/quorumail/store"
)

const (
	maxExtractions = 2 // at a time
	// extractionWait is how long Run waits for the documents of one account in one round. Then the
	// block ends, and the extraction goes on while other accounts are indexed.
	extractionWait = time.Second
	// slowFactor times the duration of a slow extraction is how long its account counts as slow.
	slowFactor = 10
)

// errExtracting says that a message must wait for an extraction in the background.
var errExtracting = errors.New("textindex: documents are being extracted")

// extractions keeps the documents of one account from delaying the others. Only Run uses it.
type extractions struct {
	running    sync.WaitGroup
	background map[store.BodyID]*extraction      // for which Run stopped waiting
	waited     map[store.AccountID]time.Duration // in this round
}

// extraction is that of one message's documents.
type extraction struct {
	account store.AccountID
	done    chan struct{} // closed when the other fields are set
	err     error
	slowTo  time.Time // its account is slow until then
}

func (e *extraction) finished() bool {
	select {
	case <-e.done:
		return true
	default:
		return false
	}
}

// admit returns nil if an extraction may begin. A slow account only begins one while no other is
// running, which leaves room for all other accounts.
func (s *extractions) admit(account store.AccountID, id store.BodyID) error {
	if e := s.background[id]; e != nil {
		if !e.finished() {
			return errExtracting
		}
		if err := e.err; err != nil {
			e.err = nil // the next attempt extracts again
			return err
		}
	}
	maps.DeleteFunc(s.background, func(_ store.BodyID, e *extraction) bool { return e.finished() && time.Now().After(e.slowTo) })
	running, limit := 0, maxExtractions
	for _, e := range s.background {
		if !e.finished() {
			running++
		}
		if e.account == account {
			limit = 1
		}
	}
	if running >= limit || s.waited[account] >= extractionWait {
		return errExtracting
	}
	return nil
}

// awaitTexts returns the texts of a message's documents, or errExtracting. An extraction that goes
// on in the background takes over the message's body, and leaves its result in the cache.
func (r *reader) awaitTexts(ctx context.Context, m *message) ([]string, error) {
	if texts, known := r.attachments.known(m.id, m.structure); known {
		return texts, nil
	}
	s := &r.extractions
	if err := s.admit(r.account, m.id); err != nil {
		return nil, err
	}
	var texts []string
	e, began := &extraction{account: r.account, done: make(chan struct{})}, time.Now()
	s.running.Go(func() {
		defer close(e.done)
		texts, e.err = r.attachments.texts(ctx, m.id, m.structure, m.content)
		e.slowTo = time.Now().Add(slowFactor * time.Since(began))
	})
	defer func() { s.waited[r.account] += time.Since(began) }()
	select {
	case <-e.done:
		return texts, e.err
	case <-time.After(extractionWait - s.waited[r.account]):
	}
	body := m.body
	m.body, r.excerpts, s.background[m.id] = nil, new(excerpts), e
	s.running.Go(func() { <-e.done; body.Close() })
	return nil, errExtracting
}
