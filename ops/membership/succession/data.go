package succession

import (
	"context"
	"errors"
	"net"

	"github.com/quorumail/quorumail/cluster/transport"
)

// FormerMember is a member of a cluster that this node has succeeded.
type FormerMember struct {
	Peer
	self  *transport.Identity
	claim message
}

// Members returns the other members of the cluster that this node was last recovered from.
func (s *Successor) Members() (all []FormerMember) {
	last := len(s.identities) - 1
	if last < 0 {
		return nil
	}
	members, claim := s.claim(last)
	claim.Data = true
	for _, p := range members {
		all = append(all, FormerMember{p, s.identities[last], claim})
	}
	return all
}

// Dial returns a connection on which the member serves its mail: see Member.ServeWithData.
func (f FormerMember) Dial(ctx context.Context) (c net.Conn, err error) {
	first := errors.New("its address is not known")
	for i, address := range f.Addresses {
		if c, err = f.dialAt(ctx, address); err == nil {
			return c, nil
		}
		if i == 0 {
			first = err
		}
	}
	return nil, first
}

func (f FormerMember) dialAt(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	c, err := f.self.DialSuccession(ctx, string(f.ID), address)
	if err != nil {
		return nil, err
	}
	reply, err := exchange(ctx, c, f.claim)
	switch {
	case err != nil:
	case reply.Data:
		return c, nil
	case reply.Role == roleMember:
		err = errors.New(`it has not stopped serving: let it reach this node's cluster address, or run "quorumail cluster supersede" here`)
	default:
		err = errors.New("it was recovered, or belongs to another successor")
	}
	_ = c.Close() // the first error says more
	return nil, err
}
