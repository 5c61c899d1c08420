package state

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func restoreFrom(t *testing.T, into, from *bench) error {
	t.Helper()
	_, _, r, err := from.Checkpoint()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	return into.Restore(r)
}

func TestSnapshotMustContinueWhatWasApplied(t *testing.T) {
	node, leader := newBenchOf(t, Config{RefuseDiverged: true}), newBench(t, "")
	node.account("only-here@example.test")
	if err := restoreFrom(t, node, leader); !errors.Is(err, ErrOlder) {
		t.Errorf("an older snapshot: %v", err)
	}
	if err := leader.Apply([]Entry{{Index: 100, Term: 2}}); err != nil {
		t.Fatal(err)
	}
	if err := restoreFrom(t, node, leader); !errors.Is(err, ErrDiverged) || node.Position().Index != node.index {
		t.Errorf("a snapshot of another history: %v, now at %d", err, node.Position().Index)
	}
	leader.index = 100
	leader.account("only-here@example.test")
	if err := restoreFrom(t, node, leader); err != nil {
		t.Errorf("a snapshot with all commands: %v", err)
	}
}

func TestHashRequestEndsTheBatch(t *testing.T) {
	b := newBench(t, "")
	var seen []uint64
	b.OnApplied(func(a Applied) {
		if a.HashRequested {
			index, _, _ := b.Hash()
			seen = append(seen, index)
		}
	})
	var entries []Entry
	for i, kind := range []string{"other", HashRequestMemo, "other"} {
		op := &storepb.ChangeMemos{Changes: []*storepb.MemoChange{{Kind: kind}}}
		entries = append(entries, Entry{Index: b.index + 1 + uint64(i), Term: 1, Command: b.command(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: op}})})
	}
	if err := b.Apply(entries); err != nil || len(seen) != 1 || seen[0] != entries[1].Index {
		t.Errorf("hashed at %v, want %d: %v", seen, entries[1].Index, err)
	}
}

func TestFailingCommandIsNamedAndCanBeSkipped(t *testing.T) {
	var skip CommandID
	b := newBenchOf(t, Config{Skip: func(id CommandID, _ []byte) (bool, error) { return id == skip, nil }})
	account := b.account("an@example.test")
	// No UIDVALIDITY is left, so every new mailbox fails.
	setUIDValidity := func(next uint32) (before uint32) {
		w := &batch{Batch: b.db.memory.Combine(b.db.NewBatch())}
		defer w.Close()
		cr, err := w.cluster()
		before, cr.NextUidValidity = cr.NextUidValidity, next
		if err := errors.Join(err, w.saveCluster(cr), w.Commit(false)); err != nil {
			t.Fatal(err)
		}
		return before
	}
	defer setUIDValidity(setUIDValidity(1<<32 - 1))
	raw := b.command(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: "New"}}})
	failed, ok := errors.AsType[*CommandError](b.Apply([]Entry{{Index: b.index + 1, Term: 1, Command: raw}}))
	if !ok || !strings.Contains(failed.Error(), "create_mailbox for an@example.test") {
		t.Fatalf("the failure is %v", failed)
	}
	var err error
	if skip, err = ParseCommandID(strings.ToUpper(string(failed.ID))); err != nil {
		t.Fatal(err)
	}
	for range 2 { // a command may be in the log twice
		if err := ResultError(b.apply(raw)); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("the skipped command: %v", err)
		}
	}
}
