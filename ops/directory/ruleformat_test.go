package directory

import (
	"testing"

	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// A released node cannot compile such a rule, and would refuse every later change to the rules.
func TestAllowAttachmentsWaitsForTheUpgrade(t *testing.T) {
	put := &storepb.PutRule{Rule: &storepb.Rule{Action: filter.AllowAttachments, Field: filter.FieldAll}}
	if got := state.Needs(&storepb.Command{Op: &storepb.Command_PutRule{PutRule: put}}); got != store.FormatGuards {
		t.Errorf("needs format %d, want %d", got, store.FormatGuards)
	}
}
