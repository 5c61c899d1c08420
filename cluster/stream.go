package cluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/quorumail/quorumail/cluster/transport"
)

// streamLayer gives Raft its share of the port.
type streamLayer struct {
	n        *Node
	portions *portions
	accept   chan net.Conn
	closed   context.Context
	cancel   context.CancelFunc
}

func newStreamLayer(n *Node) *streamLayer {
	l := &streamLayer{n: n, portions: &portions{of: map[raft.ServerID]int{}}, accept: make(chan net.Conn)}
	l.closed, l.cancel = context.WithCancel(n.ctx)
	n.cfg.Port.Handle(transport.ProtoRaft, l.serve)
	return l
}

func (l *streamLayer) serve(raw transport.Conn) {
	c, err := asOffered(l.n.throttle(raw, l.n.offsite.bandwidth.awaitLog))
	if err != nil {
		raw.Close()
		return
	}
	select {
	case l.accept <- c:
	case <-l.closed.Done():
		c.Close()
	}
}

func (l *streamLayer) Accept() (net.Conn, error) {
	select {
	case c := <-l.accept:
		return c, nil
	case <-l.closed.Done():
		return nil, net.ErrClosed
	}
}

func (l *streamLayer) Close() error { l.cancel(); return nil }

// Addr is what Raft tells the others, so it is the advertised address.
func (l *streamLayer) Addr() net.Addr { return address(l.n.cfg.Advertise) }

type address string

func (a address) Network() string { return "tcp" }
func (a address) String() string  { return string(a) }

// serveCalls takes the calls and streams of the other nodes.
func (n *Node) serveCalls() {
	n.Handle("propose", n.handlePropose)
	n.Handle("barrier", n.handleBarrier)
	n.Handle("term", n.handleTerm)
	n.Handle("member", n.handleMember)
	n.Handle("applied", n.handleApplied)
	n.Handle(methodMeet, n.handleMeet)
	n.cfg.Port.Admit(n.admitted)
	n.cfg.Port.Handle(transport.ProtoRPC, func(c transport.Conn) {
		n.book.cameFrom(ServerID(c.From), c.RemoteAddr())
		transport.ServeCalls(n.ctx, c, func(ctx context.Context, from, method string, req []byte) ([]byte, error) {
			return n.answer(ctx, ServerID(from), method, req)
		})
	})
	n.cfg.Port.Handle(transport.ProtoBulk, n.serveStream)
	n.cfg.Port.Handle(transport.ProtoJoin, n.serveJoin)
}

func (n *Node) answer(ctx context.Context, from ServerID, method string, req []byte) ([]byte, error) {
	n.mu.Lock()
	h := n.handlers[method]
	n.mu.Unlock()
	if h == nil {
		return nil, fmt.Errorf("unknown RPC method %q", method)
	}
	return h(ctx, from, req)
}

// IsUnknownMethod reports whether a call failed because the other node's version lacks the method.
func IsUnknownMethod(err error) bool {
	var remote transport.RemoteError
	// Errors cross the network as text. The second wording is that of 0.2.0 and earlier.
	return errors.As(err, &remote) && (strings.HasPrefix(remote.Text, "unknown RPC method") || strings.HasPrefix(remote.Text, "there is no call"))
}

// Handle registers who answers a call of other nodes.
func (n *Node) Handle(method string, h func(ctx context.Context, from ServerID, req []byte) ([]byte, error)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.handlers[method] = h
}

// HandleStream registers who serves a stream of other nodes. The handler returns when it is done; then the stream is closed.
func (n *Node) HandleStream(method string, h func(ctx context.Context, from ServerID, c net.Conn)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.streams[method] = h
}

// Call asks a member.
func (n *Node) Call(ctx context.Context, to ServerID, method string, req []byte) ([]byte, error) {
	res, _, err := n.call(ctx, to, method, req)
	return res, err
}

func (n *Node) call(ctx context.Context, to ServerID, method string, req []byte) (res []byte, sent bool, err error) {
	if to == n.cfg.ID {
		res, err = n.answer(ctx, to, method, req)
		return res, true, err
	}
	c, err := n.callerOf(to)
	if err != nil {
		return nil, false, err
	}
	return c.Call(ctx, method, req)
}

func (n *Node) callerOf(to ServerID) (*transport.Caller, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.callers[to]; c != nil {
		return c, nil
	}
	if n.ctx.Err() != nil {
		return nil, errStopping
	}
	c := transport.NewCaller(n.ctx, func(ctx context.Context) (net.Conn, error) {
		dial, cancel := context.WithTimeout(ctx, n.timeoutFor(to, 2*time.Second))
		defer cancel()
		return n.reach(dial, transport.ProtoRPC, to, n.configuredWays(to)...)
	})
	n.callers[to] = c
	return c, nil
}

// OpenStream opens a stream of its own to a member. A first line names the method.
func (n *Node) OpenStream(ctx context.Context, to ServerID, method string) (net.Conn, error) {
	c, err := n.reach(ctx, transport.ProtoBulk, to, n.configuredWays(to)...)
	if err != nil {
		return nil, err
	}
	return beginStream(n.throttle(c, n.offsite.bandwidth.awaitStream), method)
}

func beginStream(c net.Conn, method string) (net.Conn, error) {
	transport.LetPause(c, bulkPause)
	err := c.SetWriteDeadline(time.Now().Add(streamTimeout))
	if err == nil {
		_, err = io.WriteString(c, method+"\n")
	}
	if err == nil {
		err = c.SetWriteDeadline(time.Time{})
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("open the stream %q to the node at %s: %w", method, c.RemoteAddr(), err)
	}
	return c, nil
}

// streamTimeout bounds the first line of a stream.
const streamTimeout = 10 * time.Second

func (n *Node) serveStream(c transport.Conn) {
	defer c.Close()
	transport.LetPause(c.Conn, bulkPause)
	r := bufio.NewReaderSize(c, 64<<10)
	if err := c.SetReadDeadline(time.Now().Add(streamTimeout)); err != nil {
		return
	}
	line, err := r.ReadSlice('\n') // no longer than the buffer
	if err != nil {
		return
	}
	if err := c.SetReadDeadline(time.Time{}); err != nil {
		return
	}
	method := string(line[:len(line)-1])
	n.mu.Lock()
	h := n.streams[method]
	n.mu.Unlock()
	switch {
	case method == methodCheckpoint, method == methodPackedCheckpoint:
		n.sendCheckpoint(c, method)
	case h != nil:
		h(n.ctx, ServerID(c.From), readAhead{c, r})
	}
}

// readAhead is a connection that is read through a buffer.
type readAhead struct {
	net.Conn
	r io.Reader
}

func (r readAhead) Read(p []byte) (int, error) { return r.r.Read(p) }
