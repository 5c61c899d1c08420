package state

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestIncomingStateSurvivesACrashAndStaysHiddenUntilActivated(t *testing.T) {
	const count = 2*scanStep + 1
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fs := vfs.NewCrashableMem()
	var m *Machine
	crash := func(in *Incoming) {
		fs = fs.CrashClone(vfs.CrashCloneCfg{})
		if in != nil {
			ok(errors.Join(in.Close(), m.Close()))
		}
		var err error
		m, err = Open(Config{Dir: "state", FS: fs, Blobs: blob.NewMemory(), Self: "a"})
		ok(err)
	}
	keys := func(scan func(from, to []byte, f func(k, v []byte) error) error) (n int) {
		ok(scan(nil, nil, func(_, _ []byte) error { n++; return nil }))
		return n
	}
	visible := func() int { v := m.View(); defer v.Close(); return keys(v.Scan) }
	open := func(wantCursor string, wantKeys int) *Incoming {
		t.Helper()
		in, err := m.OpenIncoming()
		ok(err)
		if cursor, err := in.Cursor(); err != nil || string(cursor) != wantCursor || keys(in.Scan) != wantKeys {
			t.Fatalf("cursor %q with %d keys, want %q with %d: %v", cursor, keys(in.Scan), wantCursor, wantKeys, err)
		}
		return in
	}

	crash(nil)
	in := open("", 0)
	for i := range count {
		ok(in.Put(key(tabSetting, fmt.Sprint(i)), []byte("value")))
	}
	ok(in.Commit([]byte("cursor")))
	ok(in.Put(key(tabSetting, "not committed"), nil))
	if in.Put(keyPosition, nil) == nil || !errors.Is(m.Restore(&bytes.Buffer{}), errReplacing) {
		t.Error("a local key was accepted, or Restore ran beside the incoming state")
	}
	crash(in)
	if visible() != 0 {
		t.Fatal("a partial state is visible")
	}
	in = open("cursor", count)
	ok(in.Activate(&storepb.LogPosition{Index: 7, Term: 2}))
	crash(in)
	if visible() != count || m.Position().Index != 7 || !m.NeedsAllBodies() {
		t.Errorf("%d keys at %v after the activation", visible(), m.Position())
	}

	in = open("", 0)
	ok(errors.Join(in.Commit([]byte("abandoned")), in.Close(), m.DiscardIncoming()))
	ok(errors.Join(open("", 0).Close(), m.Close()))
}
