package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/cluster"
)

// move is a member whose address in Raft's configuration is not the one that it told when it started.
type move struct {
	member cluster.Server
	to     string
}

func (s snapshot) moves() (all []move) {
	for _, x := range s.config.Servers {
		if known := s.servers[x.ID]; known.GetAddress() != "" && known.Address != x.Address && !known.Removed {
			all = append(all, move{x, known.Address})
		}
	}
	return all
}

// readdress notes where members are reached now. Raft takes no two members at one address, so a member that got the address of another one
// waits until that one's new address is noted; where they wait for each other, as after machines exchanged their addresses, the first one is put
// at a name of its own meanwhile. The nodes find each other all the time (package cluster).
func (m *Manager) readdress(ctx context.Context, s snapshot) (bool, error) {
	moves := s.moves()
	var waiting error
	for _, x := range moves {
		holder := slices.IndexFunc(s.config.Servers, func(o cluster.Server) bool { return o.Address == x.to })
		if holder < 0 {
			return m.noteMove(ctx, s, x)
		}
		if other := s.config.Servers[holder].ID; !slices.ContainsFunc(moves, func(o move) bool { return o.member.ID == other }) {
			waiting = errors.Join(waiting, fmt.Errorf("%s has moved to %s, which was the address of %s: remove that node if it is permanently gone", s.name(x.member.ID), x.to, s.name(other)))
		}
	}
	if len(moves) == 0 || waiting != nil {
		return false, waiting
	}
	x := moves[0]
	x.to = string(x.member.ID) + ".moving.invalid:1"
	return m.noteMove(ctx, s, x)
}

func (m *Manager) noteMove(ctx context.Context, s snapshot, x move) (bool, error) {
	if err := m.cfg.Cluster.Readdress(ctx, x.member, x.to, s.config.Index); err != nil {
		return false, fmt.Errorf("record that %s has moved to %s: %w", s.name(x.member.ID), x.to, err)
	}
	m.cfg.Logger.Info("a node's address changed", "pkg", "membership", "node", x.member.ID, "address", x.to)
	m.again()
	return true, nil
}
