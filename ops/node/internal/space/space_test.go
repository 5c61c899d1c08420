package space

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// site is a real state and data directory. The members n1 and n2 both answer from them.
type site struct {
	*statetest.Alone
	*Service
	t         *testing.T
	handlers  map[string]func(context.Context, cluster.ServerID, []byte) ([]byte, error)
	n2        error // what calls to n2 fail with
	obstacles replica.Obstacles
	freeDisk  uint64
	truncated int
	messages  byte
}

func newSite(t *testing.T) *site {
	s := &site{Alone: statetest.New(t), t: t, freeDisk: 100 << 20,
		handlers: map[string]func(context.Context, cluster.ServerID, []byte) ([]byte, error){}}
	s.Service = New(Config{DataDir: t.TempDir(), MinFreeBytes: 16 << 20, Cluster: s, Replica: s, CompactState: s.Compact,
		DiskSpace: func(string) (uint64, uint64, error) { return s.freeDisk, 1 << 30, nil },
		Bodies:    func() blob.Usage { return blob.Usage{GarbageBytes: 64 << 10, ReclaimableBytes: 32 << 10} },
		NameOf:    func(id cluster.ServerID) string { return string(id) }, Logger: slog.New(slog.DiscardHandler)})
	return s
}

func (s *site) Configuration() cluster.Configuration {
	return cluster.Configuration{Servers: []cluster.Server{{ID: "n2"}, {ID: "n1"}}}
}

func (s *site) Handle(method string, h func(context.Context, cluster.ServerID, []byte) ([]byte, error)) {
	s.handlers[method] = h
}

func (s *site) Call(ctx context.Context, to cluster.ServerID, method string, req []byte) ([]byte, error) {
	if to == "n2" && s.n2 != nil {
		return nil, s.n2
	}
	return s.handlers[method](ctx, to, req)
}

func (s *site) TruncateLog(uint64) error     { s.truncated++; return nil }
func (s *site) DiskThreshold() (int64, bool) { return 16 << 20, s.freeDisk < 16<<20 }

func (s *site) FreeSpace(context.Context) (replica.Obstacles, error) { return s.obstacles, nil }

func (s *site) write(name string, kib int) {
	path := filepath.Join(s.cfg.DataDir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, make([]byte, kib<<10), 0o600)); err != nil {
		s.t.Fatal(err)
	}
}

// add stores a message whose body takes size bytes, and twice as many uncompressed.
func (s *site) add(size int64, m *storepb.AddMessage) {
	s.messages++
	m.Body = &storepb.BodyRef{Id: fmt.Appendf(nil, "%40d", s.messages), RawBytes: 2 * size, EncodedBytes: size, Epoch: 1}
	for _, server := range []string{statetest.ServerA, statetest.ServerB} {
		m.Body.Quorum = append(m.Body.Quorum, &storepb.Ack{Server: server, DataIncarnation: []byte(server)})
	}
	m.QueueId = fmt.Sprint("q", s.messages)
	s.Do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: m}})
}

func (s *site) folder(account uint64, name, use string) *storepb.Target {
	op := &storepb.CreateMailbox{Account: account, Name: name, SpecialUse: use}
	return &storepb.Target{Account: account, Mailbox: s.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: op}}).Id}
}

func TestReportCountsEachBodyOnce(t *testing.T) {
	s := newSite(t)
	an, binh, gone := s.AddAccount("an@example.test"), s.AddAccount("binh@example.test"), s.AddAccount("gone@example.test")
	old, inbox := s.folder(an, "Old", ""), &storepb.Target{Account: binh}
	v := s.View()
	trash, err := v.MailboxForUse(1, `\Trash`)
	v.Close()
	if err != nil || trash == 0 {
		t.Fatal(trash, err)
	}
	to := func(targets ...*storepb.Target) *storepb.AddMessage { return &storepb.AddMessage{Targets: targets} }
	s.add(1, to(inbox))
	s.add(2, to(inbox, old)) // purging one copy would free nothing
	s.add(4, to(old))
	s.add(8, to(&storepb.Target{Account: an, Mailbox: uint64(trash)}))
	s.add(16, to(&storepb.Target{Account: gone}))
	s.add(32, &storepb.AddMessage{Queued: statetest.RemoteEntries("x@remote.test")})
	s.add(64, &storepb.AddMessage{Queued: []*storepb.QueueEntry{{Queue: 1, Address: "an@example.test", Held: true, Quarantined: true}}})
	s.add(128, &storepb.AddMessage{UploadedBy: an})
	s.Do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: an, Mailbox: old.Mailbox, All: true}}})
	s.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: gone}}})
	s.Do(&storepb.Command{Op: &storepb.Command_HoldSweeps{HoldSweeps: &storepb.HoldSweeps{Id: make([]byte, 16), ForMs: 1000}}})

	got, err := s.report(t.Context(), admin.Empty{})
	want := admin.MailSpace{MailboxesBytes: 3, DeletedBytes: 4, TrashAndJunkBytes: 8, RemovedAccountsBytes: 16, QueueBytes: 32, QuarantineBytes: 64, UploadsBytes: 128}
	if err != nil || got.Mail != want {
		t.Errorf("got %+v, %v", got.Mail, err)
	}
	if accounts := fmt.Sprint(got.Accounts); accounts != "[{gone@example.test true 0 0 32} {an@example.test false 0 16 12} {binh@example.test false 6 0 0}]" {
		t.Errorf("accounts: %s", accounts)
	}
	if len(got.Notes) != 1 || !strings.Contains(got.Notes[0], "a backup is running") {
		t.Errorf("notes: %q", got.Notes)
	}
}

