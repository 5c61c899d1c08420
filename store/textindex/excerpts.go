package textindex

import (
	"io"
	"slices"
	"sort"

	"github.com/quorumail/quorumail/protocol/mime"
)

// excerpts holds the headers, the texts and the beginnings of the files of a message. The index
// goes through a message several times, and a stored body would be decompressed in each pass.
type excerpts struct {
	body  io.ReaderAt
	spans []excerpt // ascending
	data  []byte
}

type excerpt struct {
	mime.Span
	at int64 // in data
}

const (
	maxExcerptBytes = 512 << 10
	fileStartBytes  = 64 // by which mime.Unwrap recognises a wrapper
)

// load reads the excerpts of a body in one pass. It stops at an error, which ReadAt meets again.
func (e *excerpts) load(body io.ReaderAt, st *mime.Structure) {
	e.body, e.spans, e.data = body, e.spans[:0], e.data[:0]
	failed := false
	st.Walk(func(p *mime.Part) {
		span := mime.Span{Start: p.HeaderStart, End: min(p.End, p.BodyStart+fileStartBytes)}
		if p.Type == "text" && p.Size() <= maxExcerptBytes/2 {
			span.End = p.End
		}
		at := int64(len(e.data))
		if failed || span.Len() <= 0 || at+span.Len() > maxExcerptBytes {
			return
		}
		e.data = slices.Grow(e.data, int(span.Len()))[:at+span.Len()]
		n, _ := body.ReadAt(e.data[at:], span.Start)
		if failed = int64(n) < span.Len(); !failed {
			e.spans = append(e.spans, excerpt{span, at})
		}
	})
}

// ReadAt implements io.ReaderAt for the whole body.
func (e *excerpts) ReadAt(p []byte, off int64) (int, error) {
	i := sort.Search(len(e.spans), func(i int) bool { return e.spans[i].Start > off }) - 1
	if i >= 0 && off+int64(len(p)) <= e.spans[i].End {
		return copy(p, e.data[e.spans[i].at+off-e.spans[i].Start:]), nil
	}
	return e.body.ReadAt(p, off)
}
