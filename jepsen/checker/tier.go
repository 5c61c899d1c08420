package checker

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// storeRecovery is how long reads may fail after the object store is back: a node's circuit breaker
// stays open for a second after the last request that was begun in the fault.
const storeRecovery = 3 * time.Second

var (
	temporaryRefusal = regexp.MustCompile(`\[(UNAVAILABLE|SYS/TEMP)\] Service temporarily unavailable|serverUnavailable`)
	permanentRefusal = regexp.MustCompile(`\[(SERVERBUG|CORRUPTION|SYS/PERM)\]|serverFail`)
)

// Tier judges a run with an object store. A node may refuse a read only during a fault, or while it
// fails writes too. A fault of the object store explains only a temporary refusal. Kinds of violations:
// "unexplained refusal". The verdict is Unsure if nothing was tiered, or if the leader was to be killed
// in a step and never was. Wrong and empty bodies are judged by Bodies, as in every run.
func Tier(h *history.History) Result {
	f := &findings{}
	i := slices.IndexFunc(h.Notes, func(n history.Note) bool { return n.Kind == history.Tiered })
	if i < 0 {
		return f.result("tier", 0, "", nil)
	}
	counts := map[string]int{"messages tiered": int(h.Notes[i].Index), "reads refused": 0}
	why := countKills(h.Faults, counts)
	if h.Notes[i].Index == 0 {
		why = "no message was moved to the object store"
	}
	failedWrites := slices.DeleteFunc(slices.Clone(h.Ops), func(o history.Op) bool {
		return !o.IsWrite() || o.Outcome == history.OK || o.Error == history.Undone
	})
	for _, read := range refusedReads(h) {
		counts["reads refused"]++
		byFault := slices.ContainsFunc(h.Faults, func(fault history.Fault) bool { return explains(fault, read) })
		if !byFault && !nodeFailed(failedWrites, read) {
			f.add("unexplained refusal", read.Return, "%s: %s", read.Node, read.Error)
		}
	}
	return f.result("tier", 1, why, counts)
}

// countKills counts the kills by step, and names a kill that was tried but never hit its step.
func countKills(faults []history.Fault, counts map[string]int) (why string) {
	for _, f := range faults {
		if strings.HasPrefix(f.Name, history.LeaderKilled) && f.Error == "" {
			counts[strings.TrimPrefix(f.Name, "leader ")]++
		}
	}
	for _, f := range faults {
		if strings.HasPrefix(f.Name, history.LeaderKilled) && counts[strings.TrimPrefix(f.Name, "leader ")] == 0 {
			why = f.Name + ": " + f.Error
		}
	}
	return why
}

// refusedReads leaves out the reads whose login failed.
func refusedReads(h *history.History) (reads []history.Op) {
	for _, o := range h.Ops {
		if o.Kind == history.Read && o.Session != 0 || o.Kind == history.Get {
			reads = append(reads, o)
		}
	}
	for _, n := range h.Notes {
		if n.Kind == history.Unreadable {
			reads = append(reads, history.Op{Node: n.Node, Invoke: n.At, Return: n.At, Error: n.Text})
		}
	}
	return slices.DeleteFunc(reads, func(o history.Op) bool {
		return !temporaryRefusal.MatchString(o.Error) && !permanentRefusal.MatchString(o.Error)
	})
}

func explains(f history.Fault, read history.Op) bool {
	if strings.HasPrefix(f.Name, history.ObjectStore) {
		return temporaryRefusal.MatchString(read.Error) && read.Return >= f.Start && read.Invoke <= f.End+storeRecovery
	}
	return read.Return >= f.Start && read.Invoke <= max(f.End, f.Healed)
}

// nodeFailed reports whether a write at the read's node failed at about the same time. Writes do not
// need the object store, so the node itself was unavailable, as can happen on a busy machine.
func nodeFailed(failedWrites []history.Op, read history.Op) bool {
	return temporaryRefusal.MatchString(read.Error) && slices.ContainsFunc(failedWrites, func(w history.Op) bool {
		return w.Node == read.Node && w.Invoke <= read.Return+time.Second && w.Return >= read.Invoke-time.Second
	})
}
