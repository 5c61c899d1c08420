package backup_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// tierFirst records the first n messages as tiered. The site still supplies them, as a node would.
func (s *site) tierFirst(n int) {
	target := &storepb.TierTarget{Location: "https://s3.example.test/mail", Key: make([]byte, state.TierKeyBytes)}
	s.Do(&storepb.Command{Version: store.FormatTier, Op: &storepb.Command_SetTier{SetTier: &storepb.SetTier{Target: target}}})
	pack := &storepb.AddPack{Generation: 1, Epoch: 1, Name: "packs/a"}
	v := s.Machine().View()
	for _, placed := range s.placed[:n] {
		pack.Bodies = append(pack.Bodies, &storepb.PackedBody{Id: must(v.Email(store.EmailID(placed.Email))).BodyId, Length: 1100})
	}
	v.Close()
	s.Do(&storepb.Command{Version: store.FormatTier, Op: &storepb.Command_AddPack{AddPack: pack}})
}

func TestRestoreCopiesTieredMailUnlessToldToKeepIt(t *testing.T) {
	s, dir := newSite(t), t.TempDir()
	s.tierFirst(4)
	snapshot := s.take(6)
	must(backup.Take(t.Context(), s.OneNode, dir, backup.Quiet))
	for kind, restore := range map[string]func(backup.Target) (backup.Manifest, error){
		"scheduled": func(to backup.Target) (backup.Manifest, error) { return snapshot.Restore(t.Context(), to, false) },
		"manual":    func(to backup.Target) (backup.Manifest, error) { return backup.Restore(t.Context(), dir, to) },
	} {
		for keep, wantTiered := range map[bool]int64{false: 0, true: 4} {
			to := s.target()
			to.KeepTiered = keep
			must(restore(to))
			bodies := must(blob.Open(blob.Config{Dir: to.BlobDir}))
			m := must(state.Open(state.Config{Dir: to.StateDir, Blobs: bodies}))
			v := m.View()
			tier := must(v.Tier())
			v.Close()
			if local := bodies.Stats().Bodies; tier.Totals.LiveBodies != wantTiered || local != 6-wantTiered {
				t.Errorf("%s, keep %v: %d bodies are tiered and %d are local", kind, keep, tier.Totals.LiveBodies, local)
			}
			if len(tier.Target.Key) != state.TierKeyBytes || tier.Target.Owner == to.ClusterID {
				t.Errorf("%s, keep %v: the restored cluster lacks the key or owns the bucket: %v", kind, keep, tier.Target)
			}
			if err := errors.Join(m.Check(), m.Close(), bodies.Close()); err != nil {
				t.Error(err)
			}
		}
	}
}

// listOnly fails the test if it is given the ids of all wanted bodies in memory.
type listOnly struct {
	*repository.Snapshot
}

func (listOnly) EachBody(context.Context, backup.IDs, backup.PutBody) error {
	return errors.New("the ids were collected in memory")
}

func TestSeedLeavesTieredMailOut(t *testing.T) {
	s, dir := newSite(t), t.TempDir()
	s.tierFirst(4)
	must(backup.Take(t.Context(), s.OneNode, dir, backup.Quiet))
	for kind, from := range map[string]backup.Reader{"scheduled": listOnly{s.take(6)}, "manual": must(backup.OpenFolder(dir, time.Time{}))} {
		to := blob.NewMemory()
		for range 2 { // the second run finds the bodies in place
			report, err := backup.Seed{From: from, Scratch: t.TempDir(), To: to, Check: func(*state.View) error { return nil }}.Run(t.Context())
			if err != nil || report != (backup.SeedReport{Messages: 2}) || to.Stats().Bodies != 2 {
				t.Errorf("%s: %+v, and the replica has %d bodies (%v)", kind, report, to.Stats().Bodies, err)
			}
		}
	}
}
