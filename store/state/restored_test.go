package state

import (
	"bytes"
	"io"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Releasing the mail that a restore holds must not release what an administrator had held before.
func TestRestoreKeepsEarlierHoldsApart(t *testing.T) {
	for name, begin := range map[string]func(*bench) error{
		"restore": func(b *bench) error { return b.BecomeNewCluster("new") },
		"recover": func(b *bench) error {
			return b.GoOnAlone(Survivor{ClusterID: "new", Server: &storepb.ConfiguredServer{Id: "z", Address: "z:1", Voter: true}, HoldRemote: heldAfterRecovery})
		},
	} {
		b := newBench(t, "")
		b.send("q1", remoteTo("a@remote.test"))
		b.send("q2", remoteTo("b@remote.test"))
		b.do(as("1", &storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{Refs: []*storepb.QueueRef{ref(2, 1, 0)}, Action: uint32(store.ActionHold)}}}))
		reason := b.entry(2, 1).Reason
		if err := b.Persist(); err != nil {
			t.Fatal(err)
		}
		if err := begin(b); err != nil {
			t.Fatal(err)
		}
		if e := b.entry(1, 1); !HeldByRestore(e) {
			t.Errorf("%s: the waiting entry is %v", name, e)
		}
		if e := b.entry(2, 1); !e.Held || HeldByRestore(e) || e.Reason != reason {
			t.Errorf("%s: the entry that was held before is %v", name, e)
		}
	}
}

func TestSnapshotSiteOfTruncatedSnapshots(t *testing.T) {
	_, _, r, err := newBench(t, "").Checkpoint()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	raw, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	addresses, domain, err := SnapshotSite(bytes.NewReader(raw))
	if err != nil || len(addresses) == 0 {
		t.Fatalf("got %q, %q, %v", addresses, domain, err)
	}
	for n := range raw {
		if _, got, err := SnapshotSite(bytes.NewReader(raw[:n])); err == nil && got != domain {
			t.Fatalf("the first %d bytes give the domain %q, want %q", n, got, domain)
		}
	}
}
