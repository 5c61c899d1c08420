package health

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

const (
	// maxLag is far more than a node is behind under load.
	maxLag = 1000
)

// CodeNoMajority is the finding of a node that reaches no majority.
const CodeNoMajority = "cluster.no-majority"

func (f Facts) majorityLost() []Finding {
	if f.majority() {
		return nil
	}
	if self, ok := f.seenByReplica(); ok {
		return []Finding{self.mainSiteLost()}
	}
	voters, reached, _ := f.votes()
	problem := i18n.New("health.no-quorum", "%s can reach %d of %d voting nodes, including itself, but a quorum needs %d; users cannot log in there, and remote servers keep their mail and retry",
		f.SeenBy, reached, voters, voters/2+1)
	if 2*reached > voters {
		problem = i18n.New("health.no-leader", "enough nodes are reachable, but they have not elected a leader")
	}
	return []Finding{NewFinding(Critical, CodeNoMajority, "", problem,
		i18n.New("health.no-quorum-remedy", "start the other nodes or fix the network, and service resumes automatically; only if they are permanently lost, see `quorumail recover --help`"))}
}

func (f Facts) nodeFindings() (out []Finding) {
	for _, n := range f.Nodes {
		if n.Is(store.RoleReplica) {
			out = append(out, f.replicaFindings(n)...)
			continue
		}
		if !n.Reached {
			// A replica without a quorum cannot tell a node that is down from a broken link.
			if _, offsite := f.seenByReplica(); !offsite || f.majority() {
				out = append(out, n.unreachable())
			}
			continue
		}
		for _, found := range slices.Concat(n.service(f.majority()), n.diskFilling(), f.witnessRoom(n), n.missingBodies(), n.Findings) {
			found.Nodes = []string{n.Name}
			out = append(out, found)
		}
	}
	return out
}

func (n Node) unreachable() Finding {
	return NewFinding(Critical, "member.unreachable", n.Name,
		i18n.New("health.node-unreachable", "%s cannot be reached", n.Name),
		i18n.New("health.node-unreachable-remedy", "start the node (`systemctl start quorumail`) or open its cluster port; if its address changed, run `quorumail node address %s HOST:PORT`; if the machine or its disk is lost, run `quorumail node replace %s`",
			n.Name, n.ID))
}

// Drained tells whether the node serves no clients only because it was told so.
func (n Node) Drained() bool { return n.Vitals != nil && n.Vitals.Drained && n.Vitals.Quorum }

// StandsIn reports a drained node that serves clients. Whoever drained it expects to be able to stop it.
func StandsIn(node string) Finding {
	return NewFinding(Warning, "member.stands-in", node,
		i18n.New("health.stands-in", "%s is drained but is serving clients, because no other node is ready", node),
		i18n.New("health.stands-in-remedy", "do not stop this node; fix the other nodes, or run `quorumail undrain %s`", node))
}

// service reports the main reason why a reachable node is not fully in service.
func (n Node) service(majority bool) []Finding {
	var code string
	var problem i18n.Message
	severity, remedy := Warning,
		i18n.New("health.catch-up-remedy", "wait for the node to catch up (`quorumail status --watch`); if it does not, check its disk, network and log (`journalctl -u quorumail`)")
	switch {
	case n.diskFull() && n.Is(store.RoleWitness):
		return []Finding{n.witnessFull()}
	case n.diskFull():
		d := n.Vitals.FullestDisk()
		code, severity, remedy = "disk.full", Critical, makeRoom(d)
		// Whole MiB, rounded away from each other: "1.0 GiB" would stand for both.
		problem = i18n.New("health.disk-full", "%s is not accepting mail: its disk is full (%s free, %s needed to accept mail again)",
			n.Name, wholeMiB(d.FreeBytes), wholeMiB(d.ReserveBytes+1<<20-1))
	case !majority: // which explains all the rest
		return nil
	case n.Waiting != "":
		code, problem = "member.waiting", i18n.New("health.node-waiting", "%s has not finished joining or leaving: %s", n.Name, i18n.Recognize(n.Waiting))
	case n.Drained():
		code, problem = "member.drained", i18n.New("health.node-drained", "%s is drained: it votes, but serves no clients", n.Name)
		remedy = i18n.New("health.node-drained-remedy", "after the maintenance, run `quorumail undrain %s`", n.Name)
	case !n.Ready && n.Is(store.RoleWitness):
		code, severity = "ready.no", Critical
		problem = i18n.New("health.witness-not-ready", "the witness %s cannot stand in for a store node: %s", n.Name, i18n.Recognize(n.NotReady))
	case !n.Ready:
		code, severity = "ready.no", Critical
		problem = i18n.New("health.node-not-ready", "%s is not accepting mail: %s", n.Name, i18n.Recognize(n.NotReady))
	case n.Slow:
		code, problem = "member.slow", i18n.New("health.node-slow", "%s is not responding in time", n.Name)
	case n.Lag > maxLag:
		code, problem = "member.lag", i18n.New("health.node-lag", "%s is %d log entries behind the other nodes", n.Name, n.Lag)
	default:
		return nil
	}
	return []Finding{NewFinding(severity, code, n.Name, problem, remedy)}
}

func (n Node) missingBodies() []Finding {
	if found := n.transferFindings(); found != nil {
		return found
	}
	if n.Vitals == nil || n.Vitals.MissingBodies == 0 {
		return nil
	}
	return []Finding{NewFinding(Warning, "bodies.missing", n.Name,
		i18n.New("health.bodies-missing", "%s is missing %s", n.Name, i18n.Plural("health.bodies", n.Vitals.MissingBodies, "%d message body", "%d message bodies")),
		i18n.New("health.bodies-missing-remedy", "the node fetches missing bodies automatically; keep the other nodes running until it is done (`quorumail status --watch`)"))}
}

// brokenLinks finds pairs of nodes that this node reaches, but of which one cannot reach the other. The
// links of a replica do not affect the quorum, and its recovery point shows whether they work.
func (f Facts) brokenLinks() (out []Finding) {
	misses := func(a, b Node) bool { return a.Vitals != nil && slices.Contains(a.Vitals.Unreached, b.ID) }
	for _, a := range f.MainSite() {
		for _, b := range f.MainSite() {
			if misses(a, b) && b.Reached {
				found := NewFinding(Warning, "member.link", a.Name+"/"+b.Name,
					i18n.New("health.broken-link", "%s cannot reach %s, although both are running", a.Name, b.Name),
					i18n.New("health.broken-link-remedy", "open the cluster port between them; on %s, `quorumail node address %s` shows the addresses in use", a.Name, b.Name))
				found.Nodes = []string{a.Name}
				out = append(out, found)
			}
		}
	}
	return out
}

func (f Facts) versionSkew() []Finding {
	var list, names []string
	versions := map[string]bool{}
	for _, n := range f.Nodes {
		if n.Reached && n.Version != "" {
			versions[n.Version], list, names = true, append(list, n.Name+": "+n.Version), append(names, n.Name)
		}
	}
	if len(versions) < 2 {
		return nil
	}
	found := NewFinding(Warning, "version.skew", "",
		i18n.New("health.version-skew", "the nodes run different versions (%s)", strings.Join(list, ", ")), upgradeRemedy())
	found.Nodes = names
	return []Finding{found}
}

func upgradeRemedy() i18n.Message {
	return i18n.New("health.version-skew-remedy", "install the same version on every node, one at a time, and check with `quorumail status`")
}
