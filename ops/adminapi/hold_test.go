package adminapi

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestHoldsBeforeTheUpgradeIsFinished(t *testing.T) {
	boss := &tenant{Scope: admin.Scope{Domains: []string{"example.org"}}, recordsHolders: false}
	op := &storepb.QueueAdmin{Action: uint32(store.ActionHold), Reason: "is it spam?"}
	boss.sign(op)
	if needs := state.Needs(&storepb.Command{Op: &storepb.Command_QueueAdmin{QueueAdmin: op}}); needs >= store.FormatGuards {
		t.Fatalf("the command needs format %d", needs)
	}
	for name, test := range map[string]struct {
		queue      store.Queue
		reason     string
		mayRelease bool
	}{
		"their own hold":                        {store.QueueRemote, op.Reason, true},
		"their own hold before the filters ran": {store.QueueIn, op.Reason, false},
		"the stop":                              {store.QueueRemote, "its account is stopped", false},
		"a site administrator's hold":           {store.QueueRemote, "is it spam?", false},
	} {
		e := &storepb.QueueEntry{Queue: uint32(test.queue), Address: "x@far.test", Held: true, Reason: test.reason}
		if got := boss.mayAct(store.ActionRelease, e, &storepb.QueueMessage{Account: 1}); got != test.mayRelease {
			t.Errorf("%s: may release: %t", name, got)
		}
	}
}
