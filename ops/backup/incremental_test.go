package backup_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const week = 7 * 24 * time.Hour

// trackingSite is a site whose node tracks its changes. It counts what backups read from the node.
type trackingSite struct {
	*site
	now       time.Time
	readBytes int64
	opened    []store.BodyID
	asked     []store.BodyID // of LostAmong
	hidden    []byte         // the prefix of keys that seem to be absent, as after a fault in tracking
}

// track gives a site more mail, and a repository that compares deltas with the live state weekly.
func track(s *site, format uint32, messages int, packBytes int64) *trackingSite {
	ts := &trackingSite{site: s, now: time.Date(2026, 3, 1, 2, 0, 0, 0, time.UTC)}
	s.Machine().TrackChanges(true, 0)
	s.Do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: format}}})
	s.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingUndeleteWindow, Value: "0s"}}})
	ts.deliver(messages)
	s.repo = must(repository.Open(s.t.Context(), repository.Config{BackupPlace: s.at, Scratch: s.t.TempDir(), PackBytes: packBytes, Fence: context.Cause, CompareEvery: week}))
	return ts
}

func newTrackingSite(t *testing.T) *trackingSite {
	return track(newSite(t), store.FormatBackupDeltas, 94, 2900)
}

// deliver adds messages whose record in the state is larger than their body.
func (s *trackingSite) deliver(n int) (ids []store.BodyID) {
	spool := s.t.TempDir()
	for range n {
		text, summary, enc := "Subject: "+rand.Text()+"\r\n\r\n", make([]byte, 600), blob.NewEncoder(spool)
		must(rand.Read(summary))
		must(io.WriteString(enc, text))
		body := must(enc.Finish())
		id := body.ID([8]byte{1})
		ref := &storepb.BodyRef{Id: id[:], RawBytes: int64(len(text)), EncodedBytes: body.CompressedBytes, Inline: body.Bytes(), Epoch: 1}
		result := s.Do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{Body: ref, Summary: summary, Targets: []*storepb.Target{{Account: 1}}}}})
		s.placed, ids = append(s.placed, result.Placed[0]), append(ids, id)
	}
	return ids
}

func (s *trackingSite) OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, int64, error) {
	r, size, err := s.site.OpenBody(ctx, id)
	s.readBytes, s.opened = s.readBytes+size, append(s.opened, id)
	return r, size, err
}

func (s *trackingSite) LostAmong(ctx context.Context, ids iter.Seq[store.BodyID]) ([]store.BodyID, error) {
	s.asked = slices.Collect(ids)
	return s.Lost(ctx)
}

func (s *trackingSite) StateView() (*state.View, error) {
	v := s.Machine().View()
	v.Snapshot = countedSnapshot{v.Snapshot, s}
	return v, nil
}

type countedSnapshot struct {
	kv.Snapshot
	site *trackingSite
}

func (c countedSnapshot) Get(key []byte) ([]byte, error) {
	value, err := c.Snapshot.Get(key)
	c.site.readBytes += int64(len(key) + len(value))
	return value, err
}

func (c countedSnapshot) Iter(lower, upper []byte) (kv.Iterator, error) {
	it, err := c.Snapshot.Iter(lower, upper)
	return countedIterator{it, c.site}, err
}

type countedIterator struct {
	kv.Iterator
	site *trackingSite
}

func (c countedIterator) count(ok bool) bool {
	if ok {
		c.site.readBytes += int64(len(c.Key()) + len(c.Value()))
	}
	return ok
}

func (c countedIterator) First() bool { return c.count(c.Iterator.First()) }
func (c countedIterator) Next() bool  { return c.count(c.Iterator.Next()) }

func (c countedIterator) SeekGE(key []byte) bool {
	return c.count(c.Iterator.SeekGE(key)) && (c.site.hidden == nil || !bytes.HasPrefix(key, c.site.hidden))
}

