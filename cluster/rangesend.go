package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"net"
	"time"

	"golang.org/x/time/rate"
)

const (
	// frameBytes of records are compressed together. A broken connection loses the last frame.
	frameBytes = 128 << 10
	// frameInterval bounds how long records are collected, so that a slow disk does not look like a
	// dead node.
	frameInterval = time.Second
)

// serveRanges is the source's side of the stream methodRanges.
func (n *Node) serveRanges(ctx context.Context, receiver ServerID, c net.Conn) {
	defer context.AfterFunc(ctx, func() { c.Close() })()
	var conn net.Conn = &line{Conn: c, pause: bulkPause}
	in := bufio.NewReaderSize(conn, maxLineBytes)
	var req viewRequest
	if readJSONLine(in, &req) != nil {
		return
	}
	v, err := n.acquireView(receiver, req)
	if err != nil {
		_ = json.NewEncoder(conn).Encode(viewAnswer{Error: err.Error()}) // the receiver reports it
		return
	}
	defer n.views.release(v)
	if json.NewEncoder(conn).Encode(viewAnswer{View: v.id, ViewInfo: v.ViewInfo}) != nil {
		return
	}
	if n.cfg.IsOffsite(receiver) {
		conn = limitedWriter{conn, ctx, newByteLimiter(), n.cfg.OffsiteBandwidth}
	}
	if conn, err = pack(conn); err == nil {
		s := &rangeSender{view: v, conn: conn, logStart: n.log.FirstIndex, flushed: time.Now()}
		err = s.serve(in)
	}
	if err != nil {
		n.cfg.Logger.Debug("a snapshot transfer was interrupted", "pkg", "cluster", "node", receiver, "err", err)
		return
	}
	n.views.retire(v)
}

func readJSONLine(in *bufio.Reader, v any) error {
	raw, err := in.ReadSlice('\n')
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, v)
}

// rangeSender answers the requests of one connection.
type rangeSender struct {
	view     *view
	conn     net.Conn
	logStart func() (uint64, error)

	frame    []byte
	flushed  time.Time
	sizeSent bool
}

// serve returns nil when the receiver has confirmed that it has everything.
func (s *rangeSender) serve(in *bufio.Reader) error {
	for {
		req, err := readRangeRequest(in)
		if err != nil || len(req.ranges) == 0 && !req.rest {
			return err
		}
		if err := s.answer(req); err != nil {
			return err
		}
		if err := s.flush(); err != nil {
			return err
		}
	}
}

func (s *rangeSender) answer(req rangeRequest) error {
	from, h := req.from, newRangeHash()
	for _, r := range req.ranges {
		if err := s.answerRange(from, r, h); err != nil {
			return err
		}
		from = r.end
	}
	if !req.rest {
		return nil
	}
	if err := s.view.Scan(from, nil, s.sendPair); err != nil {
		return err
	}
	first, err := s.logStart()
	s.frame = binary.AppendUvarint(append(s.frame, recordLast), first)
	return err
}

// errRangeGrew ends the hashing of a range that is longer than any of the receiver's. It may have
// grown by gigabytes, and the receiver would time out meanwhile.
var errRangeGrew = errors.New("the range has grown")

func (s *rangeSender) answerRange(from []byte, r keyRange, h *rangeHash) error {
	err := s.view.Scan(from, r.end, func(key, value []byte) error {
		if h.bytes >= rangeBytes {
			return errRangeGrew
		}
		h.add(key, value)
		return nil
	})
	if err != nil && !errors.Is(err, errRangeGrew) {
		return err
	}
	if h.take() == r.sum && err == nil {
		s.frame = append(s.frame, recordSame)
		return s.endRecord()
	}
	s.frame = append(s.frame, recordDiffers)
	if err := s.view.Scan(from, r.end, s.sendPair); err != nil {
		return err
	}
	s.frame = append(s.frame, recordEnd)
	return s.endRecord()
}

func (s *rangeSender) sendPair(key, value []byte) error {
	s.frame = appendField(appendField(append(s.frame, recordPair), key), value)
	return s.endRecord()
}

func (s *rangeSender) endRecord() error {
	if size := s.view.sizeBytes.Load(); size != 0 && !s.sizeSent {
		s.frame, s.sizeSent = binary.AppendUvarint(append(s.frame, recordSize), uint64(size)), true
	}
	if len(s.frame) < frameBytes && time.Since(s.flushed) < frameInterval {
		return nil
	}
	return s.flush()
}

func (s *rangeSender) flush() (err error) {
	if len(s.frame) > 0 {
		_, err = s.conn.Write(s.frame)
	}
	s.frame, s.flushed = s.frame[:0], time.Now()
	return err
}

// limitedWriter obeys the bandwidth limit for a replica, which does not know it yet while it joins.
type limitedWriter struct {
	net.Conn
	ctx            context.Context
	limiter        *rate.Limiter
	bytesPerSecond func() int64
}

func (l limitedWriter) Write(p []byte) (n int, err error) {
	l.limiter.SetLimit(byteLimit(l.bytesPerSecond()))
	for k := 0; n < len(p) && err == nil; n += k {
		piece := p[n:min(n+pieceBytes, len(p))]
		if err := l.limiter.WaitN(l.ctx, len(piece)); err != nil {
			return n, err
		}
		k, err = l.Conn.Write(piece)
	}
	return n, err
}
