package health

import (
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// uncheckedAfter is how long the replicas may go without agreeing. They are compared daily.
const uncheckedAfter = 3 * 24 * time.Hour

// Comparison is what the comparisons of the nodes' states have shown (method "replicas.compare").
type Comparison struct {
	Agreed time.Time `json:"agreed,omitzero"` // when all voters last had the same state; zero: never
	// Since is Agreed, or else the time of the first comparison. It is zero if there was none.
	Since time.Time `json:"since,omitzero"`
	// Differ names the nodes whose state was not the majority's in the last comparison. Without a
	// majority, it names all that were compared.
	Differ     []string `json:"differ,omitempty"`
	NoMajority bool     `json:"no_majority,omitempty"`
}

func (f Facts) comparisonFindings() []Finding {
	c := f.Comparison
	names := strings.Join(c.Differ, ", ")
	switch {
	case c.NoMajority:
		return []Finding{NewFinding(Critical, "replicas.no-majority", "",
			i18n.New("health.replicas-split", "the data of %s differs, and no majority of the nodes agrees, so users may see different mail", names),
			i18n.New("health.replicas-split-remedy", "start all nodes and run `quorumail admin compare-replicas`. If there is still no majority, take a backup of each node, run `quorumail check` on each, and replace all but the best one"))}
	case len(c.Differ) > 0:
		return []Finding{NewFinding(Warning, "replicas.differ", "",
			i18n.New("health.replicas-differ", "the data of %s differs from that of the majority", names),
			i18n.New("health.replicas-differ-remedy", "a node that differs stops serving and copies the data from the others automatically. Keep the other nodes running"))}
	case len(f.Nodes) > 1 && !c.Since.IsZero() && f.At.Sub(c.Since) > uncheckedAfter:
		return []Finding{NewFinding(Warning, "replicas.unchecked", "",
			i18n.New("health.replicas-unchecked", "the data of the nodes has not been compared completely since %s", Date(c.Since)),
			i18n.New("health.replicas-unchecked-remedy", "start and upgrade all nodes, and run `quorumail admin compare-replicas`"))}
	}
	return nil
}

// Rebuilt is the finding of a node that keeps a copy of a state which differed from the majority's.
func Rebuilt(node, copyDir string) Finding {
	return NewFinding(Warning, "replicas.rebuilt", node,
		i18n.New("health.replicas-rebuilt", "the data of %s differed from that of the other nodes, and was replaced by theirs", node),
		i18n.New("health.replicas-rebuilt-remedy", "check the memory and the disk of %s. If they are sound, report this as a bug. To end this warning, move or delete the former data in %s", node, copyDir))
}

// Reverted is the finding of a node that has lost entries which it acknowledged.
func Reverted(node string) Finding {
	return NewFinding(Warning, "member.reverted", node,
		i18n.New("health.reverted", "the data of %s went back in time, for example to a snapshot of its virtual machine, so it does not vote", node),
		i18n.New("health.reverted-remedy", "start all other nodes. It votes again when it has caught up"))
}

// Diverged is the last finding of a node that has applied changes which the cluster has lost.
func Diverged(node string) Finding {
	return NewFinding(Critical, "member.diverged", node,
		i18n.New("health.diverged", "%s has stopped, because the other nodes have lost changes that it has. It may hold the only copy of some mail", node),
		i18n.New("health.diverged-remedy", "keep its data directory. Copy it to a running node, run `quorumail merge DIR` there, and then replace the stopped node"))
}

// CommandFailed is the last finding of a node that cannot apply a command.
func CommandFailed(node, id, operation, account string) Finding {
	return NewFinding(Critical, "member.command-failed", node,
		i18n.New("health.command-failed", "%s has stopped, because it cannot apply a change (%s)", node, strings.TrimSpace(operation+" "+account)),
		i18n.New("health.command-failed-remedy", "if the other nodes keep running, replace this node. If they have stopped too, run `quorumail skip-command %s` on every node, and start them", id))
}
