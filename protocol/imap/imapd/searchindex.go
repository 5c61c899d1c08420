package imapd

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
)

// TextIndex knows for many messages of a mailbox which texts are in them, so that a search need not read these.
type TextIndex interface {
	Find(ctx context.Context, account store.AccountID, mailbox store.MailboxID, q TextQuery) (TextFound, error)
}

// TextQuery says what is looked for.
type TextQuery struct {
	Pattern *mime.Pattern
	Headers bool   // in the body and all headers (TEXT), else in the body alone (BODY)
	Field   string // in that header field alone
}

// TextFound is what an index knows. A message in neither list does not match.
type TextFound struct {
	Below store.UID   // it knows the messages with smaller UIDs
	Has   []store.UID // they match, ascending
	May   []store.UID // they have to be read, ascending
}

// readWithoutIndex is how many messages are read before the index is asked: that takes about as
// long. A body that is not on this node is never fetched before the index was asked.
const readWithoutIndex = 64

// textTest is a test for a text. What the index knows decides; the other messages are read.
type textTest struct {
	s     *session
	query TextQuery
	seen  atomic.Int32
	once  sync.Once
	found atomic.Pointer[TextFound] // nil: the index was not asked yet, or knows nothing
}

// onText makes a test for a text, given how to look for it in a message.
func (s *session) onText(cost int, q TextQuery, read func(context.Context, *message) (bool, error)) test {
	if s.cfg.Texts == nil {
		return onEmail(cost, read)
	}
	t := &textTest{s: s, query: q}
	return test{cost, func(ctx context.Context, m *message) (bool, error) {
		if has, known := t.known(ctx, store.UID(m.uid)); known {
			return has, nil
		}
		if m.email == nil {
			return false, errUndecided
		}
		return t.decide(ctx, m, read)
	}}
}

// decide tests a message that the index has not decided so far.
func (t *textTest) decide(ctx context.Context, m *message, read func(context.Context, *message) (bool, error)) (bool, error) {
	if t.found.Load() == nil {
		m.localOnly = true
		has, err := read(ctx, m)
		if m.localOnly = false; !errors.Is(err, bodywait.ErrNotLocal) {
			return has, err
		}
		t.once.Do(func() { t.ask(ctx) })
	}
	if has, known := t.known(ctx, store.UID(m.uid)); known {
		return has, nil
	}
	return read(ctx, m)
}

// known is what the index says about a message.
func (t *textTest) known(ctx context.Context, uid store.UID) (has, known bool) {
	if t.seen.Add(1) > readWithoutIndex {
		t.once.Do(func() { t.ask(ctx) })
	}
	found := t.found.Load()
	if found == nil || uid >= found.Below {
		return false, false
	}
	if _, may := slices.BinarySearch(found.May, uid); may {
		return false, false
	}
	_, has = slices.BinarySearch(found.Has, uid)
	return has, true
}

func (t *textTest) ask(ctx context.Context) {
	found, err := t.s.cfg.Texts.Find(ctx, t.s.sel.owner, t.s.sel.id, t.query)
	if err == nil {
		err = membudget.From(ctx).Grow(4 * int64(cap(found.Has)+cap(found.May)))
	}
	if err != nil {
		t.s.log.Debug("searching without the full-text index", "err", err)
		return
	}
	t.found.Store(&found)
}