// backUp takes and verifies a backup some time after the last one.
func (s *trackingSite) backUp(later time.Duration) (*repository.Snapshot, error) {
	s.now, s.readBytes, s.opened = s.now.Add(later), 0, nil
	snapshot, err := s.repo.Take(s.t.Context(), s, s.now, backup.Quiet)
	if err != nil {
		return nil, err
	}
	return snapshot, snapshot.Verify(s.t.Context(), s.now, week)
}

// next takes a good backup an hour later, which must have so many deltas and copy so many bodies.
func (s *trackingSite) next(deltas, bodies int) *repository.Snapshot {
	s.t.Helper()
	snapshot, err := s.backUp(time.Hour)
	if err != nil {
		s.t.Fatal(err)
	}
	if len(snapshot.Deltas) != deltas || len(s.opened) != bodies {
		s.t.Fatalf("the backup has %d deltas and copied %d bodies, want %d and %d", len(snapshot.Deltas), len(s.opened), deltas, bodies)
	}
	return snapshot
}

func (s *trackingSite) count(dir string) int { return len(must(os.ReadDir(filepath.Join(s.dir, dir)))) }

func TestSecondBackupIsInProportionToTheChanges(t *testing.T) {
	const messages = 3000
	b := newBucketSite(t)
	s := track(b.site, store.FormatBackupDeltas, messages, 64<<10)
	measure := func(deltas, bodies int) (cost [3]int64) {
		b.with(func() { b.sent, b.received = 0, 0 })
		s.next(deltas, bodies)
		_, _, err := s.repo.Prune(t.Context(), repository.Retention{Last: 14, Zone: time.UTC})
		must(0, err)
		b.with(func() { cost = [3]int64{s.readBytes, b.received, b.sent} })
		return cost
	}
	first := measure(0, messages+6)
	arrived := s.deliver(messages / 100)
	second := measure(1, len(arrived))
	for i, what := range []string{"read from the node", "uploaded", "downloaded"} {
		t.Logf("%s: %d bytes, then %d (%.1f %%)", what, first[i], second[i], 100*float64(second[i])/float64(first[i]))
		if 100*second[i] > 3*first[i] {
			t.Errorf("after 1 %% of new mail, more than 3 %% of the bytes were %s", what)
		}
	}
	if !slices.Equal(s.opened, arrived) {
		t.Error("the bodies were not read in order of arrival")
	}
	if !slices.Equal(s.asked, arrived) {
		t.Errorf("the node was asked about the loss of %d bodies, want the %d new ones", len(s.asked), len(arrived))
	}
}

func TestEveryBackupOfAChainRestores(t *testing.T) {
	s := newTrackingSite(t)
	taken, mail := []*repository.Snapshot{s.next(0, 100)}, []map[store.UID]string{s.Mail()}
	for i := range 3 {
		s.deliver(3)
		s.Lose(s.placed[i])
		s.Lose(s.placed[len(s.placed)-1])
		taken, mail = append(taken, s.next(i+1, 2)), append(mail, s.Mail())
	}
	if _, err := s.prune(2); err != nil || s.count("snapshots") != 2 {
		t.Fatal(err, s.count("snapshots"))
	}
	for i := 2; i < len(taken); i++ {
		snapshot := must(s.repo.FindToRestore(t.Context(), taken[i].Taken))
		must(0, snapshot.Verify(t.Context(), s.now, 0))
		s.restores(snapshot, mail[i])
	}
	seeded := must(backup.Seed{From: taken[3], Scratch: t.TempDir(), To: blob.NewMemory(), Check: func(*state.View) error { return nil }}.Run(t.Context()))
	if seeded.Messages != 103 || seeded.Skipped != 0 || taken[3].Messages != 103 {
		t.Errorf("seeded %+v from a backup of %d messages, want 103", seeded, taken[3].Messages)
	}
}

