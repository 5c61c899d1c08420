package verify

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
)

func TestBodiesWithAWitnessAndAReplica(t *testing.T) {
	const witness, replica = "cccccccccccccccc", "dddddddddddddddd"
	r := newRig(t)
	r.AddMember(witness, "w1", store.RoleWitness)
	r.AddMember(replica, "r1", store.RoleReplica)
	r.deliver("m", r.AddAccount("an@own.test"))
	witnessHolds, toStoreNode := false, r.local.cfg.Call
	r.local.cfg.Call = func(ctx context.Context, to store.ServerID, raw []byte) ([]byte, error) {
		if to == replica {
			t.Error("the replica was asked")
		}
		if to != witness {
			return toStoreNode(ctx, to, raw)
		}
		var req request
		if err := json.Unmarshal(raw, &req); err != nil || len(req.Bodies) == 0 {
			return []byte("{}"), err
		}
		return json.Marshal(response{Readable: []bool{witnessHolds}})
	}
	check := func(result, body string, badCopies int) {
		t.Helper()
		if report, _ := r.verify(site, time.Time{}); report.Result != result || report.Bodies[body] != 1 || len(report.BadCopies) != badCopies {
			t.Errorf("got %+v, want %s, a body that is %s, and %d bad copies", report, result, body, badCopies)
		}
	}
	check(admin.VerifyOK, admin.BodyOK, 0)
	r.peerDown = true
	check(admin.VerifyIncomplete, admin.BodyUnchecked, 0)
	r.peerDown, r.corrupt[statetest.ServerB] = false, true
	check(admin.VerifyLoss, admin.BodyBelowQuorum, 1)
	witnessHolds = true
	check(admin.VerifyOK, admin.BodyOK, 1)
	witnessHolds, r.corrupt[statetest.ServerA] = false, true
	check(admin.VerifyLoss, admin.BodyUnreadable, 2)
}
