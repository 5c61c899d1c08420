package install

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
)

// Outcome is what the cluster can bear with this node in it.
type Outcome struct {
	ID       string `json:"id"`
	Role     string `json:"role,omitempty"` // store, witness or replica
	Voters   int    `json:"voters"`
	CanLose  int    `json:"can_lose"` // machines, whichever they are
	Sentence string `json:"sentence"`
}

// settleTime is how long the others may take to hear of a newcomer, to finish joining beside it, or to remove the node that it replaces.
const settleTime = 10 * time.Second

// Outcome goes by the verdict of "quorumail status", not by counting members.
func (in *Installation) Outcome(ctx context.Context) (Outcome, error) {
	if in.Config.FrontEnd() {
		return Outcome{Sentence: "This front end stores no mail and does not vote, so it can be replaced at any time."}, nil
	}
	for begin := time.Now(); ; pause(ctx) {
		var s admin.Status
		var r health.Report
		if err := in.admin.Call(ctx, "status", admin.Empty{}, &s); err != nil {
			return Outcome{}, err
		}
		if err := in.admin.Call(ctx, "health", admin.HealthRequest{}, &r); err != nil {
			return Outcome{}, err
		}
		var list admin.Nodes
		if err := in.admin.Call(ctx, "node.list", admin.Empty{}, &list); err != nil && !admin.IsUnknownMethod(err) {
			return Outcome{}, err
		}
		joining := slices.ContainsFunc(list.Nodes, func(n admin.Node) bool { return !n.Voter && n.Role != store.RoleReplica.String() })
		voters, down := s.Voters(), s.VotersDown()
		settled := !joining && r.Verdict.MayFail == (voters-1)/2 && len(down) == 0
		if settled || time.Since(begin) > settleTime {
			return Outcome{ID: s.ID, Role: in.role.String(), Voters: voters, CanLose: r.Verdict.MayFail, Sentence: in.sentence(voters, down, r.Verdict)}, nil
		}
	}
}

func (in *Installation) sentence(voters int, down []string, v health.Verdict) string {
	switch {
	case in.role == store.RoleReplica:
		return "The replica has copied all mail. It does not vote, so the cluster never waits for it."
	case in.role == store.RoleWitness && voters == 2 && len(down) == 0:
		return "The cluster has one store node and this witness, and the service stops if either fails. A second store node must join before the cluster can tolerate a failure."
	}
	return sentence(voters, down, v)
}

func sentence(voters int, down []string, v health.Verdict) string {
	switch {
	case v.MayFail == 1:
		return "The cluster can now tolerate 1 node failure without losing mail."
	case v.MayFail > 1:
		return fmt.Sprintf("The cluster can now tolerate %d node failures without losing mail.", v.MayFail)
	case len(down) > 0:
		return fmt.Sprintf("Running without redundancy: %d of the %d nodes must be running. Unreachable: %s. Restart the node or, if it is permanently gone, run: quorumail node remove %s",
			voters/2+1, voters, strings.Join(down, ", "), down[0])
	case voters == 1:
		return "All mail is on this one node. Two more nodes must join before the cluster can tolerate a failure. One of them can be a small witness: quorumail invite --witness"
	case voters == 2:
		return "Two nodes hold the mail, and the service stops if either fails. One more node must join before the cluster can tolerate a failure. It can be a small witness: quorumail invite --witness"
	}
	return v.Sentence.EN + " Run \"quorumail doctor\" for details."
}
