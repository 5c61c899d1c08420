package jobs

import (
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// StateView implements repository.TrackingSource.
func (s NodeSource) StateView() (*state.View, error) {
	if err := s.refuseWitness(); err != nil {
		return nil, err
	}
	return s.Machine.View(), nil
}

// TrackChanges is state.Machine.TrackChanges, but tracks nothing while the data format allows no deltas.
func (s NodeSource) TrackChanges(on bool, copied uint64) {
	v := s.Machine.View()
	defer v.Close()
	if cluster, err := v.Cluster(); err == nil { // otherwise the next call tries again
		s.Machine.TrackChanges(on && cluster.Version >= store.FormatBackupDeltas, copied)
	}
}
