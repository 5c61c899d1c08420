package jobs

import (
	"errors"
	"os"
	"path/filepath"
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

func TestKeptBackupsNeverShareOneBase(t *testing.T) {
	s := newSite(t)
	for _, service := range []*Service{s.a, s.b} {
		service.cfg.Source = trackingSource{source{m: s.Machine}}
		service.cfg.Lookup = func(name string) (string, bool) { return "3", name == "backup.keep" }
	}
	for _, fill := range []func(*storepb.Command){
		func(c *storepb.Command) {
			c.Op = &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatBackupDeltas}}
		},
		func(c *storepb.Command) { // a large base, so that the size of the deltas does not end the chain
			c.Op = &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: "large.key", Value: make([]byte, 30<<10)}}
		},
	} {
		_, err := s.Propose(t.Context(), fill)
		s.ok(err)
	}
	s.after(0, 0, 0)
	for i := range 5 {
		s.after(24*time.Hour, i+1, min(i+1, 3))
		newest, err := s.a.OpenNewest(t.Context(), t.TempDir())
		if s.ok(err); len(newest.Deltas) != i%2 {
			t.Fatalf("backup %d has %d deltas", i+1, len(newest.Deltas))
		}
	}
	if bases, err := os.ReadDir(filepath.Join(s.dir, "states")); err != nil || len(bases) != 2 {
		t.Errorf("%d bases are kept (%v)", len(bases), err)
	}
}
