package pickup

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/spool"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
)

// Method names the stream between members.
const Method = "sendmail"

const (
	maxReleased            = 1000
	maxFrontEndConnections = 8
	// greetingTimeout bounds the wait for a store node that hangs.
	greetingTimeout = 10 * time.Second
)

// ErrTransfer means that a store node was ready, but the request failed. The cause may be the message
// itself, so the error must not keep other messages waiting.
var ErrTransfer = errors.New("transfer the message")

// Request is a message, or a list of records to release. On a connection, the Receiver greets with a
// Reply, reads a Request and Bytes of content, and ends with a Reply. Each is one line of JSON.
type Request struct {
	maildrop.Envelope
	Login      string   `json:"login"`
	Hostname   string   `json:"hostname"`    // in the configuration of the sending machine
	SystemName string   `json:"system_name"` // its name in the operating system
	Bytes      int64    `json:"bytes"`
	Release    []string `json:"release,omitempty"`

	frontEnd bool // set by the Receiver
}

// key names the progress record. It omits the node, which may be replaced while its spool remains.
func (r Request) key() string { return fmt.Sprintf("%s.%d", r.ID, r.UID) }

// Reply is the outcome of a Request. The zero value means that the file can be deleted.
type Reply struct {
	Deferred    string `json:"deferred,omitempty"`    // why some recipients must be tried again
	Unavailable string `json:"unavailable,omitempty"` // why the node takes no mail; only on a connection
}

// Call sends a request to the Receiver at the other end of c.
func Call(ctx context.Context, c net.Conn, r Request, content *io.SectionReader) (Reply, error) {
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	in := bufio.NewReader(c)
	_ = c.SetDeadline(time.Now().Add(greetingTimeout)) // a closed connection shows in the read
	if _, err := readReply(in); err != nil {
		return Reply{}, err
	}
	err := cmp.Or(c.SetDeadline(time.Now().Add(attemptTimeout)), json.NewEncoder(c).Encode(r))
	if err == nil {
		_, err = io.CopyN(c, io.NewSectionReader(content, 0, r.Bytes), r.transferBytes())
	}
	var reply Reply
	if err == nil {
		reply, err = readReply(in)
	}
	if err != nil {
		return Reply{}, fmt.Errorf("%w: %w", ErrTransfer, err)
	}
	return reply, nil
}

// transferBytes cuts off a file that can only bounce.
func (r Request) transferBytes() int64 { return min(max(r.Bytes, 0), maildrop.MaxMessageBytes) }

func readReply(in *bufio.Reader) (reply Reply, err error) {
	if _, err = maildrop.ReadJSON(in, &reply); err != nil {
		return reply, fmt.Errorf("no reply from the store node, which may be down or run an older version: %w", err)
	}
	if reply.Unavailable != "" {
		return reply, errors.New(reply.Unavailable)
	}
	return reply, nil
}

// ServeFrontEnds serves the connections of front ends until ctx ends.
func (s *Receiver) ServeFrontEnds(ctx context.Context, l net.Listener) {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var workers sync.WaitGroup
	for range maxFrontEndConnections {
		workers.Go(func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				s.Serve(ctx, c, true)
			}
		})
	}
	workers.Wait()
}

// Serve answers one Call and closes c.
func (s *Receiver) Serve(ctx context.Context, c net.Conn, frontEnd bool) {
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	reply, err := s.answer(ctx, c, frontEnd)
	if err != nil {
		reply.Unavailable = err.Error()
	}
	_ = json.NewEncoder(c).Encode(reply) // without a reply, the caller tries again
}

func (s *Receiver) answer(ctx context.Context, c net.Conn, frontEnd bool) (Reply, error) {
	if err := s.Ready(); err != nil {
		return Reply{}, err
	}
	if err := json.NewEncoder(c).Encode(Reply{}); err != nil {
		return Reply{}, err
	}
	r, in := Request{frontEnd: frontEnd}, bufio.NewReader(c)
	if _, err := maildrop.ReadJSON(in, &r); err != nil {
		return Reply{}, err
	}
	// Of an oversized message, the bounce needs only the beginning.
	kept := min(r.transferBytes(), s.SMTP.Counts().MessageBytes)
	room := s.NewRoom()
	defer room.Release()
	if err := room.Take(kept); err != nil {
		return Reply{}, err
	}
	content := spool.New(s.TempDir, nil)
	defer content.Close()
	if _, err := io.CopyN(content, in, kept); err != nil {
		return Reply{}, err
	}
	if _, err := io.CopyN(io.Discard, in, r.transferBytes()-kept); err != nil {
		return Reply{}, err
	}
	return s.Receive(ctx, r, content.NewReader().SectionReader)
}
