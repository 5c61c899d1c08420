//go:build broken

package node

import (
	"flag"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store/broken"
)

var simBites = flag.Bool("sim.bites", false, "run the seeds with each safety measure switched off")

// rareFaults saves time: for these switches, only the seeds with the given opening run.
var rareFaults = map[broken.Switch]simOpening{
	broken.LogDropped:        earlyDamage,
	broken.SnapshotOverlap:   troubledJoin,
	broken.SnapshotUnneeded:  lostAck,
	broken.SnapshotRefill:    twoSnapshots,
	broken.SnapshotRetention: slowSnapshot,
	broken.SnapshotOwnWrite:  busyFormerLeader,
	broken.SnapshotBodies:    unappliedMail,
	broken.TruncateFirst:     doomedSnapshot,
	broken.TruncatePastState: idleElections,
}

// TestSimulatorCatchesBrokenBuilds switches off each safety measure and each fix of store/broken, and
// runs seeds until one fails. That seed must pass with nothing switched off.
func TestSimulatorCatchesBrokenBuilds(t *testing.T) {
	if !*simBites {
		t.Skip(`runs with "make sim-bites"`)
	}
	first, last, err := parseSeeds(*simSeeds)
	if err != nil {
		t.Fatal(err)
	}
	shapes, err := parseShapes(*simOnly)
	if err != nil {
		t.Fatal(err)
	}
	for _, off := range broken.All() {
		t.Run(string(off), func(t *testing.T) {
			for seed := first; seed <= last; seed++ {
				if opening, rare := rareFaults[off]; rare && newSimPlan(seed, shapes).opening.name != opening.name {
					continue
				}
				if history, failed := runChild(t, seed, "QUORUMAIL_BROKEN="+string(off)); failed {
					reportCatch(t, off, seed, history)
					return
				}
			}
			t.Errorf("none of the seeds %d to %d failed", first, last)
		})
	}
}

// stalled matches a failure of the simulator itself, which proves nothing about the build.
var stalled = regexp.MustCompile(`clock stands still`)

func reportCatch(t *testing.T, off broken.Switch, seed uint64, history []byte) {
	lines, at := firstFailure(history)
	if intact, failed := runChild(t, seed, "QUORUMAIL_BROKEN="); failed {
		t.Fatalf("seed %d also fails with nothing switched off:\n%s", seed, summarize(intact))
	}
	if stalled.MatchString(lines[at]) {
		t.Fatalf("seed %d stalled:\n%s", seed, summarize(history))
	}
	repeated := 0
	for range *simRepeat {
		if _, failed := runChild(t, seed, "QUORUMAIL_BROKEN="+string(off)); failed {
			repeated++
		}
	}
	fmt.Printf("%s: caught by seed %d, and again in %d of %d runs\n\t%s\n%s", off, seed, repeated, *simRepeat, strings.TrimSpace(lines[at]), saveHistory(seed, history))
}
