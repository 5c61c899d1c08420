package frontend

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/protocol/carry"
)

const (
	// A session that is idle waits with a small buffer, and one that sends much gets a large one.
	smallRead = 1 << 10
	largeRead = 32 << 10
	// keptBytes of what was sent last can be sent again, or given to a handshake of TLS.
	keptBytes = 32 << 10
	// maxHeldBytes is more than any line: so much gathers only while the session changes its node.
	maxHeldBytes = 32 << 20
)

// filtered is what is wrong with a client's line, as a reason in metrics.
type filtered string

func (f filtered) Error() string { return string(f) }

// readClient adds to s.held.
func (s *session) readClient() error {
	size := smallRead
	if s.flooding {
		size = largeRead
	}
	if len(s.held) == 0 && cap(s.held) > size {
		s.held = nil
	}
	s.held = slices.Grow(s.held, size)
	s.activity.BeginRead()
	n, err := s.client.Read(s.held[len(s.held) : len(s.held)+size])
	s.activity.EndRead()
	s.held, s.flooding = s.held[:len(s.held)+n], n >= smallRead
	if n > 0 {
		s.activity.MarkRunning()
		return nil // an error comes again
	}
	return err
}

// nextLine is the line that p begins with; nil: it is not whole yet.
func (s *session) nextLine(p []byte) (line []byte, err error) {
	seen := p
	if i := bytes.IndexByte(p, '\n'); i >= 0 {
		line, seen = p[:i+1], p[:i+1]
	}
	switch {
	case len(seen) > s.d.lineBytes(s.f.policy.Load())+2:
		return nil, filtered(refusedLongLine)
	case bytes.IndexByte(seen, 0) >= 0:
		return nil, filtered(refusedRubbish)
	}
	return line, nil
}

// pump sends what the client says to the store node, until one of them fails or the session stops it.
func (s *session) pump(l *line) error {
	for {
		piece, err := s.release(l)
		if err != nil {
			return err
		}
		err = carry.WriteData(l, piece)
		if s.held = s.held[:copy(s.held, s.held[len(piece):])]; err != nil || len(s.held) > maxHeldBytes {
			return nil // who reads from the node finds out what became of it
		}
		switch err := s.readClient(); {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil
		case errors.Is(err, io.EOF): // it may still wait for answers
			_ = carry.Write(l, carry.KindEnd)
			return nil
		case err != nil:
			return err
		}
	}
}

// release takes from s.held what may go to the store node now, and counts it as sent: whole lines that are fit, or all of it behind a line that announces
// something else. Nothing goes to a node that is known to be gone, for then nobody would know what became of it.
func (s *session) release(l *line) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.leaving || len(s.held) == 0 || s.state != nil && s.sent == s.rested && transport.Ended(l.Conn) {
		return nil, nil
	}
	n := 0
	for !s.opaque {
		line, err := s.nextLine(s.held[n:])
		if err != nil {
			return nil, err
		}
		if line == nil {
			break
		}
		s.noteCommand(line)
		n, s.opaque = n+len(line), s.d.endsLines(line)
	}
	if s.opaque {
		n = len(s.held)
	}
	if len(s.kept) > 2*keptBytes {
		s.kept = s.kept[:copy(s.kept, s.kept[len(s.kept)-keptBytes:])]
	}
	s.sent, s.kept = s.sent+uint64(n), append(s.kept, s.held[:n]...)
	return s.held[:n], nil
}

// sentSince is what was sent from a position on, if that is still known. It needs mu, or that nobody pumps.
func (s *session) sentSince(position uint64) ([]byte, bool) {
	if position > s.sent || s.sent-position > uint64(len(s.kept)) {
		return nil, false
	}
	return s.kept[len(s.kept)-int(s.sent-position):], true
}

// startPump runs pump beside the caller. Stop ends it, and says what the client or the filter had against going on.
func (s *session) startPump(l *line) (stop func() error) {
	_ = s.client.SetReadDeadline(time.Time{}) // a connection that is gone shows at the first read
	done := make(chan error, 1)
	go func() {
		err := s.pump(l)
		if done <- err; err != nil {
			_ = l.Close()
		}
	}()
	return func() error {
		_ = s.client.SetReadDeadline(time.Unix(1, 0))
		return <-done
	}
}
