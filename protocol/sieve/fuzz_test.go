package sieve

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// No script and no message leads to a panic, to no action at all, or to another result for a second recipient.
func FuzzRun(f *testing.F) {
	for _, c := range slices.Concat(readCases(f, "extensions"), readCases(f, "corners")) {
		for _, trial := range c.trials {
			f.Add(c.source, trial.message)
		}
	}
	f.Fuzz(func(t *testing.T, source, message string) {
		in := input(message)
		if first, second := outcome(in, source), outcome(in, source); first != second || first == "" || strings.Contains(first, ": internal error: ") {
			t.Fatalf("first %q, then %q", first, second)
		}
	})
}

// Wildcards stand for the same as the groups of a regular expression that says the same.
func FuzzGlob(f *testing.F) {
	f.Add(`*a?\**b`, "xađ*aab")
	f.Add(`**?*ı`, "ıaII")
	f.Fuzz(func(t *testing.T, key, text string) {
		if !utf8.ValidString(key) || !utf8.ValidString(text) || len(key) > 100 || len(text) > 1000 {
			t.Skip()
		}
		key, v, expression := unicodeCasemap.value(key).folded, unicodeCasemap.value(text), ""
		for _, p := range parseGlob(key) {
			expression += map[byte]string{'*': "(.*?)", '?': "(.)"}[p.wildcard] + regexp.QuoteMeta(p.literal)
		}
		r := &run{}
		r.globMatcher(unicodeCasemap, key)(v)
		want := regexp.MustCompile("(?s)^" + expression + "$").FindStringSubmatch(v.folded)
		if !slices.EqualFunc(r.matched, want, func(a, b string) bool { return strings.ToTitle(a) == b }) {
			t.Fatalf("got %q, want %q", r.matched, want)
		}
	})
}
