package filter

import (
	"context"
	"errors"
	"testing"
)

func TestAllowAttachmentsNeedsAProvenSender(t *testing.T) {
	const content = "From: tax@example.org\n\nhello\n"
	author, both := Authentication{From: true}, Authentication{From: true, Sender: true}
	for name, tc := range map[string]struct {
		rule          Rule
		proven        Authentication
		allows, skips bool
	}{
		"proven":          {ruleOf(AllowAttachments, "from example.org"), author, true, true},
		"forged":          {ruleOf(AllowAttachments, "from example.org"), Authentication{}, false, false},
		"other domain":    {ruleOf(AllowAttachments, "from example.net"), both, false, false},
		"proven envelope": {ruleOf(AllowAttachments, "sender example.org"), both, true, true},
		"forged envelope": {ruleOf(AllowAttachments, "sender example.org"), author, false, false},
		"plain allow":     {ruleOf(Allow, "from example.org"), both, true, false},
	} {
		m := message(t, content)
		m.Authenticate = func(context.Context) (Authentication, error) { return tc.proven, nil }
		if v := check(t, rules(t, tc.rule), m); v.Final != tc.allows || v.SkipAttachments != tc.skips {
			t.Errorf("%s: got %+v", name, v)
		}
	}

	set, m := rules(t, ruleOf(AllowAttachments, "sender example.org")), message(t, content)
	if v := check(t, set, m); v.Final {
		t.Errorf("without a way to authenticate: got %+v", v)
	}
	if e, err := set.Explain(t.Context(), m); err != nil || !e.Verdict.SkipAttachments {
		t.Errorf("Explain: got %+v, %v", e, err)
	}
	m.Authenticate = func(context.Context) (Authentication, error) { return Authentication{}, errors.New("no DNS") }
	if _, err := set.Check(t.Context(), m); !errors.Is(err, ErrUndecided) {
		t.Errorf("without DNS: got %v", err)
	}
}

func TestAllowAttachmentsMustNameADomain(t *testing.T) {
	for condition, valid := range map[string]bool{
		"from *.example.org": true, "sender an@example.org": true,
		"subject invoice": false, "from *": false, "from tax@*": false, "from *.vn": false, "sender <>": false,
	} {
		if err := ruleOf(AllowAttachments, condition).Check(); (err == nil) != valid {
			t.Errorf("%s: got %v", condition, err)
		}
	}
}
