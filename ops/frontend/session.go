package frontend

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/protocol/carry"
)

// A session that has lost its node looks for another this long, which outlasts an election.
const (
	resumeTime  = 15 * time.Second
	resumePause = 200 * time.Millisecond
)

// session is one client's connection, and what is known of it at the store node.
type session struct {
	f      *FrontEnd
	d      *dialect
	secure *tls.Config
	raw    net.Conn
	client net.Conn // raw, or TLS over it; changed only while nobody pumps
	open   carry.Open

	activity *drain.Activity

	// These belong to the pump while it runs.
	held     []byte // read from the client and not sent yet
	flooding bool

	lostAt time.Time // when its node went away; zero once the next has answered

	mu      sync.Mutex
	sent    uint64 // bytes, to this node; guarded by mu, like all below
	kept    []byte // the last of them
	opaque  bool   // what comes now need not be lines
	rested  uint64 // so many of them are answered
	midway  bool   // the client has been sent something since then
	state   []byte // from which another node can go on; nil: none can
	leaving bool   // the front end is giving this node up

	inTransaction bool // see noteCommand
}

// ending is how a session's time at one node ends.
type ending int

const (
	over     ending = iota // the session is at its end, and the client needs no word
	lost                   // nobody knows what the node did since the last rest
	left                   // it did nothing since
	startTLS               // not yet an end
)

// carry takes the session from node to node until it ends.
func (s *session) carry(ctx, draining context.Context) {
	for wait := patience; ; wait = resumeTime {
		l, err := s.f.open(draining, s.open, wait)
		if err != nil {
			break
		}
		how := s.relay(ctx, draining, l)
		if l.release(); how == over {
			return
		}
		if draining.Err() != nil {
			break
		}
		if s.lostAt.IsZero() {
			s.lostAt = time.Now()
		} else {
			time.Sleep(resumePause) // the last node could not go on either
		}
		if !s.rewind(how) || time.Since(s.lostAt) > resumeTime {
			break
		}
	}
	if !s.lostAt.IsZero() {
		s.f.Metrics.moves.WithLabelValues("ended").Inc()
		s.f.log.Info("closing a session that lost its store node", "listener", s.open.Listener, "remote", s.open.Client.Addr())
	}
	if s.mayTakeLeave() {
		s.f.say(s.client, s.d.unavailable)
	}
}

// mayTakeLeave tells whether last words would be understood. In the middle of an answer they might pass for a part of a message. Where they are a
// refusal, they must not answer what may have been done: a connection that just ends says that nobody knows.
func (s *session) mayTakeLeave() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch s.d {
	case smtpDialect:
		return !s.opaque // no message is under way
	case pop3Dialect:
		return !s.midway && s.sent == s.rested
	}
	return !s.midway
}

// rewind prepares the session for another node, if it can go on there. Nobody pumps meanwhile.
func (s *session) rewind(how ending) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	again, known := s.sentSince(s.rested)
	if s.state == nil || s.midway || !known || how != left && !harmless(again) {
		return false
	}
	s.open.State, s.held = s.state, slices.Concat(again, s.held)
	s.sent, s.rested, s.kept, s.opaque, s.leaving = 0, 0, nil, false, false
	return true
}

// relay passes bytes both ways for as long as the node serves the session.
func (s *session) relay(ctx, draining context.Context, l *line) ending {
	defer context.AfterFunc(ctx, l.release)()
	// At a rest nothing is under way, so the node can be given up without a word.
	gone := false
	leaveIfAsked := func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !gone && !s.midway && s.sent == s.rested && (draining.Err() != nil || l.shunned.Err() != nil && s.state != nil) {
			s.leaving = true
			_ = l.Close()
		}
	}
	defer func() { s.mu.Lock(); gone = true; s.mu.Unlock() }()
	defer context.AfterFunc(draining, leaveIfAsked)()
	defer context.AfterFunc(l.shunned, leaveIfAsked)()
	for {
		stop := s.startPump(l)
		how, position := s.deliver(l, stop, leaveIfAsked)
		if how != startTLS {
			return how
		}
		if !s.beginTLS(ctx, l, position) {
			return over
		}
	}
}

// deliver passes the node's frames on to the client. It stops the pump before it returns.
func (s *session) deliver(l *line, stopPump func() error, atRest func()) (how ending, position uint64) {
	defer func() {
		if how != startTLS {
			_ = l.Close() // the pump may be in a write
		}
		if err := stopPump(); err != nil {
			how = over
			if s.mayTakeLeave() {
				s.refuseFor(err)
			}
		}
	}()
	for {
		kind, data, err := l.frames.Next()
		switch {
		case err != nil:
			return lost, 0
		case kind == carry.KindLeave:
			return left, 0
		case kind == carry.KindStartTLS:
			if position, err = carry.ParsePosition(data); err == nil {
				return startTLS, position
			}
		case kind == carry.KindRest:
			data, err = s.rest(data)
		case kind == carry.KindData:
			s.mu.Lock()
			s.midway = true
			s.mu.Unlock()
		default:
			return over, 0
		}
		if err != nil || s.write(data) != nil {
			return over, 0
		}
		if kind == carry.KindRest {
			atRest()
		}
	}
}

// rest takes note of a Rest before the client has its data, and can answer to that.
func (s *session) rest(payload []byte) (data []byte, err error) {
	position, state, data, err := carry.ParseRest(payload)
	if err != nil {
		return nil, err
	}
	if !s.lostAt.IsZero() {
		s.lostAt = time.Time{}
		s.f.Metrics.moves.WithLabelValues("resumed").Inc()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rested, s.midway, s.state = position, false, nil
	if len(state) > 0 {
		s.state = slices.Clone(state)
	}
	if s.sent == position {
		s.kept, s.opaque = nil, false
		if !s.inTransaction {
			s.activity.MarkIdle()
		}
	}
	return data, nil
}

func (s *session) write(data []byte) error {
	if len(data) == 0 {
		return nil
	}
	if err := s.client.SetWriteDeadline(time.Now().Add(writeTime)); err != nil {
		return err
	}
	_, err := s.client.Write(data)
	s.activity.MarkProgress()
	return err
}

// beginTLS answers StartTLS. What the client has sent behind the position belongs to the handshake, and never counts as said under its protection.
func (s *session) beginTLS(ctx context.Context, l *line, position uint64) bool {
	s.mu.Lock()
	early, known := s.sentSince(position)
	early = slices.Concat(early, s.held)
	s.sent, s.kept, s.held, s.opaque = position, nil, nil, false
	s.mu.Unlock()
	return known && s.open.TLS == nil && s.handshake(ctx, early) == nil && carry.WriteJSON(l, carry.KindSecured, s.open.TLS) == nil
}
