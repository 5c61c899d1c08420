package outbound

import (
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestStopTakesOverOnlyHoldsOfDomainAdministrators(t *testing.T) {
	for name, test := range map[string]struct {
		hold       *storepb.QueueAdmin
		wantHolder string
	}{
		"domain administrator":                  {&storepb.QueueAdmin{Who: "boss@example.org", ByDomainAdmin: true}, "checks"},
		"domain administrator, before format 9": {nil, "checks"},
		"site administrator":                    {&storepb.QueueAdmin{Who: "root"}, "root"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			entries := statetest.RemoteEntries("x@far.test")
			if test.hold == nil {
				entries[0].Held, entries[0].Reason = true, state.DomainHoldReason
			}
			r.Send(statetest.Queued{ID: "q", To: entries, Origin: &storepb.Origin{Account: r.an}})
			if op := test.hold; op != nil {
				op.Refs, op.Action = []*storepb.QueueRef{{Message: 1, Number: 1}}, uint32(store.ActionHold)
				r.Do(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: op}})
			}
			if err := r.node().holdQueued(t.Context(), store.AccountID(r.an)); err != nil {
				t.Fatal(err)
			}
			if e := r.Entry(1, 1); !e.Held || e.HeldBy != test.wantHolder || state.HeldByDomainAdmin(e) {
				t.Errorf("the entry is %v; want it held by %s", e, test.wantHolder)
			}
		})
	}
}
