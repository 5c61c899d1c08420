package intake

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const address = "an@example.test"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// node is a cluster of one node with one account. It is a backup.Source.
type node struct {
	*jmaptest.Rig
	t      *testing.T
	intake *Intake
	inbox  admin.MovedMessage // names the account's INBOX
}

func newNode(t *testing.T, format uint32) *node {
	rig := jmaptest.NewAt(t, "", format)
	rig.Account(address)
	n := &node{Rig: rig, t: t, intake: New(rig.Store)}
	at, err := n.intake.Folders(t.Context(), admin.ImportFoldersRequest{Address: address, Folders: []admin.MovedFolder{{Name: "INBOX"}}})
	must(t, err)
	n.inbox = admin.MovedMessage{Account: at.Account, Mailbox: at.Folders[0].Mailbox}
	return n
}

func (n *node) importMessage(key byte, uidl string) admin.ImportedMessage {
	m := n.inbox
	m.Key, m.UIDL = bytes.Repeat([]byte{key}, 32), uidl
	out, err := n.intake.Message(n.t.Context(), m, strings.NewReader("Subject: a\r\n\r\nText.\r\n"))
	must(n.t, err)
	return out
}

// uidls returns the stored unique-ids of INBOX, each followed by ";".
func (n *node) uidls() (all string) {
	part, err := n.intake.exportPart(store.AccountID(n.inbox.Account), store.MailboxID(n.inbox.Mailbox), 1)
	must(n.t, err)
	for _, m := range part {
		all += m.head.UIDL + ";"
	}
	return all
}

func (n *node) Hold(context.Context, [16]byte, time.Duration, bool) error { return nil }
func (n *node) Lost(context.Context) ([]store.BodyID, error)              { return nil, nil }

func (n *node) Checkpoint(context.Context) (io.ReadCloser, error) {
	_, _, r, err := n.Machine.Checkpoint()
	return r, err
}

func (n *node) Bodies(ctx context.Context, ids []store.BodyID) (io.ReadCloser, error) {
	var b bytes.Buffer
	err := backup.SendBodies(ctx, &b, ids, n.Store.OpenEncoded)
	return io.NopCloser(&b), err
}

func TestUIDLsAreDroppedUntilTheUpgradeIsFinished(t *testing.T) {
	n := newNode(t, store.FormatGuards-1)
	if !n.importMessage(1, "old-1").UIDLDropped || n.importMessage(2, "").UIDLDropped {
		t.Error("a dropped UIDL must be reported, and only that")
	}
	n.Do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatGuards}}})
	if n.importMessage(3, "old-3").UIDLDropped {
		t.Error("the UIDL was dropped after the upgrade")
	}
	if got := n.uidls(); got != ";;old-3;" {
		t.Errorf("stored UIDLs: %q", got)
	}
}

func TestAccountRestoreKeepsUIDLs(t *testing.T) {
	source, dir := newNode(t, store.FormatGuards), t.TempDir()
	source.importMessage(1, "old-1")
	_, err := backup.Take(t.Context(), source, dir, slog.New(slog.DiscardHandler))
	must(t, err)
	from, err := backup.OpenFolder(dir, time.Time{})
	must(t, err)
	for format, want := range map[uint32]string{store.FormatGuards: "old-1;", store.FormatGuards - 1: ";"} {
		n := newNode(t, format)
		_, err = backup.AccountRestore{
			RestoreRequest: admin.RestoreRequest{Address: address}, From: from, Intake: n.intake, Scratch: t.TempDir(),
			Live:  func(context.Context) (*state.View, error) { return n.Store.View(), nil },
			Pacer: backup.NewPacer(func() int64 { return 1 << 30 }),
		}.Run(t.Context())
		if got := n.uidls(); err != nil || got != want {
			t.Errorf("format %d: UIDLs %q, want %q; error %v", format, got, want, err)
		}
	}
}
