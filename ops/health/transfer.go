package health

import (
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/progress"
)

// The phases of a Transfer.
const (
	PhaseSnapshot = "snapshot" // counted in bytes, before compression
	PhaseBodies   = "bodies"   // counted in messages
)

// Transfer is how far a node is that is new, or was too far behind to catch up from the log.
type Transfer struct {
	Phase       string `json:"phase"` // "snapshot", counted in bytes, or "bodies", counted in messages
	Done        int64  `json:"done"`
	Total       int64  `json:"total"`                  // 0: not known yet
	SecondsLeft int64  `json:"seconds_left,omitempty"` // an estimate for this phase
	ShortBytes  int64  `json:"short_bytes,omitempty"`  // the node waits for this much more free disk space
}

// NewTransfer returns the Transfer for a report.
func NewTransfer(phase string, r progress.Report, shortBytes int64) *Transfer {
	return &Transfer{Phase: phase, Done: r.Done, Total: r.Total, SecondsLeft: int64(r.Left / time.Second), ShortBytes: shortBytes}
}

// String says what the node is doing, in English that i18n.Recognize can translate.
func (t Transfer) String() string {
	doneMiB, totalMiB := t.Done>>20, ceilMiB(t.Total)
	switch {
	case t.ShortBytes > 0:
		return i18n.Stored("health.snapshot-no-space", "waiting for disk space to load a snapshot: free at least %d MiB more", ceilMiB(t.ShortBytes))
	case t.Phase == PhaseBodies && t.SecondsLeft > 0:
		return i18n.Stored("health.refill-time", "copying message bodies: %d of %d, about %s left", t.Done, t.Total, t.timeLeft())
	case t.Phase == PhaseBodies:
		return i18n.Stored("health.refill", "copying message bodies: %d of %d", t.Done, t.Total)
	case t.Total == 0:
		return i18n.Stored("health.snapshot-begun", "loading a snapshot: %d MiB so far", doneMiB)
	case t.SecondsLeft > 0:
		return i18n.Stored("health.snapshot-time", "loading a snapshot: %d of %d MiB, about %s left", doneMiB, totalMiB, t.timeLeft())
	}
	return i18n.Stored("health.snapshot", "loading a snapshot: %d of %d MiB", doneMiB, totalMiB)
}

func ceilMiB(bytes int64) int64 { return (bytes + 1<<20 - 1) >> 20 }

// timeLeft returns a duration such as 45s, 12m or 3h5m.
func (t Transfer) timeLeft() string {
	left := time.Duration(t.SecondsLeft) * time.Second
	if left < time.Minute {
		return left.String()
	}
	return strings.TrimSuffix(left.Round(time.Minute).String(), "0s")
}

func (n Node) transferFindings() []Finding {
	if n.Vitals == nil || n.Vitals.Transfer == nil {
		return nil
	}
	t := n.Vitals.Transfer
	problem := i18n.New("health.transfer", "%s is %s", n.Name, i18n.Recognize(t.String()))
	remedy := i18n.New("health.transfer-remedy", "keep the other nodes running until it is done (`quorumail status --watch`); it resumes automatically after an interruption")
	switch {
	case t.ShortBytes > 0:
		return []Finding{NewFinding(Warning, "snapshot.no-space", n.Name, problem, makeRoom(n.Vitals.Disk))}
	case t.Phase == PhaseBodies:
		return []Finding{NewFinding(Warning, "bodies.missing", n.Name, problem, remedy)}
	}
	return []Finding{NewFinding(Warning, "snapshot.loading", n.Name, problem, remedy)}
}
