package i18n

import "testing"

func TestPatternsAreCompiledOnDemand(t *testing.T) {
	const format = "the cluster has no reachable leader: %s"
	unused := testing.AllocsPerRun(50, func() { compile("a.b", format) })
	used := testing.AllocsPerRun(50, func() { compile("a.b", format).regexp() })
	if unused > used/2 {
		t.Errorf("a pattern takes %.0f allocations without being used, and %.0f with", unused, used)
	}
	for _, p := range patterns() {
		if got := p.regexp().NumSubexp(); got != 1+len(p.verbs) {
			t.Errorf("%s has %d groups for %d verbs", p.code, got, len(p.verbs))
		}
	}
}