func TestNewBaseEndsAChain(t *testing.T) {
	for name, change := range map[string]func(*trackingSite){
		"its base is old":      func(s *trackingSite) { s.now = s.now.Add(5 * week) },
		"its deltas are large": func(s *trackingSite) { s.deliver(60); s.next(2, 60) },
		"it is long": func(s *trackingSite) {
			for i := 2; i <= 30; i++ {
				s.next(i, 0)
			}
		},
		"changes were not tracked": func(s *trackingSite) {
			s.Machine().TrackChanges(false, 0)
			s.Lose(s.placed[50])
			s.Machine().TrackChanges(true, 0)
		},
		"a delta is missing":        func(s *trackingSite) { must(0, os.RemoveAll(filepath.Join(s.dir, "deltas"))) },
		"a backup was not verified": func(s *trackingSite) { must(s.repo.Take(t.Context(), s, s.now, backup.Quiet)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newTrackingSite(t)
			s.next(0, 100)
			s.next(1, 0)
			change(s)
			s.next(0, 0)
			s.next(1, 0)
			if must(s.prune(1)); s.count("states") != 1 || s.count("deltas") != 1 {
				t.Errorf("%d bases and %d deltas are left, want one of each", s.count("states"), s.count("deltas"))
			}
		})
	}
}

func TestDeletingMuchMailFreesPacks(t *testing.T) {
	s := newTrackingSite(t)
	before := len(s.next(0, 100).Packs)
	for _, p := range s.placed[1:] {
		s.Lose(p)
	}
	s.next(0, 1)
	if packs := must(s.prune(1)); packs != 1 {
		t.Errorf("%d of %d packs are left for one message", packs, before)
	}
}

func TestDamageToAChainIsFoundAndNotBuiltUpon(t *testing.T) {
	for object, wantGood := range []int{0, 1, 2} {
		s := newTrackingSite(t)
		s.next(0, 100)
		s.next(1, 0)
		last := s.next(2, 0)
		must(0, backup.Flip(filepath.Join(s.dir, []string{last.State, last.Deltas[0].Name, last.Deltas[1].Name}[object]), 300))
		if _, err := s.backUp(week); !errors.Is(err, backup.ErrDamaged) {
			t.Fatalf("the weekly verification after damage to object %d: %v", object, err)
		}
		s.wantGood(wantGood)
		if _, err := last.Restore(t.Context(), s.target(), true); !errors.Is(err, backup.ErrDamaged) {
			t.Errorf("restore: %v", err)
		}
		s.restores(s.next(0, 0), s.Mail())
	}
}

func (s *trackingSite) wantGood(want int) {
	s.t.Helper()
	good := 0
	for _, b := range must(s.repo.List(s.t.Context())) {
		if b.Good() {
			good++
		}
	}
	if good != want {
		s.t.Errorf("%d backups are good, want %d", good, want)
	}
}

func TestRoutineVerificationReadsWhatIsNew(t *testing.T) {
	for _, name := range []func(*repository.Snapshot) string{
		func(s *repository.Snapshot) string { return s.Deltas[0].Name },
		func(s *repository.Snapshot) string { return s.Packs[len(s.Packs)-1] },
	} {
		s := newTrackingSite(t)
		s.next(0, 100)
		s.deliver(2)
		snapshot := must(s.repo.Take(t.Context(), s, s.now, backup.Quiet))
		must(0, backup.Flip(filepath.Join(s.dir, name(snapshot)), 300))
		if err := snapshot.Verify(t.Context(), s.now, week); !errors.Is(err, backup.ErrDamaged) {
			t.Errorf("with damage to %s: %v", name(snapshot), err)
		}
	}
}

// A delta that lacks a setting breaks no invariant. Only the comparison with the live state finds it.
func TestWrongDeltaIsFoundByTheWeeklyComparison(t *testing.T) {
	s := newTrackingSite(t)
	s.next(0, 100)
	must(s.backUp(week))
	s.Do(&storepb.Command{Op: &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: "new.key", Value: []byte("secret")}}})
	s.hidden = []byte("R\x00\x00K")
	wrong := s.next(2, 0)
	s.hidden = nil
	must(0, wrong.Verify(t.Context(), s.now.Add(week/2), 0)) // a manual verification must not put the comparison off
	if _, err := s.backUp(week); !errors.Is(err, backup.ErrDamaged) {
		t.Fatalf("a week later: %v", err)
	}
	s.wantGood(2)
	s.next(0, 0)
}

