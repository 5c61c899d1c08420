package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Drills is the state of the cluster's failover drills (method "drill.show").
type Drills struct {
	Running *Drill `json:"running,omitempty"`
	Last    *Drill `json:"last,omitempty"` // the newest that has ended, with any result
	// Completed is the newest that passed or failed. A drill that was refused or interrupted proves
	// nothing, so it does not hide an earlier failure.
	Completed *Drill    `json:"completed,omitempty"`
	Next      time.Time `json:"next,omitzero"` // by the setting drill.schedule
}

// Drill is one failover drill.
type Drill struct {
	ID        string    `json:"id"`
	Result    string    `json:"result"`
	Reason    Text      `json:"reason,omitzero"` // why it did not pass
	Phase     string    `json:"phase,omitempty"` // while it is running
	Scheduled bool      `json:"scheduled"`
	By        string    `json:"by,omitempty"` // the administrator who started it
	Began     time.Time `json:"began,omitzero"`
	Ended     time.Time `json:"ended,omitzero"`

	Coordinator string    `json:"coordinator,omitempty"` // the node that runs it
	Leader      string    `json:"leader,omitempty"`      // the node whose process it ends
	Method      string    `json:"method,omitempty"`      // how it did that: "sigkill" or "exec"
	ReturnBy    time.Time `json:"return_by,omitzero"`    // the deadline for that node
	NewLeader   string    `json:"new_leader,omitempty"`
	ReturnMs    int64     `json:"return_ms"` // until that node served again; 0: it did not
	PauseMs     int64     `json:"pause_ms"`  // the longest wait of a sender, retries included

	Sent         int `json:"sent"`
	Acknowledged int `json:"acknowledged"`
	Lost         int `json:"lost"`       // acknowledged, and missing or unreadable on some node
	Duplicated   int `json:"duplicated"` // stored more than once on some node
	Damaged      int `json:"damaged"`    // stored with other bytes than were sent

	Backup *DrillSample `json:"backup,omitempty"`
}

// DrillSample is the result of restoring a sample from the newest backup.
type DrillSample struct {
	Name       string    `json:"name"`
	Taken      time.Time `json:"taken"`
	Compared   int       `json:"compared"`
	Deleted    int       `json:"deleted"` // since the backup, which is not a mismatch
	Mismatched int       `json:"mismatched"`
}

// The results of a Drill.
const (
	DrillRunning     = "running"
	DrillPassed      = "passed"
	DrillFailed      = "failed"
	DrillRefused     = "refused"     // no process was ended
	DrillInterrupted = "interrupted" // its coordinator or its client went away
)

// The phases of a running Drill.
const (
	DrillStarting  = "starting"
	DrillProbing   = "probing"
	DrillFailover  = "failover"
	DrillChecking  = "checking"
	DrillRestoring = "restoring"
)

// Summary describes the result of a drill that has ended.
func (d Drill) Summary() i18n.Message {
	switch d.Result {
	case DrillPassed:
		return i18n.New("drill.summary-passed", "passed (pause %s s, %d probes, %d lost, %d duplicated)",
			fmt.Sprintf("%.2f", float64(d.PauseMs)/1000), d.Acknowledged, d.Lost, d.Duplicated)
	case DrillFailed:
		return i18n.New("drill.summary-failed", "failed: %s", d.Reason.AsMessage())
	case DrillRefused:
		return i18n.New("drill.summary-refused", "refused: %s", d.Reason.AsMessage())
	}
	return i18n.New("drill.summary-interrupted", "interrupted: %s", d.Reason.AsMessage())
}

// Results returns the last drill and, if that was not completed, the last one that was.
func (d Drills) Results() (out []Drill) {
	if d.Last != nil {
		out = append(out, *d.Last)
		if d.Completed != nil && d.Completed.ID != d.Last.ID {
			out = append(out, *d.Completed)
		}
	}
	return out
}

func (f Facts) drillFindings() (found []Finding) {
	if d := f.Drills.Completed; d != nil && d.Result == DrillFailed {
		severity := Warning
		if d.Lost+d.Damaged > 0 {
			severity = Critical
		}
		found = append(found, NewFinding(severity, "drill.failed", "",
			i18n.New("drill.failed", "the failover drill of %s failed: %s", Date(d.Ended), d.Reason.AsMessage()),
			i18n.New("drill.failed-remedy", "see `quorumail drill show` and the nodes' logs, fix the cause, and run `quorumail drill` again")))
	}
	if d := f.Drills.Last; d != nil && d.Scheduled && (d.Result == DrillRefused || d.Result == DrillInterrupted) {
		found = append(found, NewFinding(Advice, "drill.skipped", "",
			i18n.New("drill.skipped", "the scheduled failover drill of %s was not completed: %s", Date(d.Ended), d.Reason.AsMessage()),
			i18n.New("drill.skipped-remedy", "run `quorumail drill` when the cluster is healthy, or change the setting drill.schedule")))
	}
	return found
}

// ForAlerts returns the report without the findings that a running drill causes on purpose. It
// leaves them in if the stopped node is overdue, or if another node is down too.
func (r Report) ForAlerts() Report {
	d := r.Drills.Running
	if d == nil || !r.At.Before(d.ReturnBy) ||
		slices.ContainsFunc(r.MainSite(), func(n Node) bool { return !n.Reached && n.Name != d.Leader }) {
		return r
	}
	r.Findings = slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool {
		return slices.Contains([]string{"cluster", "member", "ready", "bodies", "gossip"}, f.Topic()) || f.Code == "frontend.link"
	})
	r.Partial = true // so that an alert from before the drill is not reported as resolved
	return r
}
