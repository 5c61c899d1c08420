package machine

import (
	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/store/state"
)

var _ cluster.RangeMachine = Machine{}

// OpenView implements cluster.RangeMachine.
func (m Machine) OpenView() (cluster.StateView, cluster.ViewInfo, error) {
	v := m.View()
	p, err := v.Position()
	if err != nil {
		v.Close()
		return nil, cluster.ViewInfo{}, err
	}
	return v, cluster.ViewInfo{Position: position(p), DiskBytes: int64(m.StoreMetrics().DiskBytes)}, nil
}

// OpenIncoming implements cluster.RangeMachine.
func (m Machine) OpenIncoming() (cluster.IncomingState, error) {
	in, err := m.Machine.OpenIncoming()
	if err != nil {
		return nil, err
	}
	return incoming{in}, nil
}

type incoming struct{ *state.Incoming }

// Activate implements cluster.IncomingState.
func (in incoming) Activate(at cluster.Position) error {
	p := logPosition(at.Configuration)
	p.Index, p.Term = at.Index, at.Term
	return refusal(in.Incoming.Activate(p))
}
