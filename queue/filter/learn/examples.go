package learn

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// MaxExamples bounds the examples of each language and class. All four kinds together fit into one command, which Forget needs.
	MaxExamples = 900

	exampleFormat    = 1
	exampleHeadBytes = 11
)

var (
	storedExamples = record.Strings(state.ExampleMemo, 0)
	// heads has one empty record that changes with any example, so one read detects a change.
	heads = record.Strings("spam-head", 0)
)

// example is a message that was learned.
type example struct {
	lesson // with the revision of the example's own memo
	bayes.Document
}

// examples are all, as of a revision of the head.
type examples struct {
	head    uint64
	byEmail map[uint64]*example
}

func (e *example) marshal() []byte {
	b := binary.BigEndian.AppendUint64([]byte{exampleFormat, byte(e.class), byte(e.Language)}, e.account)
	for _, t := range e.Tokens {
		b = binary.BigEndian.AppendUint32(b, t)
	}
	return b
}

// unmarshalExample is nil for one of a later program.
func unmarshalExample(email uint64, m *storepb.Memo) *example {
	b := m.Value
	if len(b) < exampleHeadBytes || b[0] != exampleFormat || bayes.Class(b[1]) > bayes.Spam || bayes.Language(b[2]) > bayes.Vietnamese {
		return nil
	}
	e := &example{lesson{account: binary.BigEndian.Uint64(b[3:]), email: email, class: bayes.Class(b[1]), revision: m.Revision},
		bayes.Document{Language: bayes.Language(b[2]), Tokens: make([]uint32, (len(b)-exampleHeadBytes)/4)}}
	for i := range e.Tokens {
		e.Tokens[i] = binary.BigEndian.Uint32(b[exampleHeadBytes+4*i:])
	}
	return e
}

// oldestFirst lists those that are wanted.
func (all examples) oldestFirst(wanted func(*example) bool) (list []*example) {
	for _, e := range all.byEmail {
		if wanted(e) {
			list = append(list, e)
		}
	}
	slices.SortFunc(list, func(a, b *example) int { return cmp.Compare(a.revision, b.revision) })
	return list
}

// displacedBy is the example that has to make room for another, or nil: the oldest of whoever has taught most, so that nobody crowds the others out.
func (all examples) displacedBy(next *example) *example {
	alike := all.oldestFirst(func(e *example) bool { return e.class == next.class && e.Language == next.Language })
	if len(alike) < MaxExamples {
		return nil
	}
	taught := map[uint64]int{}
	for _, e := range alike {
		taught[e.account]++
	}
	return slices.MaxFunc(alike, func(a, b *example) int { return taught[a.account] - taught[b.account] })
}

// unchanged goes with every change of examples: it is refused if they are not these any more.
func (all examples) unchanged() record.Change {
	return heads.Put(record.Site, "", "").IfRevision(all.head)
}

func (e *example) removal() record.Change {
	return storedExamples.Delete(record.Site, string(state.ExampleKey(e.email)))
}

func (s *Site) examples() examples {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.learned
}

// Follow brings the Bayes filter up to this node's copy of the state.
func (s *Site) Follow() error {
	s.following.Lock()
	defer s.following.Unlock()
	old := s.examples()
	now, err := s.readExamples(old)
	if err != nil {
		return fmt.Errorf("read the spam training data: %w", err)
	}
	if now.head == old.head {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for email, e := range old.byEmail {
		if now.byEmail[email] != e {
			s.model.Remove(e.Document, e.class)
		}
	}
	for email, e := range now.byEmail {
		if old.byEmail[email] != e {
			s.model.Add(e.Document, e.class)
		}
	}
	s.learned = now
	return nil
}

// readExamples takes those that have not changed from old.
func (s *Site) readExamples(old examples) (examples, error) {
	v := s.store.View()
	defer v.Close()
	head, err := heads.Get(v, record.Site, "")
	if err != nil || head.Revision == old.head {
		return old, err
	}
	now := examples{head.Revision, make(map[uint64]*example, len(old.byEmail))}
	return now, v.EachMemo(0, state.ExampleMemo, nil, func(key []byte, m *storepb.Memo) bool {
		email := binary.BigEndian.Uint64(key)
		e := old.byEmail[email]
		if e == nil || e.revision != m.Revision {
			e = unmarshalExample(email, m)
		}
		if e != nil {
			now.byEmail[email] = e
		}
		return true
	})
}

// Classify implements score.Site.
func (s *Site) Classify(d bayes.Document) (spamminess float64, clues int) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.model.Classify(d)
}

// EachExample tells who taught what, as of the last Follow.
func (s *Site) EachExample(f func(account uint64, l bayes.Language, c bayes.Class)) {
	for _, e := range s.examples().byEmail {
		f(e.account, e.Language, e.class)
	}
}

// Forget removes the examples that an account has taught, or all (0), and tells how many.
func (s *Site) Forget(ctx context.Context, account uint64) (int, error) {
	if err := s.Follow(); err != nil {
		return 0, err
	}
	changes := []record.Change{heads.Put(record.Site, "", "")}
	for _, e := range s.examples().byEmail {
		if account == 0 || e.account == account {
			changes = append(changes, e.removal())
		}
	}
	return len(changes) - 1, s.change(ctx, changes...)
}
