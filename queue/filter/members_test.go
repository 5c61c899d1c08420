package filter

import (
	"io"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/smtp"
)

func TestMemberRulesReadTheContentOnce(t *testing.T) {
	set, err := Compile([]Rule{
		{ID: "friend", Action: Allow, Field: FieldRecipient, Pattern: "friend@far.test"},
		{ID: "secret", Action: "block", Field: FieldAll, Pattern: "recipient *@far.test  and subject secret"},
		{ID: "other", Action: "block", Field: FieldAll, Pattern: "recipient *@near.test  and subject other"},
		{ID: "released", Action: "hold", Field: FieldRecipient, Pattern: "*@example.org"},
	})
	if err != nil {
		t.Fatal(err)
	}
	reads := 0
	rules := set.ForMembers(t.Context(), Message{Direction: Out, Open: func() (io.ReadCloser, error) {
		reads++
		return io.NopCloser(strings.NewReader("Subject: secret\r\n\r\n")), nil
	}})
	for member, want := range map[string]Action{"friend@far.test": Accept, "a@far.test": Reject, "b@far.test": Reject, "a@near.test": Accept, "an@example.org": Accept} {
		a, _ := smtp.ParseAddress(member)
		if v, err := rules.Check(t.Context(), []smtp.Address{{Local: "team", Domain: "example.org"}}, []smtp.Address{a}); err != nil || v.Action != want {
			t.Errorf("%s: got %v, %v; want %v", member, v, err, want)
		}
	}
	if reads != 1 {
		t.Errorf("the content was read %d times", reads)
	}
}
