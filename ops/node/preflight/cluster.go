package preflight

import (
	"strings"
	"time"
)

// Cluster is what a member answered to a machine that thinks of joining.
type Cluster struct {
	Older   bool          // its program does not know the question
	Refusal string        // why the machine would not be let in
	Ahead   time.Duration // of this machine's clock
	Down    []string      // the names of voters that do not answer
}

// No mail is lost by a wrong clock. But codes of second factors last 30 seconds, and other sites allow signatures a few minutes.
const (
	clockOff   = 30 * time.Second
	clockWrong = 5 * time.Minute
)

// Peers judges the cluster's answer, or why there is none.
func Peers(c Cluster, err error) []Check {
	switch {
	case err != nil:
		return []Check{Failed.of("cluster", "%s", strings.ReplaceAll(err.Error(), "\n", "; ")).
			mend("Check that the token is for the cluster at that address, that its nodes are running, and that their firewall allows this machine.")}
	case c.Refusal != "":
		return []Check{Failed.of("cluster", "this node would be rejected: %s", c.Refusal).mend("This attempt did not use up the token. Each join token admits one node; run \"quorumail invite\" on a member to create another.")}
	case c.Older:
		return []Check{OK.of("cluster", "reachable"), Skipped.of("clock", "the cluster runs an older version, which does not report its time")}
	}
	return append([]Check{OK.of("cluster", "reachable, and the join token is valid"), judgeClock(c.Ahead)}, VotersDown(c.Down)...)
}

// VotersDown warns of taking a further node for the replacement of one that is down.
func VotersDown(names []string) (checks []Check) {
	for _, name := range names {
		checks = append(checks, Warning.of("majority", "%s is down but still counts towards the quorum: a new node does not replace it, and one more failure may stop the service", name).
			mend("Restart it or, if it is permanently gone, run: quorumail node remove %s", name))
	}
	return checks
}

func judgeClock(clusterAhead time.Duration) Check {
	off, verdict, way := clusterAhead.Abs().Round(time.Second), Warning, "behind"
	if off <= clockOff {
		return OK.of("clock", "in sync with the cluster")
	}
	if off > clockWrong {
		off, verdict = off.Round(time.Minute), Failed
	}
	if clusterAhead < 0 {
		way = "ahead of"
	}
	return verdict.of("clock", "%v %s the cluster's clock", off, way).
		mend("Dates, signatures and two-factor authentication depend on the clock. On the machine with the wrong time, run timedatectl set-ntp true, or date --set.")
}
