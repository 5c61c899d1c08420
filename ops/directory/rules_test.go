package directory

import (
	"testing"

	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// While older programs are in the cluster, which would leave a rule of several conditions out, there can be none.
func TestRulesOfSeveralConditionsWaitForAllNodes(t *testing.T) {
	for field, want := range map[string]uint32{filter.FieldAll: 6, filter.FieldBody: 2} {
		c := &storepb.Command{Op: &storepb.Command_PutRule{PutRule: &storepb.PutRule{Rule: &storepb.Rule{Field: field}}}}
		if got := state.Needs(c); got != want {
			t.Errorf("%s: version %d", field, got)
		}
	}
}

func TestLegacyMeaningEndsWithAChangeOfConditions(t *testing.T) {
	same, other, note := " big  loan", "credit", "checked"
	for name, tc := range map[string]struct {
		change RuleChange
		legacy bool
	}{
		"note":         {RuleChange{Note: &note}, true},
		"same pattern": {RuleChange{Pattern: &same}, true},
		"new pattern":  {RuleChange{Pattern: &other}, false},
		"whole words":  {RuleChange{WholeWords: true}, false},
	} {
		r := &storepb.Rule{Field: filter.FieldSubject, Pattern: "big loan", Legacy: true}
		if tc.change.apply(r); FilterRule(r).Legacy != tc.legacy {
			t.Errorf("%s: legacy is %v", name, r.Legacy)
		}
	}
}
