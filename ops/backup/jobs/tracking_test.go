package jobs

import (
	"errors"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// trackingSource is a source with the change tracking of a node.
type trackingSource struct{ source }

func (s trackingSource) StateView() (*state.View, error) { return s.m.View(), nil }

func (s trackingSource) TrackChanges(on bool, copied uint64) {
	NodeSource{Machine: s.m}.TrackChanges(on, copied)
}

func TestChangesAreTrackedOnlyWhileBackupsNeedThem(t *testing.T) {
	s := newSite(t)
	s.a.cfg.Source, s.b.cfg.Source = trackingSource{source{m: s.Machine}}, trackingSource{source{m: s.Machine}}
	propose := func(c *storepb.Command) {
		_, err := s.Propose(t.Context(), func(to *storepb.Command) { to.Op = c.Op })
		s.ok(err)
	}
	tracksSince := func(mark *state.Mark) bool {
		propose(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 1}}})
		v := s.View()
		defer v.Close()
		_, err := v.Mark()
		if mark != nil {
			_, err = v.DeltaSince(*mark)
		}
		if !errors.Is(err, state.ErrNotTracked) {
			s.ok(err)
		}
		return err == nil
	}
	if s.after(0, 0, 0); tracksSince(nil) {
		t.Error("changes are tracked below the format of deltas")
	}
	propose(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatBackupDeltas}}})
	var marks []state.Mark
	for i := range 2 {
		s.after(24*time.Hour, i+1, i+1)
		newest, err := s.a.OpenNewest(t.Context(), t.TempDir())
		if s.ok(err); len(newest.Deltas) != i {
			t.Fatalf("backup %d has %d deltas", i+1, len(newest.Deltas))
		}
		marks = append(marks, newest.Mark)
	}
	if tracksSince(&marks[0]) || !tracksSince(&marks[1]) {
		t.Error("the node does not keep exactly the changes since the newest backup")
	}
	_, err := s.a.SetTarget(t.Context(), admin.BackupTargetRequest{})
	if s.ok(errors.Join(err, s.a.look(t.Context()))); tracksSince(nil) {
		t.Error("changes are tracked without a target")
	}
}
