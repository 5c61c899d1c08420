package jmapd

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/membudget"
)

// socket is a client of RFC 8887. Its requests are answered in order.
type socket struct {
	server   *Server
	user     User
	conn     *websocket.Conn
	stopPush func() // returns when no news are sent any more
}

// socketMessage is what all messages of a client have, and those about push besides.
type socketMessage struct {
	Type      string `json:"@type"`
	ID        *string
	DataTypes []string
	PushState string
}

// socketHead stands before each answer.
type socketHead struct {
	Kind      string  `json:"@type"`
	RequestID *string `json:"requestId,omitempty"`
}

func (s *Server) serveWebSocket(w http.ResponseWriter, r *http.Request, u User) error {
	// Accept refuses pages of other origins, whose browser would bring the user's cookie.
	conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"jmap"}})
	if err != nil {
		return nil // it has told the client
	}
	defer conn.CloseNow()
	if conn.Subprotocol() != "jmap" {
		_ = conn.Close(websocket.StatusPolicyViolation, `the subprotocol must be "jmap"`)
		return nil
	}
	conn.SetReadLimit(jmap.MaxRequestBytes)
	s.cfg.Metrics.Streams.Inc()
	defer s.cfg.Metrics.Streams.Dec()
	k := &socket{server: s, user: u, conn: conn, stopPush: func() {}}
	for err == nil {
		err = k.serveNext(r.Context())
	}
	k.stopPush()
	s.cfg.Logger.Debug("WebSocket closed", "account", u.Address, "err", err)
	return nil
}

func (k *socket) serveNext(ctx context.Context) error {
	kind, in, err := k.conn.Reader(ctx)
	if err != nil {
		return err
	}
	defer drain.BeginRequest(ctx)()
	if kind != websocket.MessageText { // RFC 8887 §4.3.1
		return k.conn.Close(websocket.StatusUnsupportedData, "JMAP requires text frames")
	}
	release, err := k.server.requests.take(ctx, k.user.Account)
	if err != nil {
		return err
	}
	defer release()
	leased, lease := k.server.cfg.Memory.Lease(ctx, k.user.Account)
	defer lease.Release()
	raw, err := k.read(lease, in)
	if errors.Is(err, membudget.ErrBusy) {
		return errors.Join(err, k.conn.Close(websocket.StatusTryAgainLater, later))
	} else if err != nil {
		return err
	}
	var m socketMessage
	res, err := k.handle(ctx, leased, &m, raw)
	switch {
	case err != nil:
		return k.send(ctx, struct {
			socketHead
			*jmap.Problem
		}{socketHead{"RequestError", m.ID}, k.server.problem(err)})
	case res != nil:
		text, err := encodeResponse(&socketHead{"Response", m.ID}, res)
		if err != nil {
			return err
		}
		return k.write(leased, text)
	}
	return nil
}

// read reads a message into the lease's memory.
func (k *socket) read(lease *membudget.Lease, in io.Reader) ([]byte, error) {
	slow := time.AfterFunc(requestTimeout, func() { _ = k.conn.CloseNow() })
	defer slow.Stop()
	defer lease.AwaitClient(func() { slow.Reset(0) })()
	return lease.ReadAll(in)
}

// handle reads a message into m and acts on it. Those about push have no answer, and their
// effect outlasts the lease that leased carries.
func (k *socket) handle(ctx, leased context.Context, m *socketMessage, raw []byte) (*jmap.Response, error) {
	if !json.Valid(raw) {
		return nil, jmap.NewProblem(http.StatusBadRequest, "notJSON", "the message is not JSON")
	}
	if _, err := measureRequest(raw); err != nil {
		return nil, err
	}
	if json.Unmarshal(raw, m) != nil {
		m.Type = ""
	}
	if err := k.server.catchUp(ctx); err != nil {
		return nil, err
	}
	switch m.Type {
	case "Request":
		return k.server.process(leased, k.user, raw)
	case "WebSocketPushEnable":
		return nil, k.startPush(ctx, m)
	case "WebSocketPushDisable":
		k.stopPush()
		return nil, nil
	}
	return nil, jmap.NewProblem(http.StatusBadRequest, "notRequest", "the message must be a Request, WebSocketPushEnable or WebSocketPushDisable")
}

func (k *socket) startPush(ctx context.Context, m *socketMessage) error {
	k.stopPush()
	news, err := k.server.Follow(ctx, k.user, slices.Clone(m.DataTypes), m.PushState) // a copy has no spare capacity
	if err != nil {
		return err
	}
	wanted, cancel := context.WithCancel(ctx)
	var pushing sync.WaitGroup
	k.stopPush = func() { cancel(); pushing.Wait() }
	pushing.Go(func() {
		defer news.Close()
		for err == nil {
			var change *jmap.StateChange
			if change, err = news.Next(wanted, time.Hour); change != nil {
				err = k.send(ctx, change) // not under wanted: a write that is cancelled closes the connection
			}
		}
		if wanted.Err() == nil {
			_ = k.conn.Close(websocket.StatusTryAgainLater, "push is unavailable on this node: reconnect")
		}
	})
	return nil
}

func (k *socket) send(ctx context.Context, v any) error {
	raw, err := jmap.Marshal(v)
	if err != nil {
		return err
	}
	return k.write(ctx, pieces{raw})
}

func (k *socket) write(ctx context.Context, text pieces) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer membudget.From(ctx).AwaitClient(cancel)()
	if text.size() <= joinUpToBytes {
		return k.conn.Write(ctx, websocket.MessageText, slices.Concat(text...))
	}
	w, err := k.conn.Writer(ctx, websocket.MessageText)
	if err != nil {
		return err
	}
	return errors.Join(text.writeTo(w), w.Close())
}
