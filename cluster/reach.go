package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/quorumail/quorumail/cluster/transport"
)

// nextWayAfter is how long an address may be silent before the next one is tried beside it.
const nextWayAfter = 250 * time.Millisecond

// reach connects to a server at whichever of its addresses answers first. Configured are those that Raft's configuration names.
func (n *Node) reach(ctx context.Context, proto string, id ServerID, configured ...string) (net.Conn, error) {
	ways := n.book.ways(id, configured...)
	if len(ways) == 0 {
		return nil, fmt.Errorf("%s is not a member of the cluster", id)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	outcomes := make(chan dialled, len(ways))
	next := time.NewTimer(0)
	defer next.Stop()
	begun, failed := 0, &unreachedError{}
	for len(failed.tried) < len(ways) { // after ctx has ended every try fails at once
		select {
		case <-next.C:
			if begun < len(ways) {
				way := ways[begun]
				begun++
				go func() {
					c, err := n.cfg.Port.Dial(ctx, proto, string(id), way)
					outcomes <- dialled{way, c, err}
				}()
				next.Reset(nextWayAfter)
			}
		case d := <-outcomes:
			if d.err != nil {
				failed.tried = append(failed.tried, d)
				next.Reset(0)
				continue
			}
			cancel()
			closeLate(outcomes, begun-len(failed.tried)-1)
			n.book.worked(id, d.conn.RemoteAddr())
			return d.conn, nil
		}
	}
	slices.SortFunc(failed.tried, func(a, b dialled) int { return slices.Index(ways, a.way) - slices.Index(ways, b.way) })
	return nil, failed
}

// dialled is what came of one address.
type dialled struct {
	way  string
	conn net.Conn
	err  error
}

// closeLate waits for the tries that are under way still: another one was faster.
func closeLate(outcomes <-chan dialled, count int) {
	for range count {
		if d := <-outcomes; d.err == nil {
			d.conn.Close()
		}
	}
}

// configuredWays are the addresses of a server in the configurations that this node knows.
func (n *Node) configuredWays(id ServerID) (all []string) {
	for _, c := range []Configuration{n.latest(), n.cfg.Machine.Position().Configuration} {
		for _, s := range c.Servers {
			if s.ID == id {
				all = append(all, s.Address)
			}
		}
	}
	return all
}

// unreachedError tells at which addresses a server was sought in vain.
type unreachedError struct{ tried []dialled }

func (e *unreachedError) Error() string {
	var all []string
	for _, t := range e.tried {
		all = append(all, t.way+": "+plainReason(t.err))
	}
	return strings.Join(all, "; ")
}

func (e *unreachedError) Unwrap() (all []error) {
	for _, t := range e.tried {
		all = append(all, t.err)
	}
	return all
}

// plainReason says in a few words why nobody was reached.
func plainReason(err error) string {
	var name *net.DNSError
	var other transport.OtherNodeError
	switch {
	case errors.As(err, &name) && name.IsNotFound:
		return "name not found"
	case errors.As(err, &name):
		return "the name server does not answer"
	case errors.As(err, &other):
		return other.Error()
	case errors.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.ENETDOWN):
		return "no way through the network"
	case isTimeout(err):
		return "no answer"
	}
	return err.Error()
}

func isTimeout(err error) bool {
	var t net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) || errors.As(err, &t) && t.Timeout()
}
