package backup_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
)

func (s *site) record(of *repository.Snapshot) []byte {
	return must(os.ReadFile(filepath.Join(s.dir, "snapshots", of.ID)))
}

func (s *site) indexPath(pack string) string {
	return filepath.Join(s.dir, "indexes", filepath.Base(pack))
}

func TestBaseKeepsMostlyDeletedPacksWhileTheSourceFails(t *testing.T) {
	s := newSite(t)
	s.take(6)
	for _, i := range []int{1, 2, 4, 5} {
		s.Lose(s.placed[i])
	}
	s.reads, s.failAt = 0, 1
	snapshot := must(s.repo.Take(t.Context(), s, time.Now(), backup.Quiet))
	must(0, snapshot.Verify(t.Context(), time.Now(), 0))
	if packs := must(s.prune(1)); packs != 2 || s.reads != 4 {
		t.Errorf("%d packs are left after %d reads, want 2 after the attempts for one body", packs, s.reads)
	}
	s.restores(snapshot, s.Mail())
	s.take(2)
	if packs := must(s.prune(1)); packs != 1 {
		t.Errorf("%d packs are left once the source works again", packs)
	}
}

func TestFailedBackupLeavesNoStateBehind(t *testing.T) {
	s := newTrackingSite(t)
	for bases := range 2 { // first a base fails, then a delta
		s.deliver(1)
		s.reads, s.failAt = 0, 1
		if _, err := s.backUp(time.Hour); !errors.Is(err, store.ErrUnavailable) {
			t.Fatal(err)
		}
		if deltas, _ := os.ReadDir(filepath.Join(s.dir, "deltas")); s.count("states") != bases || len(deltas) != 0 {
			t.Errorf("%d bases and %d deltas are left, want %d and 0", s.count("states"), len(deltas), bases)
		}
		s.failAt = 0
		must(s.backUp(time.Hour))
	}
}

// loseOneBody takes a backup, loses a body on the node, and makes the next backup a base. It returns
// the pack with the last copy of that body.
func (s *trackingSite) loseOneBody() (pack string) {
	s.next(0, 100)
	lost := s.deliver(1)
	packs := s.next(1, 1).Packs
	s.SetLost(lost...)
	s.now = s.now.Add(5 * week)
	return packs[len(packs)-1]
}

func TestDeltaFindsALostBodyInAnOlderPack(t *testing.T) {
	s := newTrackingSite(t)
	path := filepath.Join(s.dir, s.loseOneBody())
	must(0, os.Rename(path, path+".away"))
	base := s.next(0, 0)
	must(0, os.Rename(path+".away", path))
	if delta := s.next(1, 0); base.Lost != 1 || delta.Lost != 0 {
		t.Fatalf("the base lacks %d bodies and the delta %d, want 1 and 0", base.Lost, delta.Lost)
	}
	must(s.prune(1))
	s.restores(must(s.repo.Find(t.Context(), time.Time{})), s.Mail())
}

func TestLastCopySurvivesAnUnusableIndex(t *testing.T) {
	s := newTrackingSite(t)
	index := s.indexPath(s.loseOneBody())
	must(0, errors.Join(os.Remove(index), os.Mkdir(index, 0o700))) // it opens, but cannot be read
	if _, err := s.backUp(time.Hour); err == nil {
		t.Error("a failed read passed for a damaged index")
	}
	must(0, errors.Join(os.Remove(index), os.WriteFile(index, []byte("damaged"), 0o600)))
	if snapshot := s.next(0, 0); snapshot.Lost != 0 {
		t.Errorf("with a damaged index, the backup lacks %d bodies", snapshot.Lost)
	}
}

func TestRecordDoesNotGrowWithThePacks(t *testing.T) {
	s := track(newSite(t), store.FormatBackupDeltas, 94, 1)
	s.next(0, 100)
	s.deliver(1)
	delta := s.next(1, 1)
	list := must(os.Stat(filepath.Join(s.dir, delta.PackLists[1])))
	if size := int64(len(s.record(delta))) + list.Size(); len(delta.Packs) != 101 || size > 2000 {
		t.Errorf("the record and the pack list of a delta with %d packs take %d bytes", len(delta.Packs), size)
	}
}

func TestDamagedPackListLosesNoMail(t *testing.T) {
	s := newTrackingSite(t)
	first, then := s.next(0, 100), s.Mail()
	must(0, backup.Flip(filepath.Join(s.dir, first.PackLists[0]), 250))
	s.wantGood(0)
	if err := first.Verify(t.Context(), s.now, 0); !errors.Is(err, backup.ErrDamaged) {
		t.Errorf("verification: %v", err)
	}
	for _, p := range s.placed[1:] {
		s.Lose(p)
	}
	s.next(0, 1)
	must(s.prune(2))
	s.restores(must(s.repo.FindToRestore(t.Context(), first.Taken)), then)
	if packs := must(s.prune(1)); packs != 1 || s.count("packlists") != 1 {
		t.Errorf("%d packs and %d pack lists are left for one message", packs, s.count("packlists"))
	}
}

func TestRecordAbove64MiBReadsBack(t *testing.T) {
	if os.Getenv("QUORUMAIL_LONG") == "" {
		t.Skip("set QUORUMAIL_LONG=1")
	}
	s := newSite(t)
	snapshot := s.take(6)
	snapshot.LostEmails = make([]store.EmailID, 4<<20)
	for i := range snapshot.LostEmails {
		snapshot.LostEmails[i] = 1 << 60
	}
	must(0, snapshot.Verify(t.Context(), time.Now(), 0)) // saves the record
	if size := len(s.record(snapshot)); size <= 64<<20 || !must(s.repo.List(t.Context()))[0].Good() {
		t.Errorf("a record of %d bytes is not good", size)
	}
}

func TestJobReadsEachRecordOnce(t *testing.T) {
	b := newBucketSite(t)
	s := track(b.site, store.FormatBackupDeltas, 20, 2900)
	base, delta := s.next(0, 26), s.next(1, 0)
	config := b.config()
	config.OneJob, config.CompareEvery = true, week
	s.repo = must(repository.Open(t.Context(), config))
	s.deliver(1)
	b.with(func() { b.packListings = 0 })
	s.next(2, 1)
	_, _, err := s.repo.Prune(t.Context(), repository.Retention{Last: 2, Zone: time.UTC})
	must(0, err)
	s.wantGood(2)
	var listings int
	downloads := b.with(func() { listings = b.packListings })
	for _, name := range []string{"snapshots/" + base.ID, "snapshots/" + delta.ID, base.PackLists[0]} {
		if downloads[name] != 1 {
			t.Errorf("%s was downloaded %d times", name, downloads[name])
		}
	}
	if listings != 2 {
		t.Errorf("the packs were listed %d times, want once before the backup and once after it", listings)
	}
}
