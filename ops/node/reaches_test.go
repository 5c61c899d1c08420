package node

import (
	"os"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/node/internal/accesspath"
	"github.com/quorumail/quorumail/store/record"
)

// TestMarkedDataStaysOutOfReach in ops/authority plays the scenarios.
func TestEveryWayHasAScenario(t *testing.T) {
	for _, w := range reaches() {
		if _, err := os.Stat("../authority/testdata/reach/" + w.Name + ".txt"); err != nil {
			t.Errorf("the way %s has no scenario: %v", w.Name, err)
		}
	}
}

func TestEveryTableThatMustBeEndedHasAnAccessPath(t *testing.T) {
	paths := &accesspath.List{Reaches: reaches()}
	for _, table := range tables() {
		d := table.Declaration()
		if secures := paths.Secures(d.Kind); secures != d.Is(record.Secured) {
			t.Errorf("table %s has an access path: %t; its lifecycle says otherwise", d.Kind, secures)
		}
		if d.Is(record.EndedByRestore) && !slices.Contains(append(accesspath.EndedByRestore(), gateway.MemoKinds()...), d.Kind) {
			t.Errorf("a restore does not drop table %s: give it a row in accesspath's kinds", d.Kind)
		}
	}
}
