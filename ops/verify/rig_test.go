package verify

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// rig is a real state with two voters, whose disks and connection the test controls.
type rig struct {
	*statetest.Alone
	t        *testing.T
	local    *Service
	peerDown bool
	corrupt  map[store.ServerID]bool
	onRead   func() // runs once, when the first body is read on the local node
	repairs  chan store.BodyID
	sent     byte
}

var site = admin.Caller{Scope: admin.Scope{Site: true}}

func newRig(t *testing.T) *rig {
	r := &rig{Alone: statetest.New(t), t: t, corrupt: map[store.ServerID]bool{}, repairs: make(chan store.BodyID, 100)}
	r.Now = time.Now().Add(-10 * time.Second)
	service := func(id store.ServerID) *Service {
		receipts := OpenReceipts(t.TempDir(), slog.New(slog.DiscardHandler))
		t.Cleanup(func() { _ = receipts.log.Close() })
		return New(Config{Self: id, Store: r.Alone, Receipts: receipts, Repair: func(id store.BodyID) { r.repairs <- id },
			ReadBody: func(context.Context, store.BodyID) error {
				if id == statetest.ServerA && r.onRead != nil {
					r.onRead()
					r.onRead = nil
				}
				if r.corrupt[id] {
					return blob.ErrCorrupt
				}
				return nil
			}})
	}
	peer := service(statetest.ServerB)
	r.local = service(statetest.ServerA)
	r.local.cfg.Call = func(ctx context.Context, _ store.ServerID, req []byte) ([]byte, error) {
		if r.peerDown {
			return nil, store.ErrUnavailable
		}
		return peer.Answer(ctx, req)
	}
	return r
}

// message returns a message from an external sender. Its queue id is the name.
func (r *rig) message(name string, targets ...*storepb.Target) *storepb.AddMessage {
	enc := blob.NewEncoder(r.t.TempDir())
	n, _ := io.WriteString(enc, "Subject: "+name+"\r\n\r\nx\r\n")
	done, err := enc.Finish()
	if err != nil {
		r.t.Fatal(err)
	}
	r.sent++
	id := done.ID([store.NonceBytes]byte{r.sent})
	return &storepb.AddMessage{Body: &storepb.BodyRef{Id: id[:], RawBytes: int64(n), EncodedBytes: done.CompressedBytes, Inline: done.Bytes(), Epoch: 1},
		Summary: []byte("x"), QueueId: name, EnvelopeFrom: "sender@far.test", Targets: targets, Origin: &storepb.Origin{Listener: "mx"}}
}

func (r *rig) accept(op *storepb.AddMessage) *storepb.Result {
	r.t.Helper()
	res := r.Do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: op}})
	r.local.cfg.Receipts.Record(op, res)
	return res
}

func (r *rig) deliver(name string, account uint64) *storepb.PlacedMessage {
	r.t.Helper()
	return r.accept(r.message(name, &storepb.Target{Account: account})).Placed[0]
}

// queue accepts a message for one queue entry.
func (r *rig) queue(name string, e *storepb.QueueEntry) *storepb.QueueRef {
	r.t.Helper()
	op := r.message(name)
	op.Queued = []*storepb.QueueEntry{e}
	r.accept(op)
	return r.lastQueued()
}

func (r *rig) lastQueued() *storepb.QueueRef {
	v := r.View()
	defer v.Close()
	cr, _ := v.Cluster()
	return &storepb.QueueRef{Message: cr.NextQueued, Number: 1, Epoch: 1}
}

func uidOf(p *storepb.PlacedMessage) []byte {
	return store.PackUIDs(store.UIDSet{{First: store.UID(p.Uid), Last: store.UID(p.Uid)}})
}

func (r *rig) expunge(p *storepb.PlacedMessage, guest uint64) {
	r.Do(&storepb.Command{Guest: guest, Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: p.Account, Mailbox: p.Mailbox, Uids: uidOf(p)}}})
}

func (r *rig) folder(account uint64, name string) uint64 {
	return r.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: name}}}).Id
}

func (r *rig) copy(p *storepb.PlacedMessage, account, mailbox uint64, move bool) *storepb.PlacedMessage {
	return r.Do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: p.Account, Mailbox: p.Mailbox,
		Uids: uidOf(p), DestAccount: account, DestMailbox: mailbox, Move: move}}}).Placed[0]
}

func (r *rig) set(name, value string) {
	r.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: name, Value: value}}})
}

// verify returns the report, and a sorted line for each recipient.
func (r *rig) verify(caller admin.Caller, since time.Time) (*admin.VerifyReport, []string) {
	r.t.Helper()
	var lines []string
	report, err := r.local.verify(admin.WithCaller(r.t.Context(), caller), admin.VerifyRequest{Since: since, All: true}, func(l admin.VerifyLine) error {
		if x := l.Recipient; x != nil {
			about := x.By
			if x.State == admin.VerifyMailbox {
				about = x.Detail
			}
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", x.QueueID, x.Recipient, x.State, about)))
		}
		return nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
	slices.Sort(lines)
	return report, lines
}

func (r *rig) expect(result string, want ...string) *admin.VerifyReport {
	r.t.Helper()
	report, got := r.verify(site, time.Time{})
	if slices.Sort(want); report.Result != result || !slices.Equal(got, want) {
		r.t.Fatalf("got %+v\n%s\nwant %s\n%s", report, strings.Join(got, "\n"), result, strings.Join(want, "\n"))
	}
	return report
}

func (r *rig) expectFinding(want bool) {
	r.t.Helper()
	if found := r.local.Findings(); (len(found) > 0) != want {
		r.t.Fatalf("findings: %+v", found)
	}
}
