package node

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"net/textproto"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// A remote recipient's local part is one of these words, a hyphen, and the name of the message.
const (
	remoteAccepts = "accept"
	remoteDefers  = "defer" // the first attempt gets 451
	remoteRejects = "reject"
)

const remoteDomain = "remote.example"

// simRemote is the DNS zone and the SMTP server of another site, both in memory.
type simRemote struct {
	zone *routetest.Zone

	mu       sync.Mutex
	deferred map[string]bool        // by recipient; guarded by mu
	lastFrom map[string]*simProcess // the sender of the last copy, by recipient; guarded by mu
}

func newSimRemote() *simRemote {
	return &simRemote{zone: routetest.New(remoteDomain+". MX 10 mx."+remoteDomain+".", "mx."+remoteDomain+". A 192.0.2.25"),
		deferred: map[string]bool{}, lastFrom: map[string]*simProcess{}}
}

// dialRemote connects to the simulated server, whatever the address. Partitions of the cluster do
// not affect the connection, so an isolated owner of a queue entry can still deliver.
func (p *simProcess) dialRemote(context.Context, netip.Addr, netip.AddrPort) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		defer context.AfterFunc(p.ctx, func() { server.Close() })()
		p.serveRemote(textproto.NewConn(server))
	}()
	return client, nil
}

func (p *simProcess) serveRemote(c *textproto.Conn) {
	recipient := ""
	for reply := "220 mx." + remoteDomain; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		switch {
		case err != nil || line == "QUIT":
			return
		case strings.HasPrefix(line, "RCPT TO:<"):
			recipient, _, _ = strings.Cut(strings.TrimPrefix(line, "RCPT TO:<"), ">")
			reply = p.s.remote.answerRecipient(recipient)
		case line == "DATA":
			if c.PrintfLine("354 go ahead") != nil {
				return
			}
			raw, err := c.ReadDotBytes()
			if err != nil || !p.alive() {
				return
			}
			p.s.receiveRemotely(p, recipient, bytes.ReplaceAll(raw, []byte("\n"), []byte("\r\n")))
			task.Sleep(p.ctx, time.Duration(len(recipient)+int(raw[len(raw)-8]))%5*time.Second) // faults hit while the reply is awaited
			reply = "250 2.0.0 accepted"
		default:
			reply = "250 ok"
		}
	}
}

func (r *simRemote) answerRecipient(address string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case strings.HasPrefix(address, remoteRejects):
		return "550 5.1.1 no such user"
	case strings.HasPrefix(address, remoteDefers) && !r.deferred[address]:
		r.deferred[address] = true
		return "451 4.7.1 try again later"
	}
	return "250 2.1.5 ok"
}

// receiveRemotely checks a delivery. A second copy is allowed only if the sender of the first could
// not record the reply, because it died or was removed (ADR 0070).
func (s *sim) receiveRemotely(from *simProcess, recipient string, raw []byte) {
	s.note(lineClient, "%s receives a message from %s", recipient, from.on)
	local, _, _ := strings.Cut(recipient, "@")
	_, name, _ := strings.Cut(local, "-")
	s.ledger.locked(func() {
		if m := s.ledger.byName[name]; m == nil || !bytes.HasSuffix(raw, m.raw) {
			s.violation("B9: %s sent wrong bytes to %s", from.on, recipient)
		}
	})
	r := s.remote
	r.mu.Lock()
	defer r.mu.Unlock()
	if last := r.lastFrom[recipient]; last != nil && last.alive() && !last.on.retired.Load() {
		s.violation("duplicated: %s sent %s again, although %s has been running since it sent it", from.on, name, last.on)
	}
	r.lastFrom[recipient] = from
}

func (r *simRemote) received(recipient string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lastFrom[recipient] != nil
}
