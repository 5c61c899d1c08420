package state_test

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func actOnFirstEntry(s *statetest.Alone, action store.QueueAction, who string, byDomainAdmin bool) error {
	op := &storepb.QueueAdmin{Refs: []*storepb.QueueRef{{Message: 1, Number: 1}}, Action: uint32(action), Who: who, ByDomainAdmin: byDomainAdmin}
	return state.CodeError(s.Do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: op}}).Codes[0])
}

func TestDomainAdministratorCannotLiftHoldOfTheSite(t *testing.T) {
	for _, holder := range []string{"", "root"} {
		s := statetest.New(t)
		entries := statetest.RemoteEntries("x@far.test")
		entries[0].Held = holder == "" // by a filter
		s.Send(statetest.Queued{ID: "q", To: entries})
		if holder != "" {
			if err := actOnFirstEntry(s, store.ActionHold, holder, false); err != nil {
				t.Fatal(err)
			}
		}
		for _, action := range []store.QueueAction{store.ActionHold, store.ActionRetry, store.ActionRelease, store.ActionBounce} {
			err := actOnFirstEntry(s, action, "boss@example.org", true)
			if e := s.Entry(1, 1); !errors.Is(err, store.ErrDenied) || !e.Held || e.HeldBy != holder {
				t.Errorf("action %d on the hold of %q: %v, and the entry is %v", action, holder, err, e)
			}
		}
		if err := actOnFirstEntry(s, store.ActionDelete, "boss@example.org", true); err != nil {
			t.Errorf("delete: %v", err)
		}
	}
}

func TestHoldAndReleaseByDomainAdministratorSkipsNoFilter(t *testing.T) {
	s := statetest.New(t)
	s.Send(statetest.Queued{ID: "q", To: []*storepb.QueueEntry{{Queue: uint32(store.QueueIn), Address: "x@far.test"}}})
	err := actOnFirstEntry(s, store.ActionHold, "boss@example.org", true)
	if e := s.Entry(1, 1); err != nil || e.HeldBy != "boss@example.org" || !e.HeldByDomainAdmin {
		t.Fatalf("hold: %v, and the entry is %v", err, e)
	}
	err = actOnFirstEntry(s, store.ActionRelease, "boss@example.org", true)
	if e := s.Entry(1, 1); err != nil || e.Held || e.Judged || e.HeldBy != "" || e.HeldByDomainAdmin {
		t.Errorf("release: %v, and the entry is %v", err, e)
	}
}
