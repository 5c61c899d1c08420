package ldapd

import (
	"bufio"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/ldap"
)

// requests reads what a client sends, if need be one message ahead.
type requests struct {
	conn  *connection.Conn
	r     *bufio.Reader // belongs to the goroutine of ahead while there is one
	ahead *readAhead
}

// readAhead has its message or error once done is closed.
type readAhead struct {
	done    chan struct{}
	message ldap.Message
	err     error
}

func (q *requests) next(maxBytes int) (ldap.Message, error) {
	a := q.ahead
	defer q.conn.Begun()
	if a == nil {
		if q.r.Buffered() == 0 {
			q.conn.MarkIdle()
		}
		return q.read(maxBytes)
	}
	select {
	case <-a.done:
	default:
		q.conn.MarkIdle()
		<-a.done
	}
	q.ahead = nil
	return a.message, a.err
}

func (q *requests) read(maxBytes int) (ldap.Message, error) {
	q.conn.Await(time.Now().Add(idleTime))
	return ldap.Read(q.r, maxBytes)
}

// abandoned tells, without waiting, whether the client's next message takes back the request with that id (RFC 4511 §4.11).
func (q *requests) abandoned(id int) bool {
	if q.ahead == nil {
		q.ahead = &readAhead{done: make(chan struct{})}
		go q.fill(q.ahead)
	}
	select {
	case <-q.ahead.done:
		abandon, ok := q.ahead.message.Request.(ldap.Abandon)
		return ok && abandon.ID == id
	default:
		return false
	}
}

func (q *requests) fill(a *readAhead) {
	defer close(a.done)
	defer func() {
		if p := recover(); p != nil { // The session's own recovery does not reach this goroutine.
			a.err = fmt.Errorf("%w: %v", ldap.ErrMalformed, p)
		}
	}()
	a.message, a.err = q.read(maxRequestBytes)
}

func (q *requests) close() {
	if q.ahead != nil {
		q.conn.Interrupt()
		<-q.ahead.done
	}
}
