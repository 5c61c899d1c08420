package imapd

import (
	"context"
	"fmt"
	"io"
	"sync"

	"github.com/quorumail/quorumail/protocol/mime"
)

// textReader looks for a pattern in messages, several at once.
type textReader struct{ searchers sync.Pool }

func newTextReader(p *mime.Pattern, headers bool) *textReader {
	return &textReader{sync.Pool{New: func() any { return mime.NewSearcher(p, headers) }}}
}

// holds looks through a message as far as it must.
func (t *textReader) holds(ctx context.Context, m *message) (bool, error) {
	st, err := m.structure(ctx)
	if err != nil {
		return false, err
	}
	if st.DeclaresWrapper() {
		if err := m.reserve(ctx, &m.unwrapMemory, mime.UnwrapMemory(m.size())); err != nil {
			return false, err
		}
	}
	body, err := m.open(ctx, 0, m.size())
	if err != nil {
		return false, err
	}
	s := t.searchers.Get().(*mime.Searcher)
	defer t.searchers.Put(s)
	found, err := s.Find(st, readerUntil{ctx, body})
	if err != nil {
		return false, fmt.Errorf("search %s: %w", m.id(), err)
	}
	return found, nil
}

// readerUntil fails once its context has ended, so that a search in a large message ends as well.
type readerUntil struct {
	ctx context.Context
	io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (r readerUntil) ReadAt(p []byte, off int64) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.ReaderAt.ReadAt(p, off)
}