func TestWrongDeltaIsFoundWhenItsChainEnds(t *testing.T) {
	for hidden, wantGood := range map[string]int{"no such key": 3, "R\x00\x00K": 2} {
		s := newTrackingSite(t)
		s.next(0, 100)
		s.Do(&storepb.Command{Op: &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: "new.key", Value: []byte("secret")}}})
		s.hidden = []byte(hidden)
		s.next(1, 0)
		s.hidden, s.now = nil, s.now.Add(5*week)
		s.deliver(1)
		s.next(0, 1)
		s.wantGood(wantGood)
	}
}

func TestLostBodiesAreTriedAgain(t *testing.T) {
	s := newTrackingSite(t)
	lost := s.deliver(3)
	s.SetLost(lost...)
	s.next(0, 100)
	for i, step := range []struct {
		change       func()
		copied, lost int
	}{
		{func() {}, 0, 3},
		{func() { s.SetLost(lost[1:]...) }, 1, 2},
		{func() { s.Lose(s.placed[len(s.placed)-1]) }, 0, 1},
		{func() { s.SetLost() }, 1, 0},
	} {
		step.change()
		snapshot := s.next(i+1, step.copied)
		if err := snapshot.Verify(t.Context(), s.now, 0); err != nil || snapshot.Lost != int64(step.lost) {
			t.Fatalf("step %d: %d bodies are lost, want %d (%v)", i, snapshot.Lost, step.lost, err)
		}
	}
}

func TestInterruptedDeltaKeepsItsPacks(t *testing.T) {
	s := newTrackingSite(t)
	s.next(0, 100)
	for range 6 {
		noise := make([]byte, 1000)
		must(rand.Read(noise))
		s.Add(string(noise))
	}
	s.reads, s.failAt = 0, 5
	if _, err := s.backUp(time.Hour); !errors.Is(err, store.ErrUnavailable) {
		t.Fatal(err)
	}
	s.failAt = 0
	s.restores(s.next(1, 3), s.Mail())
}

func TestBackupsBelowFormat9SuitTheOlderBinary(t *testing.T) {
	s := track(newSite(t), store.FormatBackupDeltas-1, 94, 2900)
	s.next(0, 100)
	if second := s.next(0, 0); second.Version != store.FormatBackupDeltas-1 {
		t.Errorf("the backup requires format %d", second.Version)
	}
	s.Do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatBackupDeltas}}})
	s.next(0, 0)
	s.restores(s.next(1, 0), s.Mail())
}

// Version 0.2.0 does not know pack lists, but prunes nothing while it keeps a record without a state.
// When it rewrites a record, it drops the fields that it does not know.
func TestOlderBinaryCannotBreakAChainUnnoticed(t *testing.T) {
	s := newTrackingSite(t)
	base, second := s.next(0, 100), s.next(1, 0)
	if second.State != base.State || filepath.Dir(second.Deltas[0].Name) != "deltas" || second.Version < store.FormatBackupDeltas {
		t.Errorf("the older binary could prune or restore a part of %+v", second)
	}
	for _, snapshot := range []*repository.Snapshot{base, second} {
		if !bytes.Contains(s.record(snapshot), []byte(`"state":""`)) {
			t.Errorf("the older binary would prune the packs of %s", s.record(snapshot))
		}
	}
	raw := must(json.Marshal(map[string]any{"id": second.ID, "taken": second.Taken, "version": second.Version, "state": second.State, "packs": second.Packs}))
	sum := sha256.Sum256(raw)
	must(0, os.WriteFile(filepath.Join(s.dir, "snapshots", second.ID), fmt.Appendf(nil, `{"snapshot":%s,"sha256":%s}`, raw, must(json.Marshal(sum[:]))), 0o600))
	if _, err := must(s.repo.Find(t.Context(), time.Time{})).OpenState(t.Context()); !errors.Is(err, backup.ErrDamaged) {
		t.Errorf("a record without its deltas: %v", err)
	}
}
