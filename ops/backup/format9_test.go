package backup

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Format 9 stores base64 attachments decoded, and the flags of a large STORE apart from their entries.
func TestRestoreKeepsDecodedAttachmentsAndFlagOverrides(t *testing.T) {
	const messages, flagged = 100, 80
	n := newNode(t)
	attachment := strings.Repeat("VGhpcyBsaW5lIGlzIGEgcGFydCBvZiBhbiBhdHRhY2htZW50\r\n", 100)
	for i := range messages {
		n.add(fmt.Sprintf("Subject: %d\r\n\r\n%s", i, attachment))
	}
	n.do(&storepb.Command{Version: store.FormatGuards, Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{
		Account: 1, Mailbox: n.inbox, Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: flagged}}),
		Mode: state.FlagsAdd, Flags: uint32(store.FlagSeen)}}})
	want := mail(t, n.m, n.blobs)

	dir := t.TempDir()
	if _, err := Take(t.Context(), n, dir, quiet); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	m, bodies := restored(t, dir)
	if got := mail(t, m, bodies); len(got) != messages || !maps.Equal(got, want) {
		t.Errorf("the %d restored messages differ from the %d original ones", len(got), len(want))
	}
	v := m.View()
	defer v.Close()
	for uid, wantSeen := range map[store.UID]bool{1: true, flagged: true, flagged + 1: false} {
		e, err := v.Entry(1, 1, uid)
		if err != nil || (store.Flags(e.Flags)&store.FlagSeen != 0) != wantSeen {
			t.Errorf("UID %d is %v (%v), want seen = %v", uid, e, err, wantSeen)
		}
	}
}
