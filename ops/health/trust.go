package health

import (
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
)

const codeRemoved = "member.removed"

// Removed reports a node that is running although it was removed from its cluster.
func Removed(node, dataDir string) Finding {
	return NewFinding(Critical, codeRemoved, node,
		i18n.New("health.removed", "%s was removed from the cluster and no longer serves mail", node),
		i18n.New("health.removed-remedy", "stop the node (`systemctl disable --now quorumail`) and remove it from DNS. To reuse the machine, empty %s, run `quorumail invite` on a member, and run `quorumail join TOKEN` here", dataDir))
}

// removedReport is all that a removed node has to say. To it the others seem dead, and the advice for that would do harm.
func (f Facts) removedReport() (Report, bool) {
	for _, n := range f.Nodes {
		if i := slices.IndexFunc(n.Findings, func(x Finding) bool { return x.Code == codeRemoved }); i >= 0 && n.Name == f.SeenBy {
			n.Voter = false
			f.Nodes = []Node{n}
			return Report{Facts: f, Findings: []Finding{n.Findings[i]}, Verdict: Verdict{Severity: Critical, Removed: true,
				Sentence: NewText(i18n.New("health.status-removed", "This node was removed from the cluster. Check the status on another node."))}}, true
		}
	}
	return Report{}, false
}

// RotationWaits reports a node that holds up the rotation of the cluster CA. The remedy uses the
// node's id, because a node that never finished joining may have the name of a member.
func RotationWaits(node, id string) Finding {
	return NewFinding(Warning, "ca.waiting", node,
		i18n.New("health.ca-waiting", "the cluster CA rotation is waiting for %s, so the old key is still trusted", node),
		i18n.New("health.ca-waiting-remedy", "`quorumail cluster certificates` shows the reason. Start the node or, if it is permanently lost, run `quorumail node remove %s`", id))
}

// RenewalFails reports a node that cannot renew the certificate that it presents to other nodes.
func RenewalFails(node, why string) Finding {
	return NewFinding(Warning, "ca.renewal", node,
		i18n.New("health.ca-renewal", "%s cannot renew its cluster certificate: %s", node, i18n.Recognize(why)),
		i18n.New("health.ca-renewal-remedy", "check that the node can write to its data directory and has the cluster's secrets.key; it retries automatically (`quorumail cluster certificates`)"))
}
