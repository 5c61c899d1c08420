package main

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/klauspost/compress/zstd"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// first is what the first program with a stable format left (testdata/e061ced.tar.zst): the data folder of a cluster of one that was killed, in data/,
// a backup of the same moment in backup/, and in want.json what its IMAP server showed of one account. There are messages that stand in the log and
// beside it, of one frame and of two, flags, copies, moved and expunged ones, an alias, a group, DKIM keys, a route, and three recipients elsewhere,
// one of them held.
type first struct {
	dir       string
	Account   dev.Account             `json:"account"`
	Mailboxes map[string][]seenBefore `json:"mailboxes"`
}

type seenBefore struct {
	UID    imap.UID    `json:"uid"`
	Flags  []imap.Flag `json:"flags"`
	SHA256 string      `json:"sha256"`
	Bytes  int         `json:"bytes"`
}

// The commits whose data is in testdata. The archive of format 8 holds the same mail, after that release
// had upgraded it, and a deleted folder "Gone" with one message that was shared with anyone.
// TestDataOfFormat9 runs its release instead.
const (
	releaseOfFormat2 = "e061ced"
	releaseOfFormat8 = "fdd7e8a0"
)

func unpackRelease(t *testing.T, commit string) first {
	t.Helper()
	f, err := os.Open("testdata/" + commit + ".tar.zst")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := zstd.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	w := first{dir: t.TempDir()}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err == nil {
			err = unpackEntry(w.dir, h, r)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	raw, err := os.ReadFile(filepath.Join(w.dir, "want.json"))
	if err == nil {
		err = json.Unmarshal(raw, &w)
	}
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func unpackEntry(dir string, h *tar.Header, r io.Reader) error {
	path := filepath.Join(dir, filepath.FromSlash(h.Name))
	if h.Typeflag == tar.TypeDir {
		return os.MkdirAll(path, 0o700)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Close())
}

// startOnRelease starts this binary on the data directory of a release.
func startOnRelease(t *testing.T, commit string) (first, *rigNode) {
	if testing.Short() {
		t.Skip("starts a real process; run without -short")
	}
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	w := unpackRelease(t, commit)
	n := newUpgradedNode(t, bin, w.dir)
	n.start()
	t.Cleanup(n.kill)
	n.ready()
	return w, n
}

// newUpgradedNode configures a node for the data of a release, which is or will be in dir/data.
func newUpgradedNode(t *testing.T, bin, dir string) *rigNode {
	n := &rigNode{rig: &rig{t: t, bin: bin, logStore: "wal"}, name: "n1", ip: loopback(t), dir: dir}
	n.admin = admin.NewClient(n.ip+":7402", n.data())
	n.writeConfig()
	text, err := os.ReadFile(n.config())
	if err == nil { // the queue has remote recipients, so the node needs a name server
		err = os.WriteFile(n.config(), append(text, elsewhere(t, newSink(t))...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// The folder opens, all that was in it is there, and as long as the cluster's version was not raised it stays one that the program before opens.
func TestDataFolderOfTheFirstFormat(t *testing.T) {
	besideOthers(t)
	w, n := startOnRelease(t, releaseOfFormat2)
	if err := n.call("check", admin.Empty{}, nil); err != nil {
		t.Error(err)
	}
	w.check(t, n.imap())
	n.stop()
	w.checkFormats(t, n.data())
}

func TestDataDirectoryOfFormat8(t *testing.T) {
	besideOthers(t)
	w, n := startOnRelease(t, releaseOfFormat8)
	node := commandLine{t, n.config()}
	w.check(t, n.imap())
	await(t, "the upgrade to finish", func() bool { _, _, err := node.run("", "upgrade", "finish"); return err == nil })
	node.good("", "undelete", w.Account.Address, "--folder", "Gone", "--yes")
	if got := fetchFolder(t, login(t, n.imap(), w.Account), "Gone"); len(got) != 1 {
		t.Errorf("the restored folder has %d messages", len(got))
	}
	w.check(t, n.imap())
	if err := n.call("check", admin.Empty{}, nil); err != nil {
		t.Error(err)
	}
}

// check compares what IMAP shows.
func (w first) check(t *testing.T, address string) {
	t.Helper()
	c := login(t, address, w.Account)
	for name, want := range w.Mailboxes {
		if got := describeFolder(t, c, name); !reflect.DeepEqual(got, want) {
			t.Errorf("%s has %+v, want %+v", name, got, want)
		}
	}
}

func describeFolder(t *testing.T, c *imapclient.Client, name string) []seenBefore {
	t.Helper()
	if _, err := c.Select(name, &imap.SelectOptions{ReadOnly: true}).Wait(); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	msgs, err := c.Fetch(imap.UIDSet{{Start: 1, Stop: 0}}, &imap.FetchOptions{UID: true, Flags: true, BodySection: []*imap.FetchItemBodySection{{Peek: true}}}).Collect()
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	seen := []seenBefore{}
	for _, m := range msgs {
		flags := slices.DeleteFunc(m.Flags, func(f imap.Flag) bool { return f == "\\Recent" })
		slices.Sort(flags)
		body := m.BodySection[0].Bytes
		sum := sha256.Sum256(body)
		seen = append(seen, seenBefore{m.UID, append([]imap.Flag{}, flags...), hex.EncodeToString(sum[:]), len(body)})
	}
	return seen
}

// checkFormats looks for what the program before would not open.
func (w first) checkFormats(t *testing.T, dataDir string) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(dataDir, "node.json"))
	if err != nil {
		t.Fatal(err)
	}
	var id struct {
		Format uint32 `json:"format"`
	}
	if err := json.Unmarshal(raw, &id); err != nil || id.Format > 1 {
		t.Errorf("%s: %v", raw, err)
	}
	for _, store := range []string{"state/kv-1", "blobs/index"} {
		if found, _ := filepath.Glob(filepath.Join(dataDir, store, "marker.format-version.*.024")); len(found) != 1 {
			t.Errorf("%s has another format of Pebble's", store)
		}
	}
	segments, _ := filepath.Glob(filepath.Join(dataDir, "blobs", "seg-*"))
	for _, path := range segments {
		if head, err := os.ReadFile(path); err != nil || !strings.HasPrefix(string(head), "QMSEG001") {
			t.Errorf("%s has another format (%v)", path, err)
		}
	}
	raw, err = os.ReadFile(filepath.Join(dataDir, "raft", "stable"))
	if err != nil || strings.Contains(string(raw), `"format"`) {
		t.Errorf("the log has another format: %q, %v", raw, err)
	}
	m, blobs := openFolder(t, dataDir)
	v := m.View()
	cr, err := v.Cluster()
	if err != nil || cr.Version != 2 {
		t.Errorf("the cluster's version is %d, %v", cr.GetVersion(), err)
	}
	v.Close()
	if err := errors.Join(m.Close(), blobs.Close()); err != nil {
		t.Error(err)
	}
}

func openFolder(t *testing.T, dataDir string) (*state.Machine, *blob.Disk) {
	t.Helper()
	blobs, err := blob.Open(blob.Config{Dir: filepath.Join(dataDir, "blobs")})
	if err != nil {
		t.Fatal(err)
	}
	m, err := state.Open(state.Config{Dir: filepath.Join(dataDir, "state"), Blobs: blobs})
	if err != nil {
		t.Fatal(err)
	}
	return m, blobs
}

func TestBackupOfTheFirstFormat(t *testing.T) { restoreRelease(t, releaseOfFormat2, 23) }

func TestBackupOfFormat8(t *testing.T) { restoreRelease(t, releaseOfFormat8, 25) }

func restoreRelease(t *testing.T, commit string, bodies int) {
	w := unpackRelease(t, commit)
	raw, err := os.ReadFile(filepath.Join(w.dir, "data", seal.File))
	if err != nil {
		t.Fatal(err)
	}
	secrets, err := seal.ParseKey(raw)
	if err != nil {
		t.Fatal(err)
	}
	cfg := &config.Config{Name: "n9", Hostname: "n9.example.test", DataDir: filepath.Join(w.dir, "restored"), Log: config.Log{Level: "error", Format: "text"}}
	from := func(to backup.Target) (backup.Manifest, error) {
		return backup.Restore(t.Context(), filepath.Join(w.dir, "backup"), to)
	}
	m, lost, err := offline.Restore(cfg, from, secrets, slog.New(slog.DiscardHandler))
	if err != nil || len(lost) > 0 || int(m.Bodies) != bodies {
		t.Fatalf("%+v, lost %v, %v", m, lost, err)
	}
	machine, blobs := openFolder(t, cfg.DataDir)
	w.checkEntries(t, machine)
	if err := errors.Join(machine.Close(), blobs.Close()); err != nil {
		t.Error(err)
	}
}

// checkEntries compares the mailboxes; that their messages are whole was checked by the restore.
func (w first) checkEntries(t *testing.T, m *state.Machine) {
	t.Helper()
	v := m.View()
	defer v.Close()
	a, err := v.AccountByAddress(w.Account.Address)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range w.Mailboxes {
		box, err := v.MailboxByName(store.AccountID(a.Id), name)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var uids []store.UID
		if err := v.Entries(store.AccountID(a.Id), store.MailboxID(box.Id), 1, func(uid store.UID, _ *storepb.Entry) bool {
			uids = append(uids, uid)
			return true
		}); err != nil {
			t.Error(err)
		}
		if !slices.EqualFunc(uids, want, func(uid store.UID, s seenBefore) bool { return uint32(uid) == uint32(s.UID) }) {
			t.Errorf("%s has the messages %v, want %v", name, uids, want)
		}
	}
}
