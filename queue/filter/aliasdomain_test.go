package filter

import "testing"

func TestRulesMatchThroughAliasDomains(t *testing.T) {
	// The message is from Tin.Tuc@example.org to an@example.test.
	aliases := AliasDomains{"example.org": "primary.org", "example.test": "primary.test", "alias.test": "bücher.test"}
	for condition, want := range map[string]Action{
		"sender primary.org": Reject, "sender tin.tuc@primary.org": Reject, "sender tin*@primary.*": Reject,
		"recipient an@primary.test": Reject, "from tax@primary.org": Reject,
		"sender example.org": Reject, "recipient an@example.test": Reject,
		"sender other@primary.org": Accept, "sender primary.test": Accept, "sender *.primary.org": Accept, "sender <>": Accept,
		"recipient alias.test": Accept, // a rule for an alias domain leaves the primary domain alone
	} {
		set := rules(t, ruleOf(Block, condition)).WithAliasDomains(aliases)
		if v := check(t, set, message(t, "From: tax@EXAMPLE.org\n\nhello\n")); v.Action != want {
			t.Errorf("%s: got %v, want %v", condition, v.Action, want)
		}
	}

	block, exception := ruleOf(Block, "sender primary.org"), ruleOf(Allow, "sender tin.tuc@primary.org")
	exception.ID = "exception"
	if v := check(t, rules(t, block).WithAliasDomains(aliases).Envelope(), message(t, "")); v.Action != Reject {
		t.Errorf("before the content: got %+v", v)
	}
	if v := check(t, rules(t, exception, block).WithAliasDomains(aliases), message(t, "")); v.Action != Accept {
		t.Errorf("with an exception: got %+v", v)
	}
}
