package state

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

func encodedDelivery(t testing.TB, inline []byte) []byte {
	raw, err := proto.Marshal(&storepb.Command{Version: CommandVersion, Seq: 3, Server: "s1", Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{
		Body:    &storepb.BodyRef{Id: []byte("id"), RawBytes: 9, Inline: inline, Epoch: 2},
		Summary: []byte("summary"), QueueId: "q", Targets: []*storepb.Target{{Account: 1}, {Account: 2}}}}})
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func FuzzDecodeCommand(f *testing.F) {
	delivery := encodedDelivery(f, []byte("body"))
	other, err := proto.Marshal(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: 1}}})
	if err != nil {
		f.Fatal(err)
	}
	unknown := []byte{0xf8, 0x7f, 1}
	for _, seed := range [][]byte{delivery, other, encodedDelivery(f, nil), delivery[:len(delivery)-1], slices.Concat(delivery, delivery),
		slices.Concat(delivery, other), slices.Concat(other, delivery), slices.Concat(unknown, delivery, unknown)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		want := &storepb.Command{}
		wantErr := proto.Unmarshal(raw, want)
		got, err := decodeCommand(raw)
		if (err == nil) != (wantErr == nil) || err == nil && !proto.Equal(got, want) {
			t.Errorf("decoded %v, %v; want %v, %v", got, err, want, wantErr)
		}
	})
}

func TestInlineBodyIsNotCopied(t *testing.T) {
	body := []byte("the body")
	raw := encodedDelivery(t, body)
	c, err := decodeCommand(raw)
	if err != nil {
		t.Fatal(err)
	}
	if &c.GetAddMessage().Body.Inline[0] != &raw[bytes.Index(raw, body)] {
		t.Error("the body is a copy")
	}
}

func TestSkippedCommandsNeverHideARepeat(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	skipped, applied := skippedCommands{}, map[commandID]bool{}
	var highest [2]uint64
	overtaken, lookups := 0, 0
	for range 100_000 {
		proposer := rng.IntN(len(highest))
		id := commandID{[incarnationBytes]byte{byte(proposer)}, max(highest[proposer], 30) - 29 + rng.Uint64N(36)}
		first := skipped.note(id, highest[proposer])
		if first && applied[id] || len(skipped) > maxSkipped {
			t.Fatalf("command %d: first %v, applied before %v, %d notes", id.seq, first, applied[id], len(skipped))
		}
		if !applied[id] && id.seq < highest[proposer] {
			if overtaken++; !first {
				lookups++
			}
		}
		applied[id], highest[proposer] = true, max(highest[proposer], id.seq)
	}
	if lookups*50 > overtaken {
		t.Errorf("%d of %d overtaken commands were looked up", lookups, overtaken)
	}
}

// heldSyncs counts the syncs of a blob store, which wait until release is closed.
type heldSyncs struct {
	blob.Store
	count   atomic.Int32
	release chan struct{}
}

func (s *heldSyncs) Sync() error {
	<-s.release
	s.count.Add(1)
	return s.Store.Sync()
}

func TestInlineBodiesAreSyncedInTheBackground(t *testing.T) {
	blobs := &heldSyncs{Store: blob.NewMemory(), release: make(chan struct{})}
	m, err := Open(Config{Blobs: blobs, Self: "s1"})
	if err != nil {
		t.Fatal(err)
	}
	for range 10 {
		m.wroteInline(writebackBytes / 2)
	}
	close(blobs.release)
	if err := m.Close(); err != nil || blobs.count.Load() != 1 {
		t.Errorf("%d syncs, want one at a time (%v)", blobs.count.Load(), err)
	}
}
