package replica

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// A node of the release before would stop at the mark.
func TestQuarantinedMailIsOnlyHeldDuringAnUpgrade(t *testing.T) {
	r := &Replica{cfg: Config{Now: time.Now}}
	op := &storepb.AddMessage{Queued: []*storepb.QueueEntry{{Held: true, Quarantined: true}}}
	fill := func(c *storepb.Command) { c.Op = &storepb.Command_AddMessage{AddMessage: op} }
	for _, version := range []uint32{5, 6} {
		r.version.Store(version)
		raw, err := r.encode(1, 1, filled(fill))
		c := &storepb.Command{}
		if err := errors.Join(err, proto.Unmarshal(raw, c)); err != nil {
			t.Fatal(err)
		}
		if e := c.GetAddMessage().Queued[0]; !e.Held || e.Quarantined != (version == 6) {
			t.Errorf("version %d: %v", version, e)
		}
	}
	r.version.Store(5)
	op = &storepb.AddMessage{Targets: []*storepb.Target{{Account: 1}}, Memos: []*storepb.MemoChange{{Kind: "told"}}}
	if _, err := r.encode(1, 1, filled(fill)); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("a message that must not come without its memo: %v", err)
	}
}

// A node that is rolled back to the previous release could not read a version 2 container.
func TestBase64IsStoredDecodedOnlyAfterTheUpgrade(t *testing.T) {
	r := &Replica{}
	for format, want := range map[uint32]byte{store.FormatBase64Frames - 1: 1, store.FormatBase64Frames: 2} {
		r.version.Store(format)
		u := r.newUpload()
		_, err := u.Write(bytes.Repeat([]byte("VGhpcyBsaW5lIGlzIGEgcGFydCBvZiBhbiBhdHRhY2htZW50\r\n"), 100))
		if err := errors.Join(err, u.finishEncoding()); err != nil {
			t.Fatal(err)
		}
		if got := u.encoded.Bytes()[len("QMB1")]; got != want {
			t.Errorf("format %d: container version %d, want %d", format, got, want)
		}
	}
}

func filled(fill func(*storepb.Command)) *storepb.Command {
	c := &storepb.Command{}
	fill(c)
	return c
}
