package directory

import (
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestRemovalOfManyFoldersCanBeInterruptedAndKeepsThemAll(t *testing.T) {
	const account, more = 1, 2*state.MaxRemovedMailboxes + 50
	var f *failing
	d, n := testDirectory(t, func(c *Config) {
		f = &failing{node: c.Store.(*node), left: -1}
		c.Store = f
	})
	propose := func(c *storepb.Command) {
		t.Helper()
		_, err := n.Propose(t.Context(), func(into *storepb.Command) { into.Op = c.Op })
		must(t, err)
	}
	propose(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: state.CommandVersion}}})
	for i := range more {
		propose(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: account, Name: fmt.Sprint("INBOX/", i)}}})
	}
	folders := func() int {
		v := n.View()
		defer v.Close()
		all, _ := v.Mailboxes(account)
		return len(all)
	}
	before := folders()
	for f.left = 1; folders() == before; f.left = 4 {
		if err := d.RemoveAccount(t.Context(), "alice@example.test"); !errors.Is(err, store.ErrUnavailable) {
			t.Fatalf("an interrupted removal: %v", err)
		}
	}
	f.left = -1
	must(t, d.RemoveAccount(t.Context(), "alice@example.test"))

	v, kept := n.View(), 0
	defer v.Close()
	must(t, v.Deletions(account, func(d *storepb.Deletion) {
		if d.End != nil && d.WithAccount {
			kept++
		}
	}))
	if kept != before {
		t.Errorf("undelete would restore %d of %d folders", kept, before)
	}
}
