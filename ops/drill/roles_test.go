package drill

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
)

func TestDrillWithAWitnessAndAnUnreachableReplica(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.onSurvey = func(report *health.Report) {
			report.Nodes[2].Role = store.RoleWitness.String()
			report.Nodes = append(report.Nodes, health.Node{ID: "r1", Name: "r1", Role: store.RoleReplica.String()})
		}
		r.list.Nodes = []admin.Node{{Name: "n1", Program: "1"}, {Name: "r1", Role: store.RoleReplica.String()}}
		r.onRead = func(node string, body []byte) ([]byte, error) {
			if node == "n3" {
				return nil, store.ErrNotFound
			}
			return body, nil
		}
		if d := r.result(r.start(admin.DrillRequest{}).ID); d.Result != health.DrillPassed || d.Coordinator != "n2" || d.NewLeader != "n3" {
			t.Errorf("%+v", d)
		}
		if _, err := r.node("n2").Start(t.Context(), admin.DrillRequest{}); !strings.Contains(fmt.Sprint(err), "the witness is the leader") {
			t.Errorf("a drill while the witness leads: %v", err)
		}
	})
}
