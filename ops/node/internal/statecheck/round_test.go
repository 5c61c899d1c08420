package statecheck

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/health"
)

func TestKnownDifferenceLastsUntilARoundEndsIt(t *testing.T) {
	r := round{request{Voters: []string{"a", "b"}, Before: health.Comparison{Differ: []string{"a", "b"}, NoMajority: true}}, map[string]string{"a": "x"}, nil}
	if !r.comparison().NoMajority {
		t.Error("a round without an answer of b has ended the finding")
	}
	if r.hashes["b"] = "x"; r.comparison().NoMajority {
		t.Error("the finding outlasts an agreement")
	}
}

func TestConclusionsOfARound(t *testing.T) {
	earlier, now := time.Unix(1000, 0), time.Unix(2000, 0)
	for _, c := range []struct {
		name, voters string
		hashes       map[string]string
		differ       string
		agreed       bool
		noMajority   bool
	}{
		{name: "all agree", voters: "a b c", hashes: map[string]string{"a": "x", "b": "x", "c": "x"}, agreed: true},
		{name: "one is silent", voters: "a b c", hashes: map[string]string{"a": "x", "b": "x"}},
		{name: "two have missed it", voters: "a b c", hashes: map[string]string{"a": "x", "b": "", "c": ""}},
		{name: "one is outvoted", voters: "a b c", hashes: map[string]string{"a": "y", "b": "x", "c": "x"}, differ: "a"},
		{name: "two differ and one is silent", voters: "a b c", hashes: map[string]string{"a": "y", "b": "x"}, differ: "a b", noMajority: true},
		{name: "two voters differ", voters: "a b", hashes: map[string]string{"a": "y", "b": "x", "c": "x"}, differ: "a b c", noMajority: true},
		{name: "a replica differs", voters: "a b", hashes: map[string]string{"a": "x", "b": "x", "c": "y"}, differ: "c"},
	} {
		r := round{request{At: now, Before: health.Comparison{Agreed: earlier}, Voters: strings.Fields(c.voters)}, c.hashes, map[string]string{"a": "a", "b": "b", "c": "c"}}
		got := r.comparison()
		if strings.Join(got.Differ, " ") != c.differ || got.NoMajority != c.noMajority || got.Agreed.Equal(now) != c.agreed || !c.agreed && !got.Agreed.Equal(earlier) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}
