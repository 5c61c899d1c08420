package state

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/zstd"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func memoCommand(op *storepb.ChangeMemos) *storepb.Command {
	return &storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: op}}
}

func incompressible(size int) []byte {
	value := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // it never fails
	return value
}

func memoCopies(account uint64, n int, value []byte) (changes []*storepb.MemoChange) {
	for i := range n {
		changes = append(changes, &storepb.MemoChange{Account: account, Kind: CalendarMemo, Key: fmt.Appendf(nil, "%05d", i), Value: value})
	}
	return changes
}

func TestPackedChangesAreApplied(t *testing.T) {
	for name, c := range map[string]struct {
		copies int
		value  []byte
		packed bool
	}{
		"small":          {3, []byte("event"), false},
		"many":           {MaxMemoChanges + 1, nil, true},
		"a large event":  {8, incompressible(600 << 10), true},
		"the most bytes": {1, make([]byte, MaxLargeMemoBytes), true},
	} {
		b := newBench(t, "")
		an := b.account("an@example.test")
		op, err := PackMemos(memoCopies(an, c.copies, c.value))
		if err != nil || len(op.Packed) > 0 != c.packed {
			t.Fatalf("%s: %d packed bytes, %v", name, len(op.GetPacked()), err)
		}
		b.do(memoCommand(op))
		b.wantUsage(name, an, 0, int64(c.copies*(5+len(c.value)+memoOverheadBytes)))
		b.read(func(v *View) error {
			return v.EachMemo(store.AccountID(an), CalendarMemo, nil, func(k []byte, m *storepb.Memo) bool {
				if !bytes.Equal(m.Value, c.value) {
					t.Errorf("%s: the memo %s has another value", name, k)
				}
				return true
			})
		})
	}
}

func TestPackMemosRefusesWhatDoesNotFit(t *testing.T) {
	for name, changes := range map[string][]*storepb.MemoChange{
		"too many":       memoCopies(1, MaxPackedChanges+1, nil),
		"too large":      memoCopies(1, MaxUnpackedBytes/MaxLargeMemoBytes, make([]byte, MaxLargeMemoBytes)),
		"incompressible": memoCopies(1, 1, incompressible(MaxLargeMemoBytes)),
	} {
		if _, err := PackMemos(changes); !errors.Is(err, store.ErrTooLarge) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBadPackedChangesAreRefused(t *testing.T) {
	b := newBench(t, "")
	an := b.account("an@example.test")
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		t.Fatal(err)
	}
	pack := func(op *storepb.ChangeMemos, suffix ...byte) []byte {
		raw, err := proto.Marshal(op)
		if err != nil {
			t.Fatal(err)
		}
		return encoder.EncodeAll(append(raw, suffix...), nil)
	}
	of := func(changes ...*storepb.MemoChange) []byte { return pack(&storepb.ChangeMemos{Changes: changes}) }
	one := &storepb.ChangeMemos{Changes: memoCopies(an, 1, incompressible(2000))}
	good, flipped, revision := pack(one), pack(one), uint64(7)
	flipped[len(flipped)/2]++
	for name, c := range map[string]struct {
		op   *storepb.ChangeMemos
		want error
	}{
		"not zstd":         {&storepb.ChangeMemos{Packed: []byte("text")}, store.ErrInvalid},
		"truncated":        {&storepb.ChangeMemos{Packed: good[:len(good)-1]}, store.ErrInvalid},
		"a changed byte":   {&storepb.ChangeMemos{Packed: flipped}, store.ErrInvalid},
		"not protobuf":     {&storepb.ChangeMemos{Packed: pack(one, 0xff)}, store.ErrInvalid},
		"an unknown field": {&storepb.ChangeMemos{Packed: pack(one, 15<<3, 1)}, store.ErrInvalid},
		"packed twice":     {&storepb.ChangeMemos{Packed: pack(&storepb.ChangeMemos{Packed: good})}, store.ErrInvalid},
		"packed and plain": {&storepb.ChangeMemos{Packed: good, Changes: []*storepb.MemoChange{{Kind: "other"}}}, store.ErrInvalid},
		"too many bytes":   {&storepb.ChangeMemos{Packed: of(memoCopies(an, 17, make([]byte, MaxLargeMemoBytes))...)}, store.ErrInvalid},
		"too large a memo": {&storepb.ChangeMemos{Packed: of(sizedMemo(an, CalendarMemo, MaxLargeMemoBytes+1))}, store.ErrInvalid},
		"too many changes": {&storepb.ChangeMemos{Packed: of(memoCopies(an, MaxPackedChanges+1, nil)...)}, store.ErrTooLarge},
		"a conflict":       {&storepb.ChangeMemos{Packed: of(one.Changes[0], &storepb.MemoChange{Kind: "other", IfRevision: &revision})}, store.ErrConflict},
	} {
		if _, err := b.try(memoCommand(c.op)); !errors.Is(err, c.want) || len(b.table(tabMemo)) > 0 {
			t.Errorf("%s: %v, want %v and no change", name, err, c.want)
		}
	}
	b.do(memoCommand(&storepb.ChangeMemos{Packed: good}))
}
