package state

import (
	"errors"
	"io"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

// On start only the bodies are looked at that came after the last time that bodies were synced.
func TestUnsureInlineLooksAtTheTailOnly(t *testing.T) {
	blobs := blob.NewMemory()
	open := func(dir string) *Machine {
		t.Helper()
		m, err := Open(Config{Dir: dir, Blobs: blobs, Self: "a"})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	dir := t.TempDir()
	m := open(dir)
	b := (&bench{Machine: m, t: t}).found()
	an := b.account("an@example.test")
	for range 3 {
		b.do(add(b.body("before"), an))
	}
	if err := m.syncBodies(); err != nil { // as before a flush
		t.Fatal(err)
	}
	b.do(add(b.body("with the note"), an))
	ref := b.body("after")
	b.do(add(ref, an))
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	err := blobs.Each(func(id store.BodyID, _ uint64, _ int64) error { return blobs.Delete(id) })
	if err != nil {
		t.Fatal(err)
	}
	m = open(dir)
	defer m.Close()
	gone, err := m.UnsureInline()
	if err != nil || len(gone) != 2 || gone[1].ID != store.BodyID(ref.Id) || gone[1].Index != b.index {
		t.Errorf("%v are gone (%v), want the last two bodies", gone, err)
	}
}

func TestSalvageStoresTheBodiesOfUnappliedCommands(t *testing.T) {
	blobs := blob.NewMemory()
	m, err := Open(Config{Blobs: blobs, Self: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	b := (&bench{Machine: m, t: t}).found()
	an := b.account("an@example.test")
	good, invalid := b.body("only in the log"), b.body("with a short ID")
	invalid.Id = invalid.Id[:3]
	commands := [][]byte{[]byte("not a command")}
	for _, ref := range []*storepb.BodyRef{invalid, good} {
		raw, err := proto.Marshal(add(ref, an))
		if err != nil {
			t.Fatal(err)
		}
		commands = append(commands, raw)
	}
	err = m.Salvage(func(yield func([]byte, error) bool) {
		for _, c := range commands {
			if !yield(c, nil) {
				return
			}
		}
	})
	if has, _ := blobs.Has(store.BodyID(good.Id)); err != nil || !has {
		t.Errorf("Salvage: %v; the body is stored: %v", err, has)
	}
	if err := m.Salvage(func(yield func([]byte, error) bool) { yield(nil, io.ErrUnexpectedEOF) }); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("Salvage of an unreadable log returned %v", err)
	}
}
