// Package machine joins the replicated state to the cluster, which knows no mail: entries of the log become the state's, and back.
package machine

import (
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Machine makes the state a cluster.Machine.
type Machine struct{ *state.Machine }

var _ cluster.Salvager = Machine{}

// Of makes it of a state.
func Of(s *state.Machine) Machine { return Machine{s} }

// Apply implements cluster.Machine.
func (m Machine) Apply(entries []cluster.Entry) error {
	out := make([]state.Entry, len(entries))
	for i, e := range entries {
		out[i] = state.Entry{Index: e.Index, Term: e.Term, Command: e.Command}
		if c := e.Configuration; c != nil {
			out[i].Configuration = logPosition(*c)
		}
	}
	return m.Machine.Apply(out)
}

func logPosition(c cluster.Configuration) *storepb.LogPosition {
	p := &storepb.LogPosition{ConfigurationIndex: c.Index}
	for _, s := range c.Servers {
		p.Servers = append(p.Servers, &storepb.ConfiguredServer{Id: string(s.ID), Address: s.Address, Voter: s.Voter})
	}
	return p
}

// Position implements cluster.Machine.
func (m Machine) Position() cluster.Position { return position(m.Machine.Position()) }

func position(p *storepb.LogPosition) cluster.Position {
	out := cluster.Position{Index: p.Index, Term: p.Term, Configuration: cluster.Configuration{Index: p.ConfigurationIndex}}
	for _, s := range p.Servers {
		out.Configuration.Servers = append(out.Configuration.Servers, cluster.Server{ID: cluster.ServerID(s.Id), Address: s.Address, Voter: s.Voter})
	}
	return out
}

// Restore implements cluster.Machine.
func (m Machine) Restore(r io.Reader) error { return refusal(m.Machine.Restore(r)) }

// refusal gives the refusal of a snapshot the name that the cluster knows.
func refusal(err error) error {
	if errors.Is(err, state.ErrDiverged) {
		return fmt.Errorf("%w: %w", cluster.ErrDiverged, err)
	}
	return err
}

// Checkpoint implements cluster.Machine.
func (m Machine) Checkpoint() (cluster.Position, int64, io.ReadCloser, error) {
	p, size, r, err := m.Machine.Checkpoint()
	if err != nil {
		return cluster.Position{}, 0, nil, err
	}
	return position(p), size, r, nil
}
