package jobs

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup/repository"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// sampledSite is a state with mail, whose bodies follow from the queue ids as in statetest.Send.
type sampledSite struct {
	source
	t *testing.T
}

func (s sampledSite) container(id store.BodyID, suffix string) ([]byte, error) {
	v := s.m.View()
	defer v.Close()
	email, err := emailOf(v, id)
	if err != nil {
		return nil, err
	}
	enc := blob.NewEncoder(s.t.TempDir())
	_, _ = io.WriteString(enc, "Subject: "+email.QueueId+"\r\n\r\nx\r\n"+suffix)
	done, err := enc.Finish()
	if err != nil {
		return nil, err
	}
	return done.Bytes(), nil
}

func (s sampledSite) OpenBody(_ context.Context, id store.BodyID) (io.ReadCloser, int64, error) {
	raw, err := s.container(id, "")
	return io.NopCloser(bytes.NewReader(raw)), int64(len(raw)), err
}

func TestSampleComparesTheNewestBackupWithLiveMail(t *testing.T) {
	live, dir, scratch := statetest.New(t), filepath.Join(t.TempDir(), "backups"), filepath.Join(t.TempDir(), "scratch")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	site := sampledSite{source{m: live.Machine}, t}
	probes := live.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: true,
		Account: &storepb.Account{Address: state.DrillAddress}}}}).Id
	account := live.AddAccount("an@example.test")
	for id, to := range map[string]uint64{"kept": account, "deleted": account, "changed": account, "probe": probes} {
		live.Send(statetest.Queued{ID: id, Accounts: []uint64{to}})
	}
	live.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: probes}}})
	log := slog.New(slog.DiscardHandler)
	s := New(Config{ID: "a", Name: "a", DataDir: t.TempDir(), Store: live, Lookup: func(string) (string, bool) { return "", false }, Now: time.Now, Logger: log})
	must(s.save(t.Context(), &record{Target: place{Location: dir}}))
	open := func(_ context.Context, id store.BodyID) (blob.Reader, error) {
		v := live.View()
		defer v.Close()
		email, _ := emailOf(v, id)
		if email.GetQueueId() == "deleted" {
			return nil, store.ErrNotFound
		}
		raw, err := site.container(id, map[string]string{"changed": "more"}[email.GetQueueId()])
		must(err)
		return blob.NewReader(bytes.NewReader(raw), int64(len(raw)))
	}
	if _, err := s.Sample(t.Context(), 10, scratch, open); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("without a backup on this node: %v", err)
	}

	repo, err := repository.Init(t.Context(), repository.Config{BackupPlace: admin.BackupPlace{Location: dir}, Scratch: t.TempDir(), Fence: context.Cause}, "owner", false)
	must(err)
	_, err = repo.Take(t.Context(), site, time.Now(), log)
	must(err)
	got, err := s.Sample(t.Context(), 10, scratch, open)
	if err != nil || got.Compared != 2 || got.Deleted != 1 || got.Mismatched != 1 {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err = s.Sample(t.Context(), 2, scratch, open); err != nil || got.Compared+got.Deleted != 2 {
		t.Errorf("a sample of 2: %+v, %v", got, err)
	}
	if _, err := os.Stat(scratch); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the temporary directory is left: %v", err)
	}
}
