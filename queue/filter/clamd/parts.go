package clamd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter"
)

// scanParts has each part scanned by itself, decoded. cut: not all was seen in one piece.
func (s *Scanner) scanParts(ctx context.Context, m *filter.Message) (found string, cut bool, err error) {
	parts, truncated, err := leaves(m)
	if err != nil {
		return "", false, err
	}
	r, err := m.Open()
	if err != nil {
		return "", false, fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	read := &counter{r: r} // one pass, however many parts there are
	for _, p := range parts {
		if _, err := io.CopyN(io.Discard, read, p.BodyStart-read.n); err != nil {
			return "", false, fmt.Errorf("seek to a MIME part: %w", err)
		}
		name, err := s.scan(ctx, mime.DecodeTransfer(p.Encoding, io.LimitReader(read, p.Size())))
		if errors.Is(err, errTooLong) {
			cut = true
			name, err = s.scanPieces(ctx, func() (io.ReadCloser, error) { return m.OpenPart(p) })
		}
		if found = cmp.Or(name, found); virus(found) || err != nil {
			return found, cut, err
		}
	}
	if truncated {
		return "", true, errTooComplex
	}
	return found, cut, nil
}

// errTooComplex: a message has more parts than can be told apart, which is a way to hide one.
var errTooComplex = errors.New("too many MIME parts to scan")

// leaves are the parts that have no parts of their own, those of messages within the message included.
func leaves(m *filter.Message) (parts []*mime.Part, cut bool, err error) {
	r, err := m.Open()
	if err != nil {
		return nil, false, fmt.Errorf("open the message: %w", err)
	}
	defer r.Close()
	sum, err := mime.Summarize(r)
	if err != nil {
		return nil, false, fmt.Errorf("read the message: %w", err)
	}
	sum.Structure.Walk(func(p *mime.Part) {
		if len(p.Parts) == 0 && p.Message == nil && p.Size() > 0 {
			parts = append(parts, p)
		}
	})
	return parts, sum.Structure.Truncated, nil
}
