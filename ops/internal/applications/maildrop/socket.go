package maildrop

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
)

const (
	socketTimeout      = 2 * time.Minute
	maxUserConnections = 32
)

// Queued is what any local user may know about a message in the cluster's queue.
type Queued struct {
	ID    string    `json:"id"`
	Bytes int64     `json:"bytes"`
	Time  time.Time `json:"time"`
}

// socketRequest is followed by Bytes of content. Without an envelope, it asks for the queue.
type socketRequest struct {
	Envelope *Envelope `json:"envelope,omitempty"`
	Bytes    int64     `json:"bytes,omitempty"`
}

// socketReply is a line of the answer. The last line has no Queued.
type socketReply struct {
	Queued *Queued `json:"queued,omitempty"`
	Error  string  `json:"error,omitempty"`
}

func (s Spool) socketPath() string { return filepath.Join(s.Dir, "socket") }

// addBySocket has the node write the file. A sandboxed service sees the spool read-only, but can
// still connect to a socket in it.
func (s Spool) addBySocket(e Envelope, content io.Reader, whyNotFile error) error {
	var whole bytes.Buffer // so that a slow caller does not hold a connection
	if err := s.copyContent(&whole, content); err != nil {
		return err
	}
	if err := s.call(socketRequest{&e, int64(whole.Len())}, whole.Bytes(), func(Queued) {}); err != nil {
		return fmt.Errorf("%v, and the node did not take the message either: %v", whyNotFile, err)
	}
	return nil
}

// ClusterQueue asks the node for the messages in the cluster's queue.
func (s Spool) ClusterQueue(each func(Queued)) error { return s.call(socketRequest{}, nil, each) }

func (s Spool) call(request socketRequest, content []byte, each func(Queued)) error {
	c, err := net.DialTimeout("unix", s.socketPath(), socketTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := cmp.Or(c.SetDeadline(time.Now().Add(socketTimeout)), json.NewEncoder(c).Encode(request)); err != nil {
		return err
	}
	_, _ = c.Write(content) // if the node stops reading, its reply says why
	for r := bufio.NewReader(c); ; {
		var reply socketReply
		switch _, err := ReadJSON(r, &reply); {
		case reply.Error != "":
			return errors.New(reply.Error)
		case err != nil || reply.Queued == nil:
			return err
		}
		each(*reply.Queued)
	}
}

// Listen opens the socket for all users.
func (s Spool) Listen() (*net.UnixListener, error) {
	_ = os.Remove(s.socketPath()) // left by a crash, if it exists
	l, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: s.socketPath()})
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(s.socketPath(), 0o666); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Serve answers on the socket until ctx ends. queue lists the cluster's queue.
func (s Spool) Serve(ctx context.Context, l *net.UnixListener, queue func(each func(Queued)) error) {
	var sessions sync.WaitGroup
	defer sessions.Wait()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	perUser := map[int]chan struct{}{}
	for ctx.Err() == nil {
		c, err := l.AcceptUnix()
		if err != nil {
			task.Sleep(ctx, time.Second) // out of file descriptors, or closed
			continue
		}
		uid, known := admin.PeerUID(c)
		if perUser[uid] == nil {
			perUser[uid] = make(chan struct{}, maxUserConnections)
		}
		slots := perUser[uid]
		if !known || len(slots) == cap(slots) || c.SetDeadline(time.Now().Add(socketTimeout)) != nil {
			_ = c.Close() // the caller fails with a temporary error
			continue
		}
		slots <- struct{}{}
		sessions.Go(func() {
			defer func() { _ = c.Close(); <-slots }()
			// At a stop, a message that is being synced still gets its reply.
			defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Now().Add(2 * time.Second)) })()
			var last socketReply
			if err := s.answer(c, uid, queue); err != nil {
				last.Error = err.Error()
			}
			_ = json.NewEncoder(c).Encode(last) // a caller without a reply fails
		})
	}
}

func (s Spool) answer(c net.Conn, uid int, queue func(func(Queued)) error) error {
	var request socketRequest
	r := bufio.NewReader(c)
	if _, err := ReadJSON(r, &request); err != nil {
		return err
	}
	e := request.Envelope
	if e == nil {
		out := json.NewEncoder(c)
		return queue(func(q Queued) { _ = out.Encode(socketReply{Queued: &q}) }) // the last line fails too
	}
	// An ID of the caller's choice could replace another user's message.
	e.UID, e.ID = uid, smtp.NewQueueID(time.Now())
	if err := e.Check(); err != nil {
		return err
	}
	f, err := s.createTemp(uid)
	if err != nil {
		return err
	}
	return s.commit(f, *e, &exactReader{io.LimitedReader{R: r, N: request.Bytes}})
}

// exactReader fails if its input ends early, so that half a message is never sent.
type exactReader struct{ rest io.LimitedReader }

func (r *exactReader) Read(p []byte) (int, error) {
	n, err := r.rest.Read(p)
	if err == io.EOF && r.rest.N > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}
