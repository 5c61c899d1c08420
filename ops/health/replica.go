package health

import (
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// RecoveryPoint returns the age of the newest state that a replica holds completely. ok is false
// for other roles, and for a replica that has no complete state yet.
func (n Node) RecoveryPoint() (age time.Duration, ok bool) {
	if n.RecoveryPointSeconds == nil {
		return 0, false
	}
	return time.Duration(*n.RecoveryPointSeconds * float64(time.Second)), true
}

// ShortAge is Age for a time that is usually a few seconds.
func ShortAge(d time.Duration) i18n.Message {
	if d >= 2*time.Minute {
		return Age(d).AsMessage()
	}
	return i18n.Plural("health.seconds", int(d.Round(time.Second)/time.Second), "%d second", "%d seconds")
}

// replicaFindings are at most warnings, because the main site does not depend on a replica. A
// replica that is merely slow or behind in the log is judged by its recovery point alone.
func (f Facts) replicaFindings(n Node) []Finding {
	out := f.recoveryPointFinding(n)
	if !n.Reached {
		return append(out, NewFinding(Warning, "replica.unreachable", n.Name,
			i18n.New("health.replica-unreachable", "the off-site replica %s cannot be reached", n.Name),
			i18n.New("health.replica-unreachable-remedy", "start the replica or fix the link, and it catches up automatically; if it is permanently lost, run `quorumail node remove %s`", n.ID)))
	}
	own := slices.Concat(n.diskFilling(), n.transferFindings(), n.Findings)
	if n.diskFull() {
		own = append(own, NewFinding(Warning, "disk.full", n.Name,
			i18n.New("health.replica-full", "the disk of the off-site replica %s is full", n.Name), makeRoom(n.Vitals.FullestDisk())))
	}
	for _, found := range own {
		found.Nodes = []string{n.Name}
		out = append(out, found)
	}
	return out
}

func (f Facts) recoveryPointFinding(n Node) []Finding {
	switch age, ok := n.RecoveryPoint(); {
	case !ok:
		return []Finding{NewFinding(Warning, "replica.incomplete", n.Name,
			i18n.New("health.replica-incomplete", "the off-site replica %s has no complete copy of the mail yet", n.Name),
			i18n.New("health.replica-incomplete-remedy", "wait until it has copied all mail (`quorumail status --watch`)"))}
	case f.Limits.RecoveryPoint > 0 && age > f.Limits.RecoveryPoint:
		return []Finding{NewFinding(Warning, "replica.behind", n.Name,
			i18n.New("health.replica-behind", "the recovery point of the off-site replica %s is %s old; newer mail would be lost with the main site", n.Name, ShortAge(age)),
			i18n.New("health.replica-behind-remedy", "check the replica's link, bandwidth limit and disk; to accept a longer delay, run `quorumail set health.recovery_point DURATION`"))}
	}
	return nil
}

// seenByReplica returns the node that gathered the facts, if it is a replica.
func (f Facts) seenByReplica() (Node, bool) {
	for _, n := range f.WithRole(store.RoleReplica) {
		if n.Name == f.SeenBy {
			return n, true
		}
	}
	return Node{}, false
}

// mainSiteLost is what a replica reports instead of a lost quorum. It cannot tell a destroyed site
// from a broken link.
func (n Node) mainSiteLost() Finding {
	return NewFinding(Critical, CodeNoMajority, "",
		i18n.New("health.main-site-lost", "the off-site replica %s cannot reach a quorum of the main site; either the link or the main site is down", n.Name),
		i18n.New("health.main-site-lost-remedy", "check the main site and the link; only if the main site is permanently lost, see `quorumail promote --help`"))
}

func (n Node) cutOffSentence() i18n.Message {
	sentence := i18n.New("health.status-replica-cut-off", "No quorum: the off-site replica %s has lost contact with the main site.", n.Name)
	if age, ok := n.RecoveryPoint(); ok {
		return i18n.Join(" ", sentence, i18n.New("health.status-recovery-point", "Its recovery point is %s old.", ShortAge(age)))
	}
	return sentence
}
