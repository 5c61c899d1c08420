package addressee

import (
	"errors"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// The previous release removes an account without a memo, and its entries name no account.
func TestMailOfAnAccountRemovedBeforeTheUpgradeIsNotItsSuccessors(t *testing.T) {
	s := statetest.New(t)
	later := func() int64 {
		s.Now = s.Now.Add(time.Minute)
		return s.Now.UnixMilli()
	}
	old := s.AddAccount("an@example.org")
	before := later()
	later()
	s.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: old}}})
	between := later() // as for a catch-all
	later()
	s.AddAccount("an@example.org")
	after := later()

	v := s.View()
	defer v.Close()
	for _, address := range []string{"an@example.org", "an+news@example.org"} {
		for queued, want := range map[int64]error{before: store.ErrNotFound, between: nil, after: nil} {
			if _, err := Of(v, &storepb.QueueEntry{Address: address, SinceUnixMs: queued}); !errors.Is(err, want) {
				t.Errorf("%s, queued at %s: got %v, want %v", address, time.UnixMilli(queued).UTC(), err, want)
			}
		}
	}
}