func TestReportMeasuresEachNodeWithoutAQuorum(t *testing.T) {
	s := newSite(t)
	s.BarrierError, s.n2 = errors.New("no leader"), transport.RemoteError{Text: `there is no call "space/measure"`}
	for name, kib := range map[string]int{"blobs/seg-1": 256, "blobs/index/1.sst": 64, "state/kv-1/1.sst": 64, "raft/01.wal": 128, "raft/02.wal": 64,
		"search/1": 320, "backup-scratch/x/y": 384, "core": 448} {
		s.write(name, kib)
	}
	got, err := s.report(t.Context(), admin.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	want := admin.NodeSpace{Name: "n1", Path: s.cfg.DataDir, TotalBytes: 1 << 30, FreeBytes: 100 << 20, ThresholdBytes: 16 << 20,
		FreeableBytes: 160 << 10, BodiesBytes: 192 << 10, UncompactedBytes: 64 << 10, StateBytes: 128 << 10, RaftLogBytes: 192 << 10,
		SearchIndexBytes: 320 << 10, BackupScratchBytes: 384 << 10, OtherFilesBytes: 448 << 10, OutsideBytes: 924<<20 - 1728<<10}
	if got.Nodes[0] != want || !strings.Contains(got.Nodes[1].Error, "older version") || !strings.Contains(fmt.Sprint(got.Notes), "no quorum") {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestFreeKeepsTheLogForANodeThatIsDown(t *testing.T) {
	s := newSite(t)
	s.write("raft/01.wal", 64)
	s.write("raft/02.wal", 64)
	s.n2, s.obstacles.Backup = errors.New("connection refused"), true
	got, err := s.free(t.Context(), admin.Empty{})
	if said := fmt.Sprint(got.Nodes[0].Obstacles); err != nil || s.truncated > 0 || !strings.Contains(said, "backup") || !strings.HasSuffix(said, ": n2]") ||
		!strings.Contains(got.Nodes[1].Error, "down") {
		t.Errorf("got %+v, %v, %d truncations", got, err, s.truncated)
	}
	s.n2, s.obstacles.Backup = nil, false
	if got, err = s.free(t.Context(), admin.Empty{}); err != nil || s.truncated != 2 || len(got.Nodes[0].Obstacles) > 0 {
		t.Errorf("got %+v, %v, %d truncations", got, err, s.truncated)
	}
	s.freeDisk = 1 << 20
	if why, err := s.truncateLog(t.Context()); err != nil || s.truncated != 2 || !strings.Contains(why, "needs 24 MiB") {
		t.Errorf("without room for a snapshot: %q, %v", why, err)
	}
}

func TestReserveIsReleasedOnlyOnAFullDisk(t *testing.T) {
	s := newSite(t)
	for _, step := range []struct {
		freeMiB uint64
		held    bool
	}{{20, false}, {100, true}, {10, true}, {3, false}, {11, false}, {48, true}} {
		s.freeDisk = step.freeMiB << 20
		r := OpenReserve(ReserveConfig{DataDir: s.cfg.DataDir, MinFreeBytes: s.cfg.MinFreeBytes, Logger: s.cfg.Logger, // as after a restart
			FreeBytes: func() (int64, error) { return int64(s.freeDisk), nil }})
		r.adjust()
		n, err := s.measure()
		if want := step.held && !r.failed; err != nil || (n.ReserveBytes >= 16<<20) != want || step.freeMiB == 3 && !r.failed && n.ReserveBytes != 8<<20 {
			t.Errorf("%+v: %d bytes, %v", step, n.ReserveBytes, err)
		}
	}
}

func TestLowDiskDoesNotRepeatAUselessTruncation(t *testing.T) {
	s := newSite(t)
	s.cfg.Replica = lowDisk{s}
	s.write("raft/01.wal", 64) // it holds some of the entries that are kept
	s.write("raft/02.wal", 64)
	var last truncation
	now := time.Now()
	expect := func(after time.Duration, want int) {
		t.Helper()
		now = now.Add(after)
		if s.truncateIfLow(t.Context(), &last, now); s.truncated != want {
			t.Errorf("%d truncations, want %d", s.truncated, want)
		}
	}
	s.n2 = errors.New("connection refused")
	expect(0, 0)
	s.n2 = nil
	expect(truncateInterval, 1)
	expect(truncateInterval, 1)
	expect(truncateRetry, 2)
	s.write("raft/03.wal", 64)
	expect(truncateInterval, 3)
}

type lowDisk struct{ *site }

func (lowDisk) DiskThreshold() (int64, bool) { return 1 << 30, true }
