package ruletrial

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
)

func TestMessageIsJudgedAsItWouldComeIn(t *testing.T) {
	rules := []filter.Rule{{ID: "prize", Action: filter.Block, Field: filter.FieldSubject, Pattern: "trung thuong", Direction: "in"}}
	for direction, want := range map[string]string{"in": "reject", "out": "accept"} {
		got, err := try(t.Context(), rules, nil, admin.RuleTrial{Message: []byte("\ufeff\nSubject: Trúng thưởng\n\nx\n"), Direction: direction})
		if err != nil || got.Verdict != want {
			t.Errorf("%s: %+v, %v", direction, got, err)
		}
	}
}

func TestRubbishGetsNoVerdict(t *testing.T) {
	message := []byte("Subject: x\n\n")
	for _, r := range []admin.RuleTrial{
		{Direction: "in"},
		{Direction: "in", Message: []byte("%PDF-1.7\n")},
		{Direction: "up", Message: message},
		{Direction: "in", Message: message, Client: "here"},
		{Direction: "in", Message: message, To: []string{"no address"}},
	} {
		if _, err := try(t.Context(), nil, nil, r); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: %v", r, err)
		}
	}
}

func TestTrialMatchesAliasDomains(t *testing.T) {
	rules := []filter.Rule{{ID: "r", Action: filter.Block, Field: filter.FieldRecipient, Pattern: "an@example.test"}}
	trial := admin.RuleTrial{Message: []byte("Subject: x\n\n"), Direction: "in", To: []string{"an@alias.test"}}
	if got, err := try(t.Context(), rules, filter.AliasDomains{"alias.test": "example.test"}, trial); err != nil || got.Verdict != "reject" {
		t.Errorf("%+v, %v", got, err)
	}
}
