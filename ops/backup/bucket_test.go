package backup_test

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
)

// bucketSite is a site whose repository is in a bucket with faults.
type bucketSite struct {
	*site
	mu             sync.Mutex
	written        map[string]bool
	downloads      map[string]int // by object
	sent, received int64          // bytes, by the bucket
	packListings   int
	writeOnce      bool
	refuse         string // an object that cannot be read
	corrupt        bool   // the first download of each object has a wrong byte
}

func newBucketSite(t *testing.T) *bucketSite {
	b, backend := &bucketSite{site: newSite(t), written: map[string]bool{}, downloads: map[string]int{}}, s3mem.New()
	must(0, backend.CreateBucket("backups"))
	s3 := gofakes3.New(backend).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b.mu.Lock()
		defer b.mu.Unlock()
		name, isObject := strings.CutPrefix(r.URL.Path, "/backups/mail/")
		if b.writeOnce && (r.Method == http.MethodDelete || r.Method == http.MethodPut && b.written[name]) || name == b.refuse {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if r.URL.Query().Get("prefix") == "mail/packs/" {
			b.packListings++
		}
		answer := httptest.NewRecorder()
		s3.ServeHTTP(answer, r)
		b.written[name] = b.written[name] || r.Method == http.MethodPut
		if isObject && r.Method == http.MethodGet && answer.Code == http.StatusOK {
			if b.downloads[name]++; b.corrupt && b.downloads[name] == 1 {
				answer.Body.Bytes()[answer.Body.Len()/2]++
			}
		}
		b.sent, b.received = b.sent+int64(answer.Body.Len()), b.received+max(r.ContentLength, 0)
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		w.Write(answer.Body.Bytes())
	}))
	t.Cleanup(server.Close)
	b.at = admin.BackupPlace{Location: server.URL + "/backups/mail", AccessKey: "key", SecretKey: "secret"}
	b.repo = must(repository.Init(t.Context(), b.config(), "us", false))
	return b
}

func (b *bucketSite) config() repository.Config {
	return repository.Config{BackupPlace: b.at, Scratch: b.t.TempDir(), PackBytes: 2900, Fence: context.Cause}
}

// with changes the faults, and returns the downloads since the last call.
func (b *bucketSite) with(change func()) map[string]int {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
	downloads := b.downloads
	b.downloads = map[string]int{}
	return downloads
}

func storedBodies(to backup.Target) (n int) {
	bodies := must(blob.Open(blob.Config{Dir: to.BlobDir}))
	defer bodies.Close()
	must(0, bodies.Each(func(id store.BodyID, _ uint64, _ int64) error { n++; return bodies.Verify(id) }))
	return n
}

func TestRestoreResumes(t *testing.T) {
	b := newBucketSite(t)
	snapshot, to := b.take(6), b.target()
	b.with(func() { b.refuse = snapshot.Packs[1] })
	if _, err := snapshot.Restore(t.Context(), to, true); err == nil || !strings.Contains(err.Error(), "3 of 6 messages") {
		t.Fatalf("with a pack that cannot be downloaded: %v", err)
	}
	b.with(func() { b.refuse = "" })
	must(snapshot.Restore(t.Context(), to, false))
	got := b.with(func() {})
	if got[snapshot.State] != 0 || got[snapshot.Packs[0]] != 0 || got[snapshot.Packs[1]] != 1 || storedBodies(to) != 6 {
		t.Errorf("the second restore downloaded %v", got)
	}
	if _, err := os.Stat(to.StateDir + ".download"); err == nil {
		t.Error("the downloaded state was left behind")
	}
}

func TestResumedRestoreTrustsNothingUnchecked(t *testing.T) {
	b := newBucketSite(t)
	snapshot, to := b.take(6), b.target()
	b.with(func() { b.refuse = snapshot.Packs[1] })
	interrupt := func() {
		if _, err := snapshot.Restore(t.Context(), to, false); err == nil {
			t.Fatal("the restore was not interrupted")
		}
	}
	interrupt()
	must(0, backup.Flip(must(filepath.Glob(to.BlobDir + "/seg-*"))[0], 700))
	must(0, backup.Flip(must(filepath.Glob(to.StateDir + ".download/*"))[0], 50))
	b.with(func() {})
	interrupt()
	if got := b.with(func() {}); got[snapshot.State] != 1 || got[snapshot.Packs[0]] != 1 || storedBodies(to) != 3 {
		t.Errorf("after local damage, it downloaded %v", got)
	}
	must(newSite(t).take(6).Restore(t.Context(), to, false))
	if n := storedBodies(to); n != 6 {
		t.Errorf("%d bodies after restoring another cluster's 6", n)
	}
}

func TestCorruptDownloadIsRepeated(t *testing.T) {
	b := newBucketSite(t)
	b.take(6)
	b.with(func() { b.corrupt = true })
	b.restores(must(b.repo.FindToRestore(t.Context(), time.Time{})), b.Mail())
}

func TestBucketThatForbidsDeletingAndOverwriting(t *testing.T) {
	b := newBucketSite(t)
	b.with(func() { b.writeOnce = true })
	b.take(6)
	b.take(0)
	keep := repository.Retention{Last: 1, Zone: time.UTC}
	if pruned, freed, err := b.repo.Prune(t.Context(), keep); !errors.Is(err, objects.ErrDenied) || pruned != 0 || freed != 0 {
		t.Errorf("pruned %d backups and %d bytes: %v", pruned, freed, err)
	}
	must(repository.Init(t.Context(), b.config(), "successor", true))
	repo := must(repository.Open(t.Context(), b.config()))
	if list := must(repo.List(t.Context())); repo.OwnedBy("successor") != nil || len(list) != 2 || !list[0].Good() || !list[1].Good() {
		t.Errorf("after the adoption: %+v, %v", list, repo.OwnedBy("successor"))
	}
	b.with(func() { b.writeOnce = false })
	if pruned, _, err := repo.Prune(t.Context(), keep); err != nil || pruned != 1 || len(must(repo.List(t.Context()))) != 1 {
		t.Errorf("with the right to delete, pruned %d: %v", pruned, err)
	}
	b.restores(must(repo.Find(t.Context(), time.Time{})), b.Mail())
}

func TestBackupAfterALossIsComplete(t *testing.T) {
	for name, lose := range map[string]func(string) error{"removed": os.Remove, "truncated": func(path string) error { return os.Truncate(path, 100) }} {
		s := newSite(t)
		must(0, lose(filepath.Join(s.dir, s.take(6).Packs[0])))
		if list := must(s.repo.List(t.Context())); list[0].Good() {
			t.Errorf("a backup with a %s pack is listed as good", name)
		}
		s.restores(s.take(3), s.Mail())
	}
}
