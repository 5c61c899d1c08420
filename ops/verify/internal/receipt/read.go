package receipt

import (
	"bytes"
	"io"
	"os"
)

// Query asks for the receipts of a period in the first segment that is not before Segment.
type Query struct {
	SinceUnixMs, UntilUnixMs int64
	Segment                  int64
}

// Page is the receipts of one segment.
type Page struct {
	Receipts []Receipt
	Next     int64 // the Segment of the next query; 0: this is the last page
	// CompleteUnixMs is the time from which the log has every receipt; 0: it has all that were written.
	CompleteUnixMs int64
	Damaged        int // lines that fail their checksum
}

// maxReadBytes is more than a segment and the receipt that completes it.
const maxReadBytes = 2 * segmentBytes

// Read returns one page.
func (l *Log) Read(q Query) (p Page, err error) {
	list, err := l.segments()
	if err != nil {
		return p, err
	}
	l.mu.Lock()
	p.CompleteUnixMs = l.gap
	l.mu.Unlock()
	if len(list) > 0 {
		p.CompleteUnixMs = max(p.CompleteUnixMs, list[0].name)
	}
	for len(list) > 0 && (list[0].name < q.Segment || len(list) > 1 && list[1].name < q.SinceUnixMs) {
		list = list[1:]
	}
	if len(list) == 0 {
		return p, nil
	}
	if len(list) > 1 {
		p.Next = list[1].name
	}
	f, err := os.Open(l.path(list[0].name))
	if err != nil {
		return p, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxReadBytes))
	p.parse(data, q)
	return p, err
}

// parse adds the receipts of a segment. A last line without a newline is still being written, or was
// cut by a power loss.
func (p *Page) parse(data []byte, q Query) {
	for line := range bytes.Lines(data) {
		line, whole := bytes.CutSuffix(line, []byte("\n"))
		switch r, ok := decode(line); {
		case !ok && whole:
			p.Damaged++
		case ok && r.UnixMs >= q.SinceUnixMs && r.UnixMs <= q.UntilUnixMs:
			p.Receipts = append(p.Receipts, r)
		}
	}
}
