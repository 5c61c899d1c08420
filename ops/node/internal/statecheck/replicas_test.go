package statecheck

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

func TestReplicaCannotDelayOrFailAComparison(t *testing.T) {
	for name, c := range map[string]struct {
		replica  admin.StateHash // zero: it never answers
		verdict  string
		compared bool
	}{
		"equal":   {admin.StateHash{Index: 5, Hash: "x"}, admin.HashesAgree, true},
		"corrupt": {admin.StateHash{Index: 5, Hash: "y"}, admin.HashesDiffer, true},
		"behind":  {admin.StateHash{Index: 4, Hash: "w"}, admin.HashesAgree, false},
		"silent":  {admin.StateHash{}, admin.HashesAgree, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			r := compareSites(t.Context(), []admin.NodeHash{{ID: "a"}, {ID: "b"}}, []admin.NodeHash{{ID: "r"}}, func(ctx context.Context, id string) (admin.StateHash, error) {
				if id != "r" {
					return admin.StateHash{Index: 5, Hash: "x"}, nil
				}
				if c.replica.Hash == "" {
					<-ctx.Done()
				}
				return c.replica, ctx.Err()
			})
			if r.Verdict != c.verdict || len(r.Nodes) != 3 || (r.Nodes[2].Error == "") != c.compared || time.Since(began) > replicaTime {
				t.Errorf("%s: %+v after %v", name, r, time.Since(began))
			}
		})
	}
}
