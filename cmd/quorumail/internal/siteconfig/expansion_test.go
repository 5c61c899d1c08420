package siteconfig

import (
	"strings"
	"testing"
)

func TestAnchorsDoNotMultiplyProblems(t *testing.T) {
	f := Parse([]byte("accounts:\n- &a {" + strings.Repeat("k: 1, ", 200) + "}\n" + strings.Repeat("- *a\n", 200)))
	if len(f.problems) != maxProblems+1 || !strings.Contains(f.problems.err().Error(), "too many errors") {
		t.Errorf("%d problems", len(f.problems))
	}
}
