package filter

import (
	"slices"
	"testing"
)

func TestLegacyRulesKeepTheirMeaning(t *testing.T) {
	for _, tc := range []struct {
		pattern, text   string
		legacy, current bool
	}{
		{"invoice", "Invoices due", true, false},
		{"bán", "bạn", true, false},
		{"đen", "den", true, false},
		{"tien*thuong", "cotien va thuongmai", true, false},
		{`"hóa đơn"`, "hoa don", true, false},
		{`"invoice"`, "invoices", false, false},
		{`"invoice"`, "invoice2026", false, true},
		{`"invoice"`, "an invoice.", true, true},
		{`"発票"`, "代開発票です", false, true},
		{`"trung*"`, "xtrung", false, false},
		{`"trung*"`, "trungtam", true, true},
		{".exe", "a.exercise", true, false},
		{`".exe"`, "a.exe", true, true},
		{`".exe"`, "a.exercise", false, false},
	} {
		for field, content := range map[string]string{
			"subject":    "Subject: " + tc.text + "\n\n",
			"header:X-A": "X-A: " + tc.text + "\n\n",
			"body":       "Content-Type: text/plain; charset=utf-8\n\n" + tc.text,
			"attachment": "Content-Type: a/b; name=\"" + tc.text + "\"\n\nx",
		} {
			current, legacy := ruleAbout(field+" "+tc.pattern), ruleAbout(field+" "+tc.pattern)
			legacy.ID, legacy.Legacy = "old", true
			got := check(t, rules(t, current, legacy), message(t, content)).Rules
			if slices.Contains(got, legacy.ID) != tc.legacy || slices.Contains(got, current.ID) != tc.current {
				t.Errorf("%s %s in %q: matched %q", field, tc.pattern, tc.text, got)
			}
		}
	}
}

func TestLegacyRulesDoNotLookIntoArchives(t *testing.T) {
	current, legacy := ruleAbout("attachment .exe"), ruleAbout("attachment .exe")
	legacy.ID, legacy.Legacy = "old", true
	if got := check(t, rules(t, legacy, current), withArchive(t, "a.zip", "setup.exe")).Rules; !slices.Equal(got, []string{current.ID}) {
		t.Errorf("matched %q", got)
	}
}
