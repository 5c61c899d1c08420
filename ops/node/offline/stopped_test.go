package offline

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/cluster/raftlog"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// small is a command that brings a message into the first account's INBOX.
func small(t *testing.T, text string) *storepb.Command {
	t.Helper()
	enc := blob.NewEncoder(t.TempDir())
	if _, err := io.WriteString(enc, text); err != nil {
		t.Fatal(err)
	}
	done, err := enc.Finish()
	if err != nil {
		t.Fatal(err)
	}
	id := done.ID([8]byte{1})
	ref := &storepb.BodyRef{Id: id[:], RawBytes: int64(len(text)), EncodedBytes: done.CompressedBytes, Inline: done.Bytes(), Epoch: 1}
	return &storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{Body: ref, Targets: []*storepb.Target{{Account: 1}}}}}
}

// stoppedMember makes the data folder of a member that was killed: its log has two messages, of which the state has the first.
func stoppedMember(t *testing.T) *config.Config {
	t.Helper()
	cfg := &config.Config{DataDir: t.TempDir(), Name: "n1"}
	members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:1"}, {ID: "b", Address: "b:1"}, {ID: "c", Address: "c:1"}}}
	entries := []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)}}
	for i, c := range []*storepb.Command{
		{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: "example.test"}}}},
		{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: true, Account: &storepb.Account{Address: "an@example.test"}}}},
		small(t, "the first"), small(t, "the second"),
	} {
		c.Version, c.Incarnation, c.Seq, c.Lowest = 1, bytes.Repeat([]byte{1}, 16), uint64(i+1), uint64(i+1)
		raw, err := proto.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, &raft.Log{Index: uint64(i + 2), Term: 1, Type: raft.LogCommand, Data: raw})
	}
	log, err := raftlog.Open(t.Context(), raftlog.Config{Dir: filepath.Join(cfg.DataDir, "raft"), OnFatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := log.StoreLogs(entries); err != nil {
		t.Fatal(err)
	}
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	blobs, err := blob.Open(blob.Config{Dir: filepath.Join(cfg.DataDir, "blobs")})
	if err != nil {
		t.Fatal(err)
	}
	defer blobs.Close()
	m, err := state.Open(state.Config{Dir: filepath.Join(cfg.DataDir, "state"), Blobs: blobs, Self: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	for _, e := range entries[:len(entries)-1] {
		x := state.Entry{Index: e.Index, Term: e.Term}
		if e.Type == raft.LogCommand {
			x.Command = e.Data
		}
		if err := m.Apply([]state.Entry{x}); err != nil {
			t.Fatal(err)
		}
	}
	return cfg
}

// holds tells how many messages a stopped node has, in its state and behind it, and names those without a text.
func holds(t *testing.T, cfg *config.Config) lostMail {
	t.Helper()
	s, err := openStopped(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	l, err := s.lostMail()
	if err != nil || s.logErr != nil {
		t.Fatal(err, s.logErr)
	}
	return l
}

// begun is a recovery of the node that was decided.
func begun(t *testing.T, cfg *config.Config, r Recovery) *Recovery {
	t.Helper()
	r.Identity, r.ClusterID = identity.New(true), "new"
	if err := r.Begin(cfg.DataDir); err != nil {
		t.Fatal(err)
	}
	return &r
}

// A log that could be read when the recovery was decided holds acknowledged mail. If it cannot be read now, the recovery waits, and does not go on
// without it.
func TestRecoveryDoesNotLoseTheLogOnItsWay(t *testing.T) {
	cfg := stoppedMember(t)
	r := begun(t, cfg, Recovery{})
	end := filepath.Join(cfg.DataDir, "raft", "end")
	if err := os.Rename(end, end+".away"); err != nil {
		t.Fatal(err)
	}
	if err := r.Run(t.Context(), cfg, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "was readable earlier") {
		t.Errorf("without the log: %v", err)
	}
	if err := os.Rename(end+".away", end); err != nil {
		t.Fatal(err)
	}
	if err := r.Run(t.Context(), cfg, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	if l := holds(t, cfg); l.total != 2 || len(l.names) > 0 {
		t.Errorf("%d messages are left, of 2, and %q are lost", l.total, l.names)
	}
}

// A damaged log, or a state in which something is wrong, keeps nothing else from being saved.
func TestRecoveryGoesOnWithWhatIsThere(t *testing.T) {
	cfg := stoppedMember(t)
	if err := os.Remove(filepath.Join(cfg.DataDir, "raft", "end")); err != nil {
		t.Fatal(err)
	}
	db, err := kv.OpenPebble(kv.PebbleConfig{Dir: filepath.Join(cfg.DataDir, "state", "kv-1")})
	if err != nil {
		t.Fatal(err)
	}
	b := db.NewBatch()
	if err := b.Set([]byte("x"), nil); err != nil { // of no table
		t.Fatal(err)
	}
	if err := b.Commit(true); err != nil {
		t.Fatal(err)
	}
	b.Close()
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	r := begun(t, cfg, Recovery{LogDamaged: true})
	if err := r.Run(t.Context(), cfg, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	if l := holds(t, cfg); l.total != 1 || len(l.names) > 0 {
		t.Errorf("%d messages are left, of 1, and %q are lost", l.total, l.names)
	}
}

// What a power loss took from the store of bodies, and the log still has, is not called lost.
func TestStoppedNodeHasWhatItsLogHas(t *testing.T) {
	cfg := stoppedMember(t)
	if err := os.RemoveAll(filepath.Join(cfg.DataDir, "blobs")); err != nil {
		t.Fatal(err)
	}
	if l := holds(t, cfg); l.total != 2 || len(l.names) > 0 {
		t.Errorf("of %d messages %q are lost", l.total, l.names)
	}
}

// A log that begins behind a message is as whole as any other.
func TestStoppedNodeWithAShortenedLog(t *testing.T) {
	cfg := stoppedMember(t)
	log, err := raftlog.Open(t.Context(), raftlog.Config{Dir: filepath.Join(cfg.DataDir, "raft"), OnFatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.DeleteRange(1, 4), log.Close()); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(cfg.DataDir, "blobs")); err != nil {
		t.Fatal(err)
	}
	if l := holds(t, cfg); l.total != 2 || len(l.names) != 1 {
		t.Errorf("of %d messages %q are lost, want the first", l.total, l.names)
	}
}
